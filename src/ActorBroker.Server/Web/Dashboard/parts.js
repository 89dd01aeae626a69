// Elements, formats and tables that all pages share. Text from the cluster only becomes text nodes and attributes, never HTML.

const svgTags = new Set(['svg', 'path', 'rect', 'circle']);

/** Creates an element: el('td.number', { title: 'x' }, 'text', otherElement). Null children are left out. */
export function el(name, attributes, ...children) {
  const [tag, ...classes] = name.split('.');
  const node = svgTags.has(tag) ? document.createElementNS('http://www.w3.org/2000/svg', tag) : document.createElement(tag);
  if (classes.length) node.setAttribute('class', classes.join(' '));
  for (const [key, value] of Object.entries(attributes ?? {})) {
    if (typeof value === 'function') node.addEventListener(key, value);
    else if (value !== null && value !== undefined && value !== false) node.setAttribute(key, value === true ? '' : value);
  }
  node.append(...children.flat(Infinity).filter(c => c !== null && c !== undefined && c !== false));
  return node;
}

/** Changes an element into another one, and keeps what is equal: so focus, selection and scrolling survive each update. A child with a data-key becomes the
    one with the same key, wherever that is now; other children become the one at their place. */
export function morph(old, fresh) {
  if (old.nodeName !== fresh.nodeName) return old.replaceWith(fresh);
  if (old.nodeType === Node.TEXT_NODE) {
    if (old.data !== fresh.data) old.data = fresh.data;
    return;
  }
  for (const { name } of [...old.attributes]) if (!fresh.hasAttribute(name)) old.removeAttribute(name);
  for (const { name, value } of fresh.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  const keyed = new Map(Array.from(old.children, child => [child.dataset.key, child]));
  const children = [...fresh.childNodes];
  let next = old.firstChild;
  for (const child of children) {
    const key = child.dataset?.key;
    const same = key ? keyed.get(key) : next?.dataset?.key ? null : next;
    if (!same) {
      old.insertBefore(child, next);
      continue;
    }
    keyed.delete(key);
    // An element that moves loses the focus, so the others move.
    while (next !== same && same.contains(document.activeElement)) {
      const other = next;
      next = next.nextSibling;
      old.append(other);
    }
    if (next === same) next = next.nextSibling;
    else old.insertBefore(same, next);
    morph(same, child);
  }
  while (old.childNodes.length > children.length) old.lastChild.remove();
}

export const link = (page, name, query) =>
  `#/${page}${name === undefined ? '' : '/' + encodeURIComponent(name)}${query ? '?' + new URLSearchParams(query) : ''}`;

const whole = new Intl.NumberFormat('en');
export const number = n => n === null || n === undefined ? '–' : whole.format(n);

export function short(n) {
  if (n < 10 && n % 1) return n.toFixed(1);
  for (const [size, unit] of [[1e9, 'G'], [1e6, 'M'], [1e4, 'k']]) if (n >= size) return (n / (unit === 'k' ? 1e3 : size)).toFixed(1) + unit;
  return whole.format(Math.round(n));
}

export function bytes(n) {
  let unit = 0;
  for (; n >= 1023.5 && unit < 5; unit++) n /= 1024;
  return `${unit === 0 || n >= 100 ? Math.round(n) : n.toFixed(1)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'][unit]}`;
}

/** A span of time in its largest unit. */
export function span(seconds) {
  if (seconds === null || seconds === undefined) return '–';
  if (seconds < 1) return seconds === 0 ? '0' : '< 1 s';
  for (const [size, unit] of [[86400, 'd'], [3600, 'h'], [60, 'min']]) if (seconds >= 2 * size) return `${Math.floor(seconds / size)} ${unit}`;
  return `${Math.round(seconds)} s`;
}

export const ago = ms => ms === null || ms === undefined ? '–' : Date.now() - ms < 2000 ? 'now' : `${span((Date.now() - ms) / 1000)} ago`;

export const time = ms => new Date(ms).toISOString().replace('T', ' ').replace('Z', '');

/** The last minutes as a small curve. The number beside it says the same to a screen reader. */
export function sparkline(values, width = 90, height = 18) {
  const top = Math.max(...values, 1e-9);
  const points = values.map((v, i) =>
    `${(values.length < 2 ? 0 : i * width / (values.length - 1)).toFixed(1)} ${(height - 1.5 - v / top * (height - 3)).toFixed(1)}`);
  const line = points.length < 2 ? `M0 ${height - 1.5}H${width}` : `M${points.join('L')}`;
  return el('svg.spark', { viewBox: `0 0 ${width} ${height}`, width, height, 'aria-hidden': 'true' },
    points.length > 1 && el('path.area', { d: `${line}L${width} ${height}L0 ${height}Z` }), el('path.line', { d: line }));
}

export const bar = (share, label) => el('svg.bar', { viewBox: '0 0 100 8', preserveAspectRatio: 'none', role: 'img', 'aria-label': label },
  el('rect.rest', { width: 100, height: 8 }), el(share > 0.85 ? 'rect.much' : 'rect.used', { width: Math.max(0.5, share * 100).toFixed(1), height: 8 }));

/** Columns: { title, cell: row => content, sort: name, right: true for numbers }. With a query, titles with a sort are links. The first column has the key of
    each row if the order can change. */
export function table(caption, columns, rows, query, empty = 'None.') {
  const head = column => {
    if (!query || !column.sort) return el('th', { scope: 'col', class: column.right ? 'right' : null }, column.title);
    const isSorted = query.sort === column.sort;
    const descending = isSorted ? query.order !== 'desc' : !!column.right;
    const to = { ...query, sort: column.sort, order: descending ? 'desc' : 'asc' };
    delete to.skip;
    return el('th', { scope: 'col', class: column.right ? 'right' : null, 'aria-sort': isSorted ? (query.order === 'desc' ? 'descending' : 'ascending') : null },
      el('a', { href: location.hash.split('?')[0] + '?' + new URLSearchParams(to) }, column.title));
  };
  return el('div.scroll', null, el('table', null,
    el('caption', null, caption),
    el('thead', null, el('tr', null, columns.map(head))),
    el('tbody', null, rows.length
      ? rows.map(row => el('tr', { 'data-key': columns[0].key?.(row) }, columns.map(c => el('td', { class: c.right ? 'right' : null }, c.cell(row)))))
      : el('tr', null, el('td.empty', { colspan: columns.length }, empty)))));
}

/** A sentence in which commands are code. */
export function sentence(text) {
  const [, before, command, after] = /^(.*?)(actorbroker (?:topics|groups|cluster|log)(?:[^).]|\.(?=\S))*)(.*)$/s.exec(text) ?? [null, text, null, ''];
  return [before, command && el('code', null, command.trim()), after];
}

export async function request(path, body) {
  const response = await fetch('/api/' + path, body && {
    method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body),
  });
  const answer = await response.json().catch(() => ({}));
  if (!response.ok) throw new Error(answer.detail ?? `The broker answered with status ${response.status}.`);
  return answer;
}
