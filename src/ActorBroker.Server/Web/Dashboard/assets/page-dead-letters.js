// The dead letters of all topics and queues, grouped by cause.
import { command, withFlags } from './api.js';
import { el } from './dom.js';
import { ago, count, number, time } from './format.js';
import { actions, anchor, answer, badge, change, code, filter, heading, link, localTable, note, recordLink, table } from './parts.js';

const shownLetters = 100;
const refresh = () => el('button', { type: 'button', 'data-reload': true }, 'Refresh');

/** The flags that select a cause travel in the address. A link can have any text there, so only filters are accepted. */
function filterOf(query) {
  try {
    return JSON.parse(query.cause ?? '[]').filter(flag => /^--(origin|cause)=/.test(flag));
  } catch {
    return [];
  }
}

const causeColumns = showsSource => [
  { title: 'Cause', key: c => JSON.stringify([c.source, c.filter]),
    cell: c => [anchor(link('dead-letters', c.source, { cause: JSON.stringify(c.filter) }), c.reason ?? 'not a dead letter', c.exceptionType && `: ${c.exceptionType}`), c.message && el('div.quiet.clamp', null, c.message)] },
  { title: 'From', sort: 'origin', cell: c => [c.originDisplayName ?? '–', c.group && el('div.quiet', null, `group ${c.group}`)] },
  showsSource && { title: 'Stored in', sort: 'displayName', minor: true, cell: c => [anchor(link('dead-letters', c.source), c.displayName), c.isQueue && badge('queue')] },
  { title: 'Count', sort: 'count', right: true, cell: c => `${c.isPartial ? '≥ ' : ''}${number(c.count)}` },
  { title: 'Latest', right: true, minor: true, cell: c => ago(Date.parse(c.lastTime)) },
  { right: true, cell: c => {
    const selection = { source: c.source, flags: c.filter, origins: [c.origin] };
    return c.reason !== null && actions(anchor(link('dead-letters', c.source, { cause: JSON.stringify(c.filter) }), 'Inspect'), change('redrive', selection, 'Redrive…'), change('discard', selection, 'Discard…'));
  } },
];

const letterColumns = (source, isQueue) => [
  { title: 'Select', key: l => `${l.partition}:${l.offset}`, cell: l => el('input', {
    type: 'checkbox', name: 'letter', value: `${l.partition}:${l.offset}`, 'data-origin': l.origin, 'aria-label': `Select offset ${l.offset} of partition ${l.partition}`,
  }) },
  { title: 'Partition @ offset', cell: l => [isQueue ? `@ ${l.offset}` : recordLink(source, l.partition, l.offset, `${l.partition} @ ${l.offset}`), el('div.quiet', null, time(l.time, 19))] },
  { title: 'From', minor: true, cell: l => [l.from ?? '–', l.key !== null && el('div.quiet', null, 'key ', code(l.key))] },
  { title: 'Reason', minor: true, cell: l => el('div.clamp', null, l.reason ?? '–') },
  { title: 'Value', cell: l => el('pre.cell', { tabindex: 0 }, l.decoded?.text ?? (l.valueBase64 ? `base64:${l.valueBase64}` : l.value ?? 'null'), (l.decoded ?? l).isTruncated && '…') },
  { right: true, cell: l => typeof l.value === 'string' && !l.isTruncated && !l.decoded
    && change('editLetter', { source, offset: `${l.partition}:${l.offset}`, value: l.value, origin: l.origin }, 'Edit and redrive…') },
];

export const pages = {
  'dead-letters': {
    title: () => 'Dead letters',
    queries: () => ({ causes: command('dlq summary') }),
    render: ({ query }, _, { causes }) => [
      heading(null, 'Dead letters', refresh()),
      note('These records could not be processed. Fix the cause and redrive them to their original destination, or discard them.'),
      el('div.tools', null, filter(query, 'Filter by cause or origin')),
      answer(causes, rows => localTable('Pending dead letters, by cause', causeColumns(true), rows, query, 'There are no pending dead letters.')),
    ],
  },
  'dead-letters/*': {
    title: ({ name }) => `Dead letters in ${name}`,
    queries: ({ name, query }) => ({
      causes: command('dlq summary', [name]),
      letters: withFlags(command('dlq show', [name], { pending: true, values: true, 'max-messages': shownLetters }), ...filterOf(query)),
    }),
    render: ({ name, query }, _, { causes, letters }) => [
      heading('Dead letters in', causes?.data?.[0]?.displayName ?? name, refresh()),
      answer(causes, rows => table('Causes', causeColumns(false), rows, null, 'There are no pending dead letters.')),
      answer(letters, rows => [
        table(`${rows.length === shownLetters ? 'The first ' : ''}${count(rows.length, 'pending dead letter')}${query.cause ? ' with this cause' : ''}`,
          letterColumns(name, causes?.data?.[0]?.isQueue), rows, null, 'None.'),
        el('div.tools', null, rows.length > 0 && [change('redriveSelected', { source: name }, 'Redrive selected…'), change('discardSelected', { source: name }, 'Discard selected…')],
          query.cause && el('a.button', { href: link('dead-letters', name) }, 'Show all causes')),
      ]),
    ],
  },
};

/** Returns null, and tells the person, if no letter is selected. */
function selectionIn(source) {
  const boxes = [...document.querySelectorAll('[name=letter]')];
  const selected = boxes.filter(box => box.checked);
  boxes[0].setCustomValidity(selected.length ? '' : 'Select at least one dead letter.');
  return boxes[0].reportValidity() && { source, flags: [`--offsets=${selected.map(box => box.value)}`], origins: selected.map(box => box.dataset.origin) };
}

const originsNote = origins => `This sends records to ${origins.join(', ')}. The destination comes from their headers, so check that it is correct.`;

function redrive({ source, flags, origins }) {
  const to = [...new Set(origins.filter(Boolean))];
  const words = withFlags(command('dlq redrive', [source], { to }), ...flags);
  return { title: 'Redrive dead letters', run: 'Redrive', note: to.length > 0 && originsNote(to), commands: () => [words], preview: () => withFlags(words, '--dry-run') };
}

function discard({ source, flags }) {
  const words = withFlags(command('dlq discard', [source]), ...flags);
  return {
    title: 'Discard dead letters', run: 'Discard', commands: () => [words], preview: () => withFlags(words, '--dry-run'),
    loses: 'These records will never be processed. A queue deletes them; a topic keeps them until retention deletes them, but they can no longer be redriven.',
  };
}

const ifSelected = dialog => ({ source }) => {
  const selection = selectionIn(source);
  return selection && dialog(selection);
};

export const changes = {
  redrive,
  discard,
  redriveSelected: ifSelected(redrive),
  discardSelected: ifSelected(discard),
  editLetter: ({ source, offset, value, origin }) => ({
    title: 'Edit and redrive', run: 'Redrive', note: origin && originsNote([origin]),
    fields: { value: { label: 'New value', rows: 10, value } },
    commands: () => [command('dlq redrive', [source], { offsets: offset, edit: true, to: origin })],
    input: v => v.value,
  }),
};
