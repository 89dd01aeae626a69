// Browses the records of a topic by offset, time or key, and follows new ones.

import { bytes, el, link, number, request, time } from './parts.js';
import { openChange } from './changes.js';

const maxRows = 500;
/** Longer keys and values are cut in the list, perhaps within a character. */
const previewBytes = 2000;

export const fromBase64 = text => text === null ? null : Uint8Array.from(atob(text), c => c.charCodeAt(0));

/** Null: the bytes are not UTF-8. */
export function textOf(data, isCut = false) {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(data, { stream: isCut });
  } catch {
    return null;
  }
}

export const hexOf = data => Array.from(data, b => b.toString(16).padStart(2, '0')).join('');

function hexDump(data) {
  const lines = [];
  for (let at = 0; at < data.length; at += 16) {
    const row = data.subarray(at, at + 16);
    const text = Array.from(row, b => b >= 32 && b < 127 ? String.fromCharCode(b) : '.').join('');
    lines.push(`${at.toString(16).padStart(8, '0')}  ${Array.from(row, b => b.toString(16).padStart(2, '0')).join(' ').padEnd(48)} ${text}`);
  }
  return lines.join('\n');
}

/** JSON with line breaks; null: it is none. Numbers stay as they are: JavaScript would round large ones. */
export function indent(text) {
  if (!/^\s*[[{]/.test(text)) return null;
  try {
    JSON.parse(text);
  } catch {
    return null;
  }
  let depth = 0;
  const line = () => '\n' + '  '.repeat(depth);
  return text.replace(/"(?:\\.|[^"\\])*"|[{[]\s*[}\]]|[{}[\],:]|\s+/g, token => {
    switch (token) {
      case '{': case '[': depth++; return token + line();
      case '}': case ']': depth--; return line() + token;
      case ',': return token + line();
      case ':': return ': ';
      default: return token[0] === '"' ? token : token.replace(/\s+/g, '');
    }
  });
}

/** Fills the page, and returns a function that ends it. */
export function showRecords(page, topic, query, setStatus) {
  let tail = null;
  let current = null;
  let asked = null;
  let reading = 0;
  const field = (label, input) => el('label', null, label, input);
  const inputs = {
    topic: el('input', { value: topic ?? '', required: true, spellcheck: 'false', size: 24 }),
    partition: el('input', { value: query.partition ?? '', type: 'number', min: 0, placeholder: 'all' }),
    from: el('input', { value: query.from ?? '', placeholder: 'latest', list: 'starts', size: 24, title: 'latest, earliest, an offset, or a time such as 2026-01-31T12:00' }),
    key: el('input', { value: query.key ?? '', placeholder: 'any', spellcheck: 'false', size: 16 }),
  };
  const follow = el('button', { type: 'button', 'aria-pressed': 'false', click: () => tail ? stop() : start() }, 'Follow new ones');
  const rows = el('tbody', null);
  const note = el('p.quiet', { role: 'status' });
  const older = el('button', { type: 'button', hidden: true, click: () => read(current.previous, asked) }, 'Older');
  const newer = el('button', { type: 'button', hidden: true, click: () => read(current.next, asked) }, 'Newer');
  const form = el('form.tools', {
    submit: event => {
      event.preventDefault();
      const values = Object.fromEntries(Object.entries(inputs).map(([name, input]) => [name, input.value.trim()]).filter(([name, value]) => value && name !== 'topic'));
      const address = link('records', inputs.topic.value.trim(), values);
      if (address === location.hash) read(inputs.from.value);
      else location.hash = address;
    },
  }, field('Topic', inputs.topic), field('Partition', inputs.partition), field('From', inputs.from), field('Key', inputs.key),
  el('datalist', { id: 'starts' }, el('option', { value: 'latest' }), el('option', { value: 'earliest' })), el('button.main', null, 'Show'), follow,
  el('button', { type: 'button', click: () => openChange('createRecord', { topic: inputs.topic.value, partition: inputs.partition.value }) }, 'Send a record…'));
  page.replaceChildren(el('h1', null, 'Records'), form, note,
    el('div.scroll', null, el('table.records', null, el('caption', null, 'Records'), el('thead', null, el('tr', null,
      ['Partition', 'Offset', 'Time (UTC)', 'Key', 'Value', 'Size'].map((title, i) => el('th', { scope: 'col', class: i < 2 || i === 5 ? 'right' : null }, title)))), rows)),
    el('p.more', null, older, ' ', newer));
  const parameters = () => ({
    topic: inputs.topic.value, ...inputs.partition.value && { partition: inputs.partition.value }, ...inputs.key.value && { key: inputs.key.value },
  });

  /** @param filters Those of the page before; otherwise the form's. */
  async function read(from, filters = parameters()) {
    stop();
    const mine = ++reading;
    asked = filters;
    from ||= filters.key ? 'earliest' : 'latest';
    note.textContent = 'Reading…';
    try {
      do {
        const page = await request('dashboard/records?' + new URLSearchParams({ ...filters, from, bytes: previewBytes }));
        if (mine !== reading) return; // The person has asked for something else.
        current = page;
        from = page.next;
        if (filters.key) note.textContent = `Searching… up to offset ${from.replace(/^0:(\d+)$/, '$1')}`;
      } while (!current.rows.length && !current.isEnd);
    } catch (error) {
      if (mine !== reading) return;
      note.textContent = error.message;
      rows.replaceChildren();
      return;
    }
    setStatus('', true);
    rows.replaceChildren(...current.rows.map(row));
    note.textContent = current.rows.length ? `${number(current.rows.length)} records, the newest last.` : filters.key ? 'No record has this key.' : 'No records here.';
    older.hidden = !!filters.key;
    newer.hidden = current.isEnd;
  }

  function start() {
    reading++; // Ends a search.
    asked = parameters();
    tail = new EventSource('/api/dashboard/tail?' + new URLSearchParams({ ...asked, bytes: previewBytes }));
    rows.replaceChildren();
    older.hidden = newer.hidden = true;
    follow.setAttribute('aria-pressed', 'true');
    note.textContent = 'Connecting…';
    tail.onmessage = event => {
      const found = JSON.parse(event.data);
      rows.prepend(...found.rows.reverse().map(row));
      while (rows.childElementCount > maxRows) rows.lastChild.remove();
      note.textContent = found.skipped ? `${number(found.skipped)} records were skipped: they arrive too fast to read.` : 'New records appear here, the newest first.';
      setStatus('live', true);
    };
    tail.onerror = event => {
      const isRefused = event.target.readyState === EventSource.CLOSED;
      note.textContent = isRefused ? 'The broker sends no records. Is there such a topic?' : 'No connection to the broker.';
      setStatus(isRefused ? 'no records' : 'Trying again…', false);
    };
  }

  function stop() {
    reading++;
    tail?.close();
    tail = null;
    follow.setAttribute('aria-pressed', 'false');
  }

  function row(record) {
    const [key, value] = [fromBase64(record.key), fromBase64(record.value)];
    const preview = data => data === null ? el('i.quiet', null, 'null') : textOf(data, data.length === previewBytes) ?? el('code', null, hexOf(data.subarray(0, 60)));
    const open = el('button.plain', { type: 'button', 'aria-expanded': 'false', click: () => toggle(open, record) }, number(record.offset));
    return el('tr', null, el('td.right', null, record.partition), el('td.right', null, open), el('td', null, el('code', null, time(record.time))),
      el('td.key', null, preview(key)), el('td.value', null, preview(value)), el('td.right', null, bytes(record.size)));
  }

  async function toggle(button, record) {
    const line = button.closest('tr');
    if (button.getAttribute('aria-expanded') === 'true') {
      line.nextSibling.remove();
      button.setAttribute('aria-expanded', 'false');
      return;
    }
    button.setAttribute('aria-expanded', 'true');
    const cell = el('td', { colspan: 6 }, 'Reading…');
    line.after(el('tr.details', null, cell));
    try {
      const query = new URLSearchParams({ topic: asked.topic, partition: record.partition, from: record.offset, take: 1, bytes: 1 << 26 });
      const { rows: [whole] } = await request('dashboard/records?' + query);
      if (whole?.offset !== record.offset) throw new Error('The log no longer has this record.');
      cell.replaceChildren(...details(whole));
    } catch (error) {
      cell.replaceChildren(error.message);
    }
  }

  function details(record) {
    const data = fromBase64(record.value);
    const text = data && textOf(data);
    const forms = data === null ? { Null: 'null: compaction removes the key' }
      : { ...text !== null && { ...indent(text) !== null && { JSON: indent(text) }, Text: text }, Hex: hexDump(data) };
    const shown = el('pre', { tabindex: 0 }, Object.values(forms)[0]);
    const tabs = Object.keys(forms).map((name, i) => el('button', { type: 'button', 'aria-pressed': String(i === 0), click: event => {
      shown.textContent = forms[name];
      tabs.forEach(tab => tab.setAttribute('aria-pressed', String(tab === event.target)));
    } }, name));
    const copy = el('button', { type: 'button', click: async () => {
      if (navigator.clipboard) await navigator.clipboard.writeText(text ?? shown.textContent);
      else getSelection().selectAllChildren(shown); // Without HTTPS, browsers only let pages of this machine copy.
      copy.textContent = navigator.clipboard ? 'Copied' : 'Selected: press Ctrl+C';
    } }, 'Copy');
    const headers = record.headers.map(h => [h.key, h.value === null ? 'null' : textOf(fromBase64(h.value)) ?? hexOf(fromBase64(h.value))]);
    return [
      headers.length > 0 && el('dl.headers', null, headers.map(([name, value]) => el('div', null, el('dt', null, name), el('dd', null, value)))), shown,
      el('div.tools', null, tabs, copy, el('button', { type: 'button', click: () => openChange('createRecord', { topic: asked.topic, record }) }, 'Edit and send again…')),
    ].filter(Boolean);
  }

  if (topic) read(query.from);
  else inputs.topic.focus();
  return stop;
}
