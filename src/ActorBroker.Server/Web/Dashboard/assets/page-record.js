// One record at a permanent address, and the dialog that produces a record.
import { command, parameters, request } from './api.js';
import { lines, wholeNumber } from './dialog.js';
import { el } from './dom.js';
import { bytes, indent, number, time, unknown } from './format.js';
import { preview } from './page-records.js';
import { anchor, badge, change, code, commandHint, figures, heading, link, note, notice, table, topicLink } from './parts.js';

const formatNames = { json: 'JSON', text: 'Text', hex: 'Hex', avro: 'Avro', protobuf: 'Protobuf', 'json-schema': 'JSON Schema' };
const jsonFormats = ['json', 'avro', 'protobuf', 'json-schema'];
const toHex = data => Array.from(data, byte => byte.toString(16).padStart(2, '0')).join('');

function hexDump(hex) {
  return (hex.match(/.{1,32}/g) ?? []).map((line, i) => {
    const pairs = line.match(/../g);
    const text = pairs.map(pair => parseInt(pair, 16)).map(byte => byte >= 32 && byte < 127 ? String.fromCharCode(byte) : '.').join('');
    return `${(i * 16).toString(16).padStart(8, '0')}  ${pairs.join(' ').padEnd(48)} ${text}`;
  }).join('\n');
}

const textOf = ({ format, text, isTruncated }) =>
  (format === 'hex' ? hexDump(text) : jsonFormats.includes(format) && !isTruncated ? indent(text) : text) + (isTruncated ? '\n… Download it to see the rest.' : '');

function copyButton(label, text, element) {
  const button = el('button', { type: 'button', click: async () => {
    // The clipboard API requires HTTPS or localhost, and the browser may deny it.
    const isCopied = await navigator.clipboard?.writeText(text()).then(() => true, () => false);
    if (!isCopied) getSelection().selectAllChildren(element);
    button.textContent = isCopied ? 'Copied' : 'Selected: press Ctrl+C';
  } }, label);
  return button;
}

function fieldSection(title, field, download) {
  if (field === null) return el('section.field', null, el('h2', null, title), note(title === 'Value' ? 'Null (a tombstone). Compaction will remove this key.' : 'Null'));
  const shown = el('pre', { tabindex: 0, role: 'group', 'aria-label': title }, textOf(field.forms[0]));
  const formats = field.forms.map((form, i) => el('button', { type: 'button', 'aria-pressed': String(i === 0), click: event => {
    shown.textContent = textOf(form);
    formats.forEach(button => button.setAttribute('aria-pressed', String(button === event.target)));
  } }, formatNames[form.format] ?? form.format));
  return el('section.field', null,
    el('div.heading', null, el('h2', null, title, ' ', el('small', null, bytes(field.size))),
      el('div.tools', null, formats, copyButton('Copy', () => shown.textContent, shown), el('a.button', { href: download, download: true }, 'Download'))),
    shown);
}

function recordPage(record) {
  const { topic, partition, offset } = record;
  const download = part => `/api/dashboard/download?${parameters({ topic, partition, offset, part })}`;
  const address = el('code', null, location.href);
  return [
    heading('Record', `${topic}-${partition} @ ${offset}`,
      el('a.button', { href: link('records', topic, { partition, from: Math.max(0, offset - 5) }) }, 'Nearby records'),
      el('a.button', { href: download('json'), download: true }, 'Download as JSON'), record.exact && change('produce', { topic, exact: record.exact }, 'Edit and produce again…')),
    figures([['Topic', topicLink(topic)], ['Partition', partition], ['Offset', number(offset)], ['Time (UTC)', time(record.time)]]),
    ...record.warnings.map(warning => notice('warn', el('p', null, warning))),
    fieldSection('Key', record.key, download('key')), fieldSection('Value', record.value, download('value')),
    table(record.headerCount > record.headers.length ? `The first ${record.headers.length} of ${number(record.headerCount)} headers` : 'Headers',
      [{ title: 'Name', cell: header => code(header.key) }, { title: 'Value', cell: header => code(preview(header.value)) }], record.headers, null, 'The record has no headers.'),
    table('Consumer progress', [
      { title: 'Consumer', cell: reader => [anchor(reader.page, reader.label), reader.kind !== 'group' && badge(reader.kind)] },
      { title: 'Status', cell: reader => reader.hasPassed === null ? [unknown(), ' no committed offset'] : reader.hasPassed ? 'Consumed or skipped' : el('span.bad', null, 'Not consumed yet') },
    ], record.readers, null, 'This topic has no consumers.'),
    el('p.permalink', null, 'Permanent link: ', address, ' ', copyButton('Copy link', () => location.href, address)),
    commandHint(command('consume', [topic], { partition, offset, 'max-messages': 1, json: true })),
  ];
}

export const pages = {
  'record/*': {
    title: ({ names }) => `${names[0]}-${names[1]} @ ${names[2]}`,
    section: 'records',
    open(page, { names: [topic, partition, offset] }) {
      let isOpen = true;
      page.replaceChildren(note('Loading…'));
      request('record?' + parameters({ topic, partition, offset }))
        .then(recordPage, error => [heading('Record', `${topic}-${partition} @ ${offset}`), notice('warn', el('p', null, error.message)),
          el('p', null, anchor(link('records', topic, { partition, from: offset }), 'Show later records'))])
        .then(content => isOpen && page.replaceChildren(el('div', null, content)));
      return () => { isOpen = false; };
    },
  },
};

/** The text for a field of `consume --json`. Bytes that typing could not reproduce are shown as hex. */
function editable(object, name, unsafe) {
  const text = object[name];
  const base64 = object[`${name}Base64`];
  if (base64) return 'hex:' + toHex(Uint8Array.from(atob(base64), c => c.charCodeAt(0)));
  return typeof text !== 'string' ? '' : /^hex:/i.test(text) || unsafe.test(text) ? 'hex:' + toHex(new TextEncoder().encode(text)) : text;
}

/** The reverse of editable. */
function fieldOf(name, text) {
  const hex = /^hex:((?:[0-9a-f]{2})*)$/i.exec(text);
  return hex ? { [`${name}Base64`]: btoa((hex[1].match(/../g) ?? []).map(pair => String.fromCharCode(parseInt(pair, 16))).join('')) } : { [name]: text };
}

export const changes = {
  produce({ topic, partition, exact }) {
    const record = JSON.parse(exact ?? '{"value":""}');
    const original = record.headers ?? [];
    const headerLines = original.map(header => header.value === null ? header.key : `${header.key}: ${editable(header, 'value', /^\s|\s$|[\r\n]/)}`).join('\n');
    const parse = line => {
      const [, key, value] = /^(.*?)(?::(?:\s(.*))?)?$/s.exec(line);
      return { key, ...line === key ? { value: null } : fieldOf('value', value ?? '') };
    };
    return {
      title: exact ? 'Edit and produce again' : 'Produce a record', run: 'Produce',
      fields: {
        topic: { label: 'Topic', required: true, value: topic },
        partition: { label: 'Partition', ...wholeNumber, placeholder: 'based on the key', value: partition ?? '' },
        key: { label: 'Key', placeholder: 'none', value: editable(record, 'key', /^$|[\r\n]/) },
        kind: { label: 'Value', options: [['', 'text, or bytes as hex:00ff'], ['null', 'null (tombstone)']], value: record.value === null ? 'null' : '' },
        value: { label: 'Content', rows: 8, value: editable(record, 'value', /\r/), when: v => !v.kind },
        headers: { label: 'Headers, one per line', placeholder: 'name: value', rows: 2, value: headerLines },
      },
      commands: v => [command('produce', [v.topic], { 'input-format': 'json', partition: v.partition, json: true })],
      input: v => JSON.stringify({
        ...v.key !== '' && fieldOf('key', v.key), ...v.kind ? { value: null } : fieldOf('value', v.value),
        // Unedited headers keep every byte, even of names that a line can't hold.
        ...v.headers.trim() && { headers: v.headers === headerLines.replace(/\r\n?/g, '\n') ? original : lines(v.headers).map(parse) },
      }),
      result(output) {
        const stored = JSON.parse(output.split('\n')[0]);
        return `Stored in partition ${stored.partition} at offset ${stored.offset}.`;
      },
    };
  },
};
