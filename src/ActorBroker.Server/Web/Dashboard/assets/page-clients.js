// The connections of all protocols.
import { command } from './api.js';
import { el } from './dom.js';
import { bytes, count, isKnown, span, unknown } from './format.js';
import { answer, badge, change, choice, code, filter, heading, localTable, toggle } from './parts.js';

const protocols = { kafka: 'Kafka', amqp: 'AMQP', akka: 'Akka.Remote', http: 'HTTP' };
const rate = perSecond => isKnown(perSecond) ? `${bytes(perSecond)}/s` : unknown();

const columns = [
  { title: 'Client', key: c => `${c.broker} ${c.name}`, sort: 'client',
    cell: c => [c.client || el('i.quiet', null, 'no name'), c.isBroker && badge('broker'), c.state !== 'running' && badge(c.state, 'warn'), el('br'), el('code.quiet', null, c.name.split(' -> ')[0])] },
  { title: 'User', sort: 'user', cell: c => c.user || '–' },
  { title: 'Protocol', sort: 'protocol', cell: c => [protocols[c.protocol] ?? c.protocol, c.vhost && c.vhost !== '/' && badge(c.vhost)] },
  { title: 'Software', sort: 'software', minor: true, cell: c => c.software ?? unknown() },
  { title: 'Broker', sort: 'broker', right: true, minor: true, cell: c => c.broker },
  { title: 'In', sort: 'bytesInPerSecond', right: true, cell: c => rate(c.bytesInPerSecond) },
  { title: 'Out', sort: 'bytesOutPerSecond', right: true, cell: c => rate(c.bytesOutPerSecond) },
  { title: 'Throttled', sort: 'throttledMs', right: true, minor: true, cell: c => isKnown(c.throttledMs) ? span(c.throttledMs / 1000) : '–' },
  { title: 'Age', sort: 'ageSeconds', right: true, minor: true, cell: c => span(c.ageSeconds) },
  { right: true, cell: c => change('closeConnection', { name: c.name, client: c.client, protocol: c.protocol }, 'Close…') },
];

export const pages = {
  clients: {
    title: () => 'Clients',
    queries: ({ query }) => ({ connections: command('connections list', [], { protocol: query.protocol }) }),
    everyMs: 5000,
    render: ({ query }, _, { connections }) => [
      heading(null, 'Clients'),
      el('div.tools', null, filter(query, 'Filter by client, user or address'),
        choice(query, 'protocol', 'Protocol', [['', 'All protocols'], ...Object.entries(protocols)]), toggle(query, 'brokers', 'Show inter-broker connections')),
      answer(connections, all => {
        const rows = all.filter(each => query.brokers === 'true' || !each.isBroker);
        return localTable(count(rows.length, 'connection'), columns, rows, query, 'No clients are connected.');
      }),
    ],
  },
};

export const changes = {
  closeConnection: ({ name, client, protocol }) => ({
    title: `Close the connection${client ? ` from ${client}` : ''}`, run: 'Close connection', note: code(name),
    loses: `${protocol === 'amqp' ? 'Its exclusive queues will be deleted and its unacknowledged messages requeued.' : 'Its in-flight requests will fail.'} Most clients reconnect immediately.`,
    fields: protocol === 'amqp' ? { reason: { label: 'Reason (sent to the client)', placeholder: 'Closed by an administrator' } } : {},
    commands: v => [command('connections close', [name], { reason: v.reason })],
  }),
};
