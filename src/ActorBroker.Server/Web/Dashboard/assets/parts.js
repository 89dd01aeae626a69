// The parts that pages are made of.
import { session } from './api.js';
import { el } from './dom.js';
import { number } from './format.js';

export const rowsPerPage = 50;

export const link = (page, name, query) =>
  `#/${page}${[name ?? []].flat().map(part => '/' + encodeURIComponent(part)).join('')}${query ? '?' + new URLSearchParams(query) : ''}`;

/** The present page with other parameters. */
const linkHere = query => `${location.hash.split('?')[0] || '#/'}?${new URLSearchParams(query)}`;

export const anchor = (href, ...text) => el('a', { href }, text);
export const topicLink = (name, text = name) => anchor(link('topics', name), text);
export const recordLink = (topic, partition, offset, text) => anchor(link('record', [topic, partition, offset]), text);
export const badge = (text, kind = 'quiet') => [' ', el(`span.badge.${kind}`, null, text)];
export const code = text => el('code', null, text);
export const note = (...text) => el('p.quiet', null, text);

/** A button that opens the dialog of a change. Updates keep old elements, so it has data instead of a handler. */
export const change = (name, values, text) =>
  !session.whyReadOnly && el('button', { type: 'button', 'data-change': name, 'data-with': JSON.stringify(values) }, text);

export const actions = (...buttons) => el('span.actions', null, buttons);

export const heading = (kind, name, ...tools) =>
  el('div.heading', null, el('h1', null, kind && [el('small', null, kind), ' '], name), el('div.tools', null, tools));

export const figures = entries =>
  el('dl.figures', null, entries.filter(Boolean).map(([name, value]) => el('div', null, el('dt', null, name), el('dd', null, value))));

/** kind: bad, warn or good. */
export const notice = (kind, ...content) => el(`section.notice.${kind}`, null, content);

export const filter = (query, label = 'Filter by name') =>
  el('input', { type: 'search', 'data-query': 'filter', placeholder: label, 'aria-label': label, value: query.filter ?? '' });

/** A list of [value, text] that sets one parameter of the page. */
export const choice = (query, name, label, options) => el('select', { 'data-query': name, 'aria-label': label },
  options.map(([value, text]) => el('option', { value, selected: value === (query[name] ?? '') }, text)));

export const toggle = (query, name, text) => el('label.check', null, el('input', { type: 'checkbox', 'data-query': name, checked: query[name] === 'true' }), text);

/** Links to the views of one page, as [value of the parameter 'view', text]. */
export const tabs = (query, views) => el('div.tabs', null, views.map(([view, text]) =>
  el('a', { href: linkHere(view ? { view } : {}), 'aria-current': (query.view ?? '') === view && 'page' }, text)));

/** The last minutes as a small curve. The number beside it says the same to a screen reader. */
export function sparkline(values, width = 90, height = 18) {
  const top = Math.max(...values, 1e-9);
  const points = values.map((value, i) => `${(i * width / (values.length - 1)).toFixed(1)} ${(height - 1.5 - value / top * (height - 3)).toFixed(1)}`);
  const line = `M${points.join('L')}`;
  return el('svg.spark', { viewBox: `0 0 ${width} ${height}`, width, height, 'aria-hidden': 'true' },
    points.length > 1 && [el('path.area', { d: `${line}L${width} ${height}L0 ${height}Z` }), el('path.line', { d: line })]);
}

export const bar = (share, label) => el('svg.bar', { viewBox: '0 0 100 8', preserveAspectRatio: 'none', role: 'img', 'aria-label': label },
  el('rect.rest', { width: 100, height: 8 }), el(share > 0.85 ? 'rect.much' : 'rect.used', { width: Math.max(0.5, share * 100).toFixed(1), height: 8 }));

/**
 * Columns are { title, cell: row => content, sort: name, right: true for numbers, minor: true to hide it on a phone }. With a query,
 * the titles that have a sort are links. If rows can move, the first column also has key: row => text.
 */
export function table(caption, allColumns, rows, query, empty = 'None.') {
  const columns = allColumns.filter(Boolean);
  const classOf = column => [column.right && 'right', column.minor && 'minor', column.style].filter(Boolean).join(' ') || null;
  const head = column => {
    if (!column.title) return el('th', { scope: 'col', class: classOf(column) }, el('span.unseen', null, 'Actions'));
    if (!query || !column.sort) return el('th', { scope: 'col', class: classOf(column) }, column.title);
    const isSorted = query.sort === column.sort;
    const descending = isSorted ? query.order !== 'desc' : !!column.right;
    const { skip, ...rest } = query;
    return el('th', { scope: 'col', class: classOf(column), 'aria-sort': isSorted && (query.order === 'desc' ? 'descending' : 'ascending') },
      anchor(linkHere({ ...rest, sort: column.sort, order: descending ? 'desc' : 'asc' }), column.title));
  };
  return el('div.scroll', { tabindex: 0, role: 'group', 'aria-label': caption }, el('table', null,
    el('caption', null, caption),
    rows.length > 0 && el('thead', null, el('tr', null, columns.map(head))),
    el('tbody', null, rows.length
      ? rows.map(row => el('tr', { 'data-key': columns[0].key?.(row) }, columns.map(column => el('td', { class: classOf(column) }, column.cell(row)))))
      : el('tr', null, el('td.empty', null, empty)))));
}

export function pager(list, query) {
  const skip = Number(query.skip ?? 0);
  if (skip === 0 && list.matches <= list.rows.length) return el('p.more', null);
  const to = (text, at) => anchor(linkHere({ ...query, skip: at }), text);
  return el('p.more', null, `${number(Math.min(skip + 1, list.matches))}–${number(skip + list.rows.length)} of ${number(list.matches)} `,
    skip > 0 && to('Previous', Math.max(0, skip - rowsPerPage)), ' ', skip + list.rows.length < list.matches && to('Next', skip + rowsPerPage));
}

/** A table of a command's rows, which the browser filters, sorts and pages. A column's sort names a field of the rows. */
export function localTable(caption, columns, all, query, empty) {
  const wanted = (query.filter ?? '').toLowerCase();
  const matches = all.filter(row => Object.values(row).some(value => String(value ?? '').toLowerCase().includes(wanted)));
  if (query.sort) {
    const sign = query.order === 'desc' ? -1 : 1;
    matches.sort(({ [query.sort]: a }, { [query.sort]: b }) => sign * (typeof a === 'string' ? a.localeCompare(b ?? '') : (a ?? -1) - (b ?? -1)));
  }
  const skip = Number(query.skip ?? 0);
  const rows = matches.slice(skip, skip + rowsPerPage);
  return [table(caption, columns, rows, query, all.length ? `No results for '${query.filter ?? ''}'.` : empty), pager({ matches: matches.length, rows }, query)];
}

const quote = word => /^[\w\-.:=,/@%+]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;

/** A command line as a person would type it. Flags are never broken at their hyphens. */
export const commandText = (words, input) => [
  input !== undefined && `printf %s ${quote(input)} | `,
  ['actorbroker', ...words].map((word, i) => [i > 0 && ' ', /^--[\w-]+(=\w{1,20})?$/.test(word) ? el('span', null, word) : quote(word)]),
];

export const commandHint = words => el('p.hint', null, code(commandText(words)));

/** The content for the result of a query, with the command that gives the same result. */
export function answer(result, render) {
  if (!result) return el('div', null, note('Loading…'));
  return el('div', null,
    result.error ? notice('warn', el('p', null, result.error)) : [result.warning && notice('warn', el('p', null, result.warning)), render(result.data)],
    commandHint(result.command));
}

/** A sentence in which a command is code. */
export function sentence(text) {
  const [, before, command, after] = /^(.*?: )(actorbroker (?:topics|groups|cluster|log|mirror)(?:[^).]|\.(?=\S))*)(.*)$/s.exec(text) ?? [null, text, null, ''];
  return [before, command && code(command.trim()), after];
}

/** The stored history of a topic, a consumer or the cluster. See chart.js. */
export const history = subject => session.hasHistory && el('history-chart', { 'data-key': 'history', ...subject });
