// Everything that can fall behind: groups, share groups, stream steps, queues, exchanges and sinks.
import { command } from './api.js';
import { wholeNumber } from './dialog.js';
import { el } from './dom.js';
import { count, isKnown, lagAge, lagRecords, number, short, span, time, unknown } from './format.js';
import { anchor, badge, change, choice, code, figures, filter, heading, history, link, note, notice, pager, recordLink, sentence, sparkline, table, topicLink } from './parts.js';

const groupKinds = ['group', 'share group', 'stream step'];
const kinds = [...groupKinds, 'queue', 'exchange', 'sink'];
const capitalized = text => text[0].toUpperCase() + text.slice(1);

/** A group without topics has no lag at all, which is not the same as a lag of zero. */
const readsNothing = consumer => consumer.topics.length === 0 && consumer.kind !== 'queue' && consumer.lag === 0;

function trend(consumer) {
  const { lag, bounds, change } = consumer;
  if (readsNothing(consumer)) return '–';
  if (lag === 0 || (bounds.isAgeExact && bounds.atLeastSeconds < 5 && consumer.members !== 0)) return 'keeping up';
  if (!isKnown(change)) return unknown();
  if (change > 0) return el('span.bad', null, `growing by ${short(change)}/s`);
  if (change === 0) return 'not catching up';
  return isKnown(lag) ? `catching up in ${span(lag / -change)}` : `shrinking by ${short(-change)}/s`;
}

function state({ state, members, bounds }) {
  if (state === 'Failing' || state === 'Unavailable') return badge(state, 'bad');
  return members === 0 && bounds.atLeast > 0 ? badge(state === 'Empty' ? 'No members' : state, 'warn') : state === 'Empty' ? 'No members' : state;
}

export const consumerColumns = [
  { title: 'Consumer', key: c => c.name, sort: 'name', cell: c => [anchor(c.page, c.label), c.kind !== 'group' && badge(c.kind)] },
  { title: 'State', sort: 'state', minor: true, cell: state },
  { title: 'Reads', minor: true, cell: c => c.topics.length ? c.topics.map((topic, i) => [i > 0 && ', ', topicLink(topic, c.displayNames[i])]) : '–' },
  { title: 'Lag', sort: 'lag', right: true, cell: c => [sparkline(c.lags), ' ', el('span.wide', null, readsNothing(c) ? '–' : lagAge(c.bounds))] },
  { title: 'Records behind', sort: 'records', right: true, cell: c => readsNothing(c) ? '–' : lagRecords(c.bounds) },
  { title: 'Trend', sort: 'trend', right: true, minor: true, cell: trend },
];

const adviceItem = ({ text, command, topic, partition, record }) => el('li', null, sentence(text), ' ', el('span.actions', null,
  isKnown(record) && recordLink(topic, partition, record, 'Show the record'),
  command && change(isKnown(record) ? 'skipRecord' : 'runAdvice', { command, topic, partition, record }, isKnown(record) ? 'Skip it…' : 'Apply…')));

const memberColumns = [
  { title: 'Client', key: m => m.id, cell: m => [anchor(link('clients', null, { filter: m.clientId }), m.clientId || '(no client ID)'), m.instance && ` (${m.instance})`] },
  { title: 'Host', cell: m => code(m.host) },
  { title: 'Partitions', right: true, cell: m => m.partitions },
  { title: 'Records behind', right: true, cell: m => lagRecords(m.lag) },
  { title: 'Member ID', minor: true, cell: m => el('code.quiet', null, m.id) },
];

const partitionColumns = isGroup => [
  { title: 'Partition', key: p => `${p.topic} ${p.partition}`, cell: p => [topicLink(p.topic, p.displayName), `-${p.partition}`] },
  { title: 'Lag', sort: 'lag', right: true, cell: p => lagAge(p.lag) },
  { title: 'Records behind', sort: 'records', right: true, cell: p => lagRecords(p.lag) },
  { title: 'Next offset', right: true, cell: p => !isKnown(p.offset) ? el('span.quiet', null, 'not committed')
    : p.offset < p.end ? recordLink(p.topic, p.partition, p.offset, number(p.offset)) : number(p.offset) },
  { title: 'End', right: true, minor: true, cell: p => number(p.end) },
  { title: 'Reads/s', right: true, minor: true, cell: p => isKnown(p.offset) ? short(p.perSecond) : '–' },
  isGroup && { title: 'Member', minor: true, cell: p => p.member ?? '–' },
];

function consumerPage({ name, query }, { group, topics, coordinator, assignor, problem, advice, members, partitions, rebalances }) {
  const { kind, label, bounds } = group;
  const isGroup = groupKinds.includes(kind);
  return [
    heading(capitalized(kind), label,
      kind === 'sink' && el('a.button', { href: link('sinks', label) }, 'Options'), kind === 'queue' && el('a.button', { href: group.page }, 'Open the queue'),
      kind !== 'queue' && change('resetOffsets', { kind, name: label, topics, members: group.members }, 'Reset offsets…'),
      isGroup && change('deleteGroup', { name: label, topics }, 'Delete…')),
    (problem || advice.length > 0) && notice(group.isProblem ? 'bad' : 'warn', problem && el('p', null, problem),
      advice.length > 0 && [el('h2', null, 'Suggestions'), el('ul', null, advice.map(adviceItem))]),
    figures([
      ['Lag', [lagAge(bounds), sparkline(group.lags, 140, 28)]], ['Records behind', lagRecords(bounds)], ['Trend', trend(group)],
      ['State', group.state === 'Empty' ? 'No members' : group.state], isGroup && ['Members', number(group.members)],
    ]),
    history({ consumer: name }),
    table('Partitions', partitionColumns(isGroup), partitions.rows, query, 'No committed offsets.'),
    pager(partitions, query),
    isGroup && [
      table(group.members > members.length ? `The first ${members.length} members` : 'Members', memberColumns, members, null, 'The group has no members.'),
      table('Rebalances (latest first)', [
        { title: 'Time (UTC)', style: 'nowrap', cell: r => code(time(r.time, 19)) }, { title: 'Generation', right: true, minor: true, cell: r => r.generation },
        { title: 'Members', right: true, cell: r => r.members }, { title: 'Reason', cell: r => r.reasons.join('; ') },
      ], rebalances, null, 'None since the coordinator started.'),
      note('Coordinator ', code(coordinator), assignor && [', assignor ', code(assignor)]),
    ],
  ];
}

export const pages = {
  groups: {
    title: () => 'Consumers',
    live: 'groups',
    render: ({ query }, list) => [
      heading(null, 'Consumers'),
      el('div.tools', null, filter(query), choice(query, 'kind', 'Kind', [['', 'All kinds'], ...kinds.map(kind => [kind, `${capitalized(kind)}s`])])),
      table(count(list.matches, 'consumer') + (query.sort ? '' : ' (slowest first)'), consumerColumns, list.rows, query,
        query.filter || query.kind ? 'No matching consumers.' : 'There are no consumers yet.'),
      pager(list, query),
    ],
  },
  'groups/*': { title: ({ name }) => name, live: 'group', render: consumerPage },
};

function reset(kind, name, v, execute) {
  const isGroup = groupKinds.includes(kind);
  return command(`${isGroup ? 'group' : kind}s reset-offsets`, [name], {
    topic: v.topic && v.topic + (v.partition === '' ? '' : `:${v.partition}`), 'all-topics': isGroup && !v.topic,
    ...v.to && { [v.to]: v.to === 'to-earliest' || v.to === 'to-latest' || v.value }, execute, 'dry-run': isGroup && !execute,
  });
}

export const changes = {
  resetOffsets: ({ kind, name, topics, members }) => ({
    title: `Reset offsets for ${name}`, run: 'Reset',
    loses: 'Moving forward skips records without processing them. Moving backward causes records to be reprocessed.',
    note: members > 0 && 'The group has active members. Stop them first, or the coordinator will reject the change.',
    fields: {
      topic: { label: 'Topic', options: [['', 'all'], ...topics.map(topic => [topic])] },
      partition: { label: 'Partition', ...wholeNumber, placeholder: 'all', when: v => v.topic !== '' },
      to: { label: 'To', required: true, options: [['', 'Choose…'], ['to-earliest', 'the oldest record'], ['to-latest', 'the end (skip everything)'], ['to-offset', 'an offset'],
        ['to-datetime', 'a time (UTC)'], ['shift-by', 'a relative offset (negative to move back)']] },
      value: { label: 'Offset or time', required: true, when: v => !['', 'to-earliest', 'to-latest'].includes(v.to) },
    },
    commands: v => [reset(kind, name, v, true)],
    preview: v => reset(kind, name, v, false),
  }),
  skipRecord: ({ command, topic, partition, record }) => ({
    title: `Skip offset ${record} of ${topic}-${partition}`, run: 'Skip the record',
    loses: 'The group will never process this record. The record stays in the topic.',
    note: 'This works only while the group has no members.',
    commands: () => [command],
  }),
  runAdvice: ({ command }) => ({ title: 'Apply this suggestion', run: 'Apply', loses: 'This cannot be undone.', commands: () => [command] }),
  deleteGroup: ({ name, topics }) => ({
    title: `Delete group ${name}`, run: 'Delete group', leaves: '#/groups',
    loses: `Its offsets${topics.length ? ` in ${topics.join(', ')}` : ''} will be deleted. If the application restarts, it may skip or reprocess records. No records will be deleted.`,
    commands: () => [command('groups delete', [name])],
  }),
};
