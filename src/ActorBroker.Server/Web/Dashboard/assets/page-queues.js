// AMQP queues and exchanges.
import { command } from './api.js';
import { lines, wholeNumber } from './dialog.js';
import { el } from './dom.js';
import { count, isKnown, number, short, span, time } from './format.js';
import { anchor, answer, badge, change, code, figures, filter, heading, history, link, notice, pager, table, topicLink } from './parts.js';

const hostBadge = ({ host }) => host !== '/' && badge(host);
const vhost = host => host !== '/' && host;

const queueColumns = [
  { title: 'Queue', key: q => q.name, sort: 'name', cell: q => [anchor(link('queues', q.name), q.label), hostBadge(q), !q.isDurable && badge('temporary'),
    q.broker === null && badge('no leader', 'bad'), q.problem && badge('backlog', 'bad')] },
  { title: 'Ready', sort: 'ready', right: true, cell: q => number(q.ready) },
  { title: 'Unacknowledged', sort: 'unacknowledged', right: true, minor: true, cell: q => number(q.unacknowledged) },
  { title: 'Consumers', sort: 'consumers', right: true, cell: q => number(q.consumers) },
  { title: 'Published/s', sort: 'published', right: true, minor: true, cell: q => short(q.publishRate) },
  { title: 'Acknowledged/s', right: true, minor: true, cell: q => short(q.ackRate) },
  { title: 'Oldest', sort: 'oldest', right: true, cell: q => q.ready === 0 ? '–' : span(q.oldestSeconds) },
];

const messageColumns = [
  { title: 'Time (UTC)', style: 'nowrap', minor: true, cell: m => code(time(m.timestamp, 19)) },
  { title: 'Routing key', cell: m => [m.exchange && `${m.exchange} → `, m.routingKey, m.redelivered && badge('redelivered', 'warn')] },
  { title: 'Payload', cell: m => el('pre.cell', { tabindex: 0 }, m.payloadEncoding === 'base64' && 'base64:', m.payload.slice(0, 20_000), m.payload.length > 20_000 && '…') },
  { title: 'Properties', minor: true, cell: m => el('pre.cell', { tabindex: 0 }, JSON.stringify(m.properties)) },
];

function queuePage({ name, query }, queue, { described, peeked }) {
  const values = { label: queue.label, host: queue.host, ready: queue.ready };
  return [
    heading('Queue', [queue.label, hostBadge(queue)],
      query.peek ? el('button.main', { type: 'button', 'data-reload': true }, 'Peek again') : el('a.button.main', { href: link('queues', name, { peek: 10 }) }, 'Peek at messages'),
      change('publish', values, 'Publish…'), change('moveMessages', values, 'Move messages…'), change('purgeQueue', values, 'Purge…'), change('deleteQueue', values, 'Delete…')),
    queue.problem && notice('bad', el('p', null, queue.problem, queue.consumers === 0 ? ' Start its consumers, or move or purge its messages.' : ' Add consumers, or find out why they are slow.')),
    figures([
      ['Ready', number(queue.ready)], ['Unacknowledged', number(queue.unacknowledged)], ['Consumers', number(queue.consumers)],
      ['Oldest', queue.ready === 0 ? '–' : span(queue.oldestSeconds)], ['Published/s', short(queue.publishRate)], ['Delivered/s', short(queue.deliverRate)],
      ['Acknowledged/s', short(queue.ackRate)],
    ]),
    el('div', null, query.peek && answer(peeked, messages => table('Next messages (not removed from the queue)', messageColumns, messages, null, 'No messages are waiting.'))),
    history({ consumer: queue.consumer }),
    answer(described, ({ bindings, arguments: declared, policy, autoDelete }) => [
      table('Bindings', [
        { title: 'Exchange', cell: b => anchor(link('exchanges', null, { filter: b.exchange }), b.exchange) }, { title: 'Routing key', cell: b => code(b.routingKey) },
        { title: 'Arguments', cell: b => Object.keys(b.arguments).length ? code(JSON.stringify(b.arguments)) : '–' },
      ], bindings, null, 'Only the default exchange routes to this queue.'),
      table('Settings', [{ title: 'Setting', cell: ([setting]) => setting }, { title: 'Value', cell: ([, value]) => value }], [
        ['Storage', queue.isDurable ? ['durable, in topic ', topicLink(name)] : 'temporary, in memory'], ['Broker', queue.broker ?? 'none'],
        ...autoDelete ? [['Auto-delete', 'yes']] : [], ...policy ? [['Policy', policy]] : [],
        ...Object.entries(declared).map(([key, value]) => [code(key), code(JSON.stringify(value))]),
      ]),
    ]),
  ];
}

export const pages = {
  queues: {
    title: () => 'Queues',
    live: 'queues',
    render: ({ query }, list) => [
      heading(null, 'Queues', change('declareQueue', {}, 'New queue…')),
      el('div.tools', null, filter(query)),
      table(count(list.matches, 'queue') + (query.sort ? '' : ' (oldest backlog first)'), queueColumns, list.rows, query,
        query.filter ? `No queue name contains '${query.filter}'.` : 'There are no queues yet.'),
      pager(list, query),
    ],
  },
  'queues/*': {
    title: ({ name }) => name,
    live: 'queue',
    queries: ({ query }, { label, host }) => ({
      described: command('queues describe', [label], { vhost: vhost(host) }),
      peeked: query.peek && command('queues peek', [label], { vhost: vhost(host), 'max-messages': query.peek }),
    }),
    render: queuePage,
  },
  exchanges: {
    title: () => 'Exchanges',
    live: 'exchanges',
    render: ({ query }, { bindings, queues }) => [
      heading(null, 'Exchanges'),
      el('div.tools', null, filter(query, 'Filter by exchange or target')),
      table('Exchanges and their bindings', [
        { title: 'Exchange', cell: e => [e.hasTopic ? topicLink(e.name, e.label) : e.label, hostBadge(e)] },
        { title: 'Type', cell: e => [e.type, e.delays && badge('delays')] },
        { title: 'Routes to', cell: e => e.target ?? '–' },
        { title: 'Matching', cell: e => e.records ? code(e.records) : '–' },
      ], bindings.rows, null, 'No exchanges were found.'),
      table('Queues', queueColumns, queues.rows, null, 'No queues were found.'),
      pager(bindings.matches > queues.matches ? bindings : queues, query),
    ],
  },
};

const waiting = ready => isKnown(ready) ? `The ${count(ready, 'waiting message')}` : 'All waiting messages';

export const changes = {
  declareQueue: () => ({
    title: 'New queue', run: 'Create',
    fields: {
      name: { label: 'Name', required: true }, host: { label: 'Virtual host', value: '/', required: true },
      arguments: { label: 'Arguments, one per line', placeholder: 'x-message-ttl=60000', rows: 3 },
    },
    commands: v => [command('queues declare', [v.name], { vhost: vhost(v.host), argument: lines(v.arguments) })],
  }),
  publish: ({ label, host }) => ({
    title: `Publish to ${label}`, run: 'Publish',
    fields: { payload: { label: 'Payload', rows: 6 }, headers: { label: 'Headers, one per line', placeholder: 'name=value', rows: 2 } },
    commands: v => [command('queues publish', [label], { vhost: vhost(host), header: lines(v.headers) })],
    input: v => v.payload,
  }),
  moveMessages: ({ label, host }) => ({
    title: `Move messages from ${label}`, run: 'Move',
    note: 'Messages are removed from this queue once the destination has stored them. A failover may cause duplicates.',
    fields: { to: { label: 'To queue', required: true }, max: { label: 'Maximum messages', ...wholeNumber, min: 1, placeholder: 'all' } },
    commands: v => [command('queues move', [label, v.to], { vhost: vhost(host), 'max-messages': v.max })],
  }),
  purgeQueue: ({ label, host, ready }) => ({
    title: `Purge queue ${label}`, run: 'Purge', confirm: label,
    loses: `${waiting(ready)} will be discarded, along with any that arrive before you confirm. This cannot be undone.`,
    commands: () => [command('queues purge', [label], { vhost: vhost(host) })],
  }),
  deleteQueue: ({ label, host, ready }) => ({
    title: `Delete queue ${label}`, run: 'Delete queue', confirm: label, leaves: '#/queues',
    loses: `${waiting(ready)}, any unacknowledged messages and the queue's bindings will be deleted. This cannot be undone.`,
    commands: () => [command('queues delete', [label], { vhost: vhost(host) })],
  }),
};
