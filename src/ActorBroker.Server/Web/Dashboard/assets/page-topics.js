// The list of topics, one topic, and the topics with delayed records.
import { command } from './api.js';
import { configTable, describeConfigs, setConfig } from './configs.js';
import { lines, wholeNumber } from './dialog.js';
import { el } from './dom.js';
import { ago, bytes, count, isKnown, lagAge, number, short } from './format.js';
import { consumerColumns } from './page-consumers.js';
import { anchor, badge, change, code, figures, filter, heading, history, link, note, notice, pager, sparkline, table, tabs, toggle, topicLink } from './parts.js';

export const topicColumns = [
  { title: 'Topic', key: t => t.name, sort: 'name', cell: t => [topicLink(t.name, t.displayName), t.kind && badge(t.kind), t.problem && badge(t.problem, 'bad'),
    t.deadLetters > 0 && badge(count(t.deadLetters, 'dead letter'), 'warn'), t.waiting > 0 && badge(`${number(t.waiting)} delayed`)] },
  { title: 'Records/s', sort: 'rate', right: true, minor: true, cell: t => [sparkline(t.rates), ' ', el('span.wide', null, short(t.perSecond))] },
  { title: 'Size', sort: 'size', right: true, cell: t => bytes(t.bytes) },
  { title: 'Partitions', sort: 'partitions', right: true, minor: true, cell: t => el('span', { title: `${count(t.partitions, 'partition')} with ${count(t.replicas, 'replica')} each` }, `${t.partitions} × ${t.replicas}`) },
  { title: 'Last record', sort: 'last', right: true, minor: true, cell: t => ago(t.lastRecord) },
  { title: 'Consumers', sort: 'groups', right: true, minor: true, cell: t => number(t.groups) },
  { title: 'Lag', sort: 'lag', right: true, cell: t => t.lag ? lagAge(t.lag) : '–' },
];

const partitionColumns = topic => [
  { title: 'Partition', key: p => p.index, cell: p => anchor(link('records', topic.name, { partition: p.index }), p.index) },
  { title: 'Leader', cell: p => [p.leader ?? 'none', p.problem && badge(p.problem, 'bad')] },
  { title: 'On brokers', cell: p => p.replicas.map((id, i) => [i > 0 && ', ', p.inSync.includes(id) ? String(id) : el('span.bad', null, `${id} (out of sync)`)]) },
  { title: 'First offset', right: true, minor: true, cell: p => number(p.start) },
  { title: 'End', right: true, cell: p => number(p.end) },
  { title: 'Records/s', sort: 'rate', right: true, minor: true, cell: p => short(p.perSecond) },
  { title: 'Size', sort: 'size', right: true, minor: true, cell: p => bytes(p.bytes) },
  { title: 'Last record', right: true, minor: true, cell: p => ago(p.lastRecord) },
  topic.replicas > 1 && { right: true, cell: p => change('moveLeader', { topic: topic.name, partition: p.index, replicas: p.replicas, leader: p.leader }, 'Move leader…') },
];

/** The key of an event is the persistence id of its entity. */
const entityForm = topic => el('form.tools', { 'data-page': link('records', topic) },
  el('label', null, 'Persistence ID', el('input', { name: 'text', required: true, spellcheck: 'false' })),
  el('input', { type: 'hidden', name: 'match', value: 'equals' }), el('input', { type: 'hidden', name: 'in', value: 'key' }), el('button', null, "Show the entity's events"));

function topicPage({ name, query }, { topic, records, partitions, groups }, { configs }) {
  const unread = groups.filter(group => group.bounds.atMost !== 0).map(group => group.label);
  return [
    heading('Topic', topic.displayName, el('a.button.main', { href: link('records', name) }, 'Browse and search'), change('produce', { topic: name }, 'Produce…'),
      change('addPartitions', { topic: name, partitions: topic.partitions }, 'Add partitions…'), change('setReplicas', { topic: name, replicas: topic.replicas }, 'Replication…'),
      change('deleteRecords', { topic: name }, 'Delete records…'), change('deleteTopic', { topic: name, records, unread }, 'Delete topic…')),
    topic.deadLetters > 0 && notice('warn', el('p', null, `This topic has ${count(topic.deadLetters, 'dead letter')}. `, anchor(link('dead-letters', name), 'Review dead letters'))),
    topic.kind === 'queue' && note('This topic stores a queue. ', anchor(link('queues', name), 'Open the queue')),
    figures([
      ['Records/s', [short(topic.perSecond), sparkline(topic.rates, 140, 28)]], ['Records', number(records)], ['Size', bytes(topic.bytes)],
      ['Last record', ago(topic.lastRecord)], ['Replicas', topic.replicas], ['Kind', topic.kind ?? 'plain'], topic.owner && ['Owner', topic.owner],
      topic.waiting > 0 && ['Delayed', number(topic.waiting)],
    ]),
    topic.kind === 'journal' && entityForm(name),
    tabs(query, [['', 'Activity'], ['configs', 'Configs']]),
    query.view === 'configs' ? configTable(configs, query) : [
      history({ topic: name }),
      table('Consumers', consumerColumns.filter(column => column.title !== 'Reads'), groups, null, 'This topic has no consumers.'),
      table('Partitions', partitionColumns(topic), partitions.rows, query),
      pager(partitions, query),
    ],
  ];
}

export const pages = {
  topics: {
    title: () => 'Topics',
    live: 'topics',
    render: ({ query }, list) => [
      heading(null, 'Topics', change('createTopic', {}, 'New topic…')),
      el('div.tools', null, filter(query), toggle(query, 'internal', 'Show internal topics')),
      table(count(list.matches, 'topic') + (query.sort ? '' : ' (problems first)'), topicColumns, list.rows, query,
        query.filter ? `No topic name contains '${query.filter}'.` : 'There are no topics yet.'),
      pager(list, query),
    ],
  },
  'topics/*': {
    title: ({ name }) => name,
    live: 'topic',
    queries: ({ name, query }) => ({ configs: query.view === 'configs' && describeConfigs('topic', name) }),
    render: topicPage,
  },
  delayed: {
    title: () => 'Delayed records',
    live: 'topics',
    liveWith: { kind: 'delayed' },
    render: ({ query }, list) => [
      heading(null, 'Delayed records'),
      note('Delayed records are held in a separate log until they are due. Viewing these counts requires the ', code('Describe'), ' permission on the cluster.'),
      table('Topics with records that are not due yet', [
        { title: 'Topic', key: t => t.name, sort: 'name', cell: t => topicLink(t.name, t.displayName) },
        { title: 'Waiting', sort: 'waiting', right: true, cell: t => number(t.waiting) },
        { title: 'Delivered/s', sort: 'rate', right: true, cell: t => short(t.perSecond) },
        { right: true, cell: t => anchor(link('records', t.delayLog), 'Browse the delay log') },
      ], list.rows, query, 'No delayed records were found.'),
      pager(list, query),
    ],
  },
};

const deletion = (topic, v, execute) => command('topics delete-records', [topic], {
  partition: v.partition, all: v.which === 'all', 'before-time': v.which === 'time' && v.time, 'before-offset': v.which === 'offset' && v.offset, execute,
});

export const changes = {
  setConfig,
  createTopic: () => ({
    title: 'New topic', run: 'Create',
    fields: {
      name: { label: 'Name', required: true, pattern: '[a-zA-Z0-9._\\-]{1,249}' },
      partitions: { label: 'Partitions', ...wholeNumber, min: 1, placeholder: 'broker default' },
      replicas: { label: 'Replication factor', ...wholeNumber, min: 1, placeholder: 'broker default' },
      configs: { label: 'Configs, one per line', placeholder: 'retention.ms=86400000', rows: 3 },
    },
    commands: v => [command('topics create', [v.name], { partitions: v.partitions, 'replication-factor': v.replicas, config: lines(v.configs) })],
  }),
  addPartitions: ({ topic, partitions }) => ({
    title: `Add partitions to ${topic}`, run: 'Add',
    loses: 'Keys will map to different partitions, so new records may be consumed before older ones with the same key. This cannot be undone.',
    fields: { partitions: { label: `Total partitions (currently ${partitions})`, ...wholeNumber, min: partitions + 1, required: true } },
    commands: v => [command('topics alter', [topic], v)],
  }),
  setReplicas: ({ topic, replicas }) => ({
    title: `Change the replication factor of ${topic}`, run: 'Save',
    note: 'New replicas are copied in the background.',
    loses: replicas > 1 && `A factor below ${replicas} deletes replicas, so the topic tolerates fewer broker failures.`,
    fields: { replicas: { label: `Replication factor (currently ${replicas})`, ...wholeNumber, min: 1, required: true } },
    commands: v => [command('topics alter', [topic], { 'replication-factor': v.replicas })],
  }),
  deleteRecords: ({ topic }) => ({
    title: `Delete records from ${topic}`, run: 'Delete records', confirm: topic,
    loses: 'The records will be deleted from all replicas, whether or not they have been consumed. This cannot be undone.',
    fields: {
      which: { label: 'Records', options: [['time', 'before a time'], ['offset', 'before an offset'], ['all', 'all (empty the topic)']] },
      time: { label: 'Time (UTC)', required: true, placeholder: '2026-01-31T12:00', when: v => v.which === 'time' },
      offset: { label: 'First offset to keep', ...wholeNumber, required: true, when: v => v.which === 'offset' },
      partition: { label: 'Partition', ...wholeNumber, placeholder: 'all' },
    },
    commands: v => [deletion(topic, v, true)],
    preview: v => deletion(topic, v, false),
  }),
  deleteTopic: ({ topic, records, unread }) => ({
    title: `Delete topic ${topic}`, run: 'Delete topic', confirm: topic, leaves: '#/topics',
    loses: `This deletes the topic, its configs and ${isKnown(records) ? count(records, 'record') : 'all its records'}. `
      + `${unread.length ? `These consumers may not have read all of them: ${unread.join(', ')}. ` : ''}This cannot be undone.`,
    commands: () => [command('topics delete', [topic])],
  }),
  moveLeader: ({ topic, partition, replicas, leader }) => ({
    title: `Move the leader of ${topic}-${partition}`, run: 'Move',
    fields: { to: { label: 'To broker', options: replicas.filter(id => id !== leader).map(id => [String(id)]) } },
    // The first replica is the preferred leader.
    commands: ({ to }) => [
      ...String(replicas[0]) === to ? []
        : [command('topics reassign', [topic], { partition, 'replica-assignment': [to, ...replicas.filter(id => String(id) !== to)].join(':') })],
      command('topics elect-leaders', [topic], { partition }),
    ],
  }),
};
