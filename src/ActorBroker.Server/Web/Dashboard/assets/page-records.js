// Browses, follows and searches records.
import { command, parameters, request } from './api.js';
import { el } from './dom.js';
import { bytes, count, time } from './format.js';
import { anchor, change, code, commandHint, heading, link, notice, recordLink } from './parts.js';

const maxRows = 500;
const matchesPerRun = 100;
const lateHint = 'Records that were written long after their timestamps may be missing. To find them, select "Include late records".';

/** The broker has detected the format. Binary formats are labeled, so that a binary number is not mistaken for text. */
export const preview = field => field === null ? el('i.quiet', null, 'null')
  : [field.format !== 'text' && field.format !== 'json' && el('span.format', null, field.format), field.text, field.isTruncated && '…'];

const row = (topic, showsTopic) => record => el('tr', null,
  el('td.nowrap', null, recordLink(topic, record.partition, record.offset, `${showsTopic ? `${topic}-` : ''}${record.partition} @ ${record.offset}`)),
  el('td.nowrap.minor', null, code(time(record.time))), el('td.key', null, preview(record.key)),
  el('td.value', null, preview(record.value), record.headers.length > 0 && el('div.quiet', null, record.headers.map(({ key, value }, i) => [i > 0 && ', ', `${key}=`, value?.text ?? 'null']))),
  el('td.right.minor', null, record.size === null ? '–' : bytes(record.size)));

function formOf(topic, query) {
  const input = (name, label, attributes) => el('label', null, label, el('input', { name, value: query[name] ?? '', spellcheck: 'false', autocomplete: 'off', ...attributes }));
  const select = (name, label, options) =>
    el('label', null, label, el('select', { name }, options.map(([value, text]) => el('option', { value, selected: value === query[name] }, text))));
  const check = (name, label, title) => el('label.check', { title }, el('input', { type: 'checkbox', name, value: 'true', checked: query[name] === 'true' }), label);
  const place = { size: 17, title: 'An offset, a time in UTC such as 2026-01-31T12:00, earliest, or latest' };
  return el('form.search', null,
    el('div.tools', null,
      input('topic', 'Topic', { value: topic ?? '', placeholder: 'all topics', list: 'topics', size: 22 }),
      input('text', 'Find', { type: 'search', placeholder: 'text or number; empty to browse', size: 32 }), el('button.main', null, 'Show')),
    el('div.tools', null,
      select('in', 'In', [['', 'anywhere'], ['key', 'key'], ['value', 'value'], ['headers', 'headers']]),
      select('match', 'Match', [['', 'contains'], ['equals', 'equals'], ['regex', 'regular expression']]),
      input('path', 'JSON path', { placeholder: '$.order.id', size: 14 }), input('partition', 'Partition', { type: 'number', min: 0, placeholder: 'all' }),
      input('from', 'From', { ...place, placeholder: 'offset or time (UTC)' }), input('to', 'Before', { ...place, placeholder: 'offset or time (UTC)' }),
      check('ignoreCase', 'Ignore case'),
      check('includeLate', 'Include late records', 'If the range ends at a time, read each partition to its end. This takes longer.')));
}

function open(page, { name: topic, query }, setStatus) {
  const isSearch = !!(query.text || query.path || query.to);
  const form = formOf(topic, query);
  const names = el('datalist', { id: 'topics' });
  const summary = el('span', { role: 'status' });
  const progress = el('progress', { hidden: true, 'aria-label': 'Search progress' });
  const buttons = el('span.actions', null);
  const warnings = el('div', null);
  const rows = el('tbody', null);
  const results = el('div.scroll', { hidden: true, tabindex: 0, role: 'group', 'aria-label': 'Records' }, el('table.records', null, el('thead', null, el('tr', null,
    [[topic ? 'Partition @ offset' : 'Topic-partition @ offset'], ['Time (UTC)', 'minor'], ['Key'], ['Value and headers'], ['Size', 'right minor']].map(([title, style]) => el('th', { scope: 'col', class: style }, title)))), rows));
  let stream = null;
  /** Counts what the person has asked for, so that a late response is ignored. */
  let asked = 0;

  function stop() {
    stream?.close();
    progress.hidden = true;
    setStatus('', true);
    return ++asked;
  }

  function report(text, ...offers) {
    summary.textContent = text;
    results.hidden = !rows.hasChildNodes();
    const wanted = offers.filter(Boolean);
    // Replacing the buttons during a search would take the focus and clicks away from them.
    if (buttons.textContent !== wanted.map(([label]) => label).join('')) {
      const hadFocus = buttons.contains(document.activeElement);
      buttons.replaceChildren(...wanted.map(([label]) => el('button', { type: 'button' }, label)));
      if (hadFocus) buttons.firstChild?.focus();
    }
    wanted.forEach(([, click], i) => { buttons.children[i].onclick = click; });
  }

  const warn = texts => warnings.replaceChildren(texts.length ? notice('warn', texts.slice(0, 20).map(text => el('p', null, text))) : '');

  async function browse(from) {
    const mine = stop();
    summary.textContent = 'Reading…';
    try {
      const found = await request('records?' + parameters({ topic, partition: query.partition, from }));
      if (mine !== asked) return;
      rows.replaceChildren(...found.rows.map(row(topic)));
      warn(found.warnings);
      report(found.rows.length ? `${count(found.rows.length, 'record')}, newest last.` : found.isStart && found.isEnd ? 'There are no records.' : 'No records on this page.',
        !found.isStart && ['Older', () => browse(found.previous)], !found.isEnd && ['Newer', () => browse(found.next)], ['Follow new records', follow]);
    } catch (error) {
      if (mine !== asked) return;
      warn([error.message]);
      report('');
    }
  }

  function follow() {
    stop();
    rows.replaceChildren();
    const offer = ['Stop following', () => {
      stop();
      report('Stopped.', ['Follow new records', follow]);
    }];
    report('Connecting…', offer);
    stream = new EventSource('/api/dashboard/tail?' + parameters({ topic, partition: query.partition }));
    stream.onmessage = event => {
      const found = JSON.parse(event.data);
      rows.prepend(...found.rows.reverse().map(row(topic)));
      while (rows.childElementCount > maxRows) rows.lastChild.remove();
      warn(found.warnings);
      report(found.skipped ? `${count(found.skipped, 'record')} skipped because records are arriving too quickly to display.` : 'New records appear here, newest first.', offer);
      setStatus('live', true);
    };
    stream.onerror = () => report('The connection was interrupted, so records may be missing here.', offer);
  }

  /** @param run { topics: those still to search, from: where the first continues, matches, records, bytes, gaps: what could not be searched, mayMissLate } */
  function search(run, limit = run.matches + matchesPerRun) {
    stop();
    const [name] = run.topics;
    const before = { records: run.records, bytes: run.bytes, gaps: run.gaps };
    const totals = () => `${count(run.matches, 'result')} in ${count(run.records, 'record')} (${bytes(run.bytes)})`;
    const pause = reason => {
      stop();
      report(`${reason} ${totals()} so far.`, ['Continue', () => search(run)]);
    };
    const showProgress = () => report(`Searching ${name}… ${totals()}`, ['Cancel', () => pause('Canceled.')]);
    progress.hidden = false;
    showProgress();
    stream = new EventSource('/api/dashboard/search?' + parameters({ ...query, topic: name, from: run.from, take: limit - run.matches }));
    stream.onerror = () => pause('The connection to the broker was lost.');
    stream.onmessage = event => {
      const update = JSON.parse(event.data);
      rows.append(...update.rows.map(row(name, !topic)));
      while (rows.childElementCount > 10 * maxRows) rows.firstChild.remove();
      Object.assign(run, {
        matches: run.matches + update.rows.length, records: before.records + update.records, bytes: before.bytes + update.bytes, from: update.next || run.from,
        gaps: [...new Set([...before.gaps, ...update.warnings, ...update.failure ? [topic ? update.failure : `${name} was not searched: ${update.failure}`] : []])],
      });
      progress.value = (run.total - run.topics.length + update.done) / run.total;
      run.mayMissLate ||= update.mayMissLate;
      warn(run.mayMissLate ? [lateHint, ...run.gaps] : run.gaps);
      if (update.state === 'running') return showProgress();
      if (update.state === 'matchLimit') return pause('There may be more.');
      if (update.state === 'byteLimit') return pause('Paused to limit the load on the brokers.');
      Object.assign(run, { topics: run.topics.slice(1), from: query.from });
      if (run.topics.length > 0) return run.matches < limit ? search(run, limit) : pause('There may be more.');
      stop();
      report(`${run.gaps.length ? 'The search is incomplete' : 'Search complete'}: ${totals()}.`);
    };
  }

  async function start() {
    if (!isSearch) return topic ? browse(query.from) : report('Choose a topic to browse, or enter text to search all topics.');
    const mine = stop();
    rows.replaceChildren();
    report('Searching…');
    try {
      const topics = topic ? [topic] : await request('topics-to-search');
      if (mine !== asked) return;
      if (topics.length) search({ topics, total: topics.length, from: query.from, matches: 0, records: 0, bytes: 0, gaps: [] });
      else report('There are no topics with records to search.');
    } catch (error) {
      if (mine !== asked) return;
      warn([error.message]);
      report('');
    }
  }

  form.addEventListener('submit', event => {
    event.preventDefault();
    const { topic: wanted, ...values } = Object.fromEntries(new FormData(form));
    const address = link('records', wanted.trim() || null, parameters(values)).replace(/\?$/, '');
    if (address === location.hash) start();
    else location.hash = address;
  });
  // The suggestions are a convenience. If the broker is unavailable, browsing and searching report it.
  request('topics').then(all => names.append(...all.slice(0, 2000).map(value => el('option', { value }))), () => names.remove());

  const { text, path, ignoreCase } = query;
  // A link can have any parameters, and must not add flags to a command that a person may copy.
  const flags = { in: query.in, match: query.match, partition: query.partition, from: query.from, to: query.to, 'include-late': query.includeLate === 'true' };
  const focused = page.contains(document.activeElement) && document.activeElement.name;
  page.replaceChildren(heading(null, ['Records', topic && [' in ', anchor(link('topics', topic), topic)]], topic && change('produce', { topic, partition: query.partition }, 'Produce…')),
    form, names, el('p.progress', null, progress, summary, buttons), warnings, results,
    isSearch ? commandHint(command('search', [topic ?? 'TOPIC', ...text ? [text] : []], { ...flags, 'json-path': path, 'ignore-case': ignoreCase === 'true' })) : '');
  if (focused) form.elements[focused]?.focus();
  start();
  return stop;
}

const view = { title: ({ name }) => name ? `Records in ${name}` : 'Records', open };
export const pages = { records: view, 'records/*': view };
