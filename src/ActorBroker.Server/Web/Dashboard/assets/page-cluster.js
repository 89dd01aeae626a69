// Brokers, disks, repairs, reassignments, voters and the configs of a broker.
import { command, session } from './api.js';
import { configTable, describeConfigs, loggerTable } from './configs.js';
import { wholeNumber } from './dialog.js';
import { el } from './dom.js';
import { bytes, isKnown, number, span, unknown } from './format.js';
import { actions, anchor, answer, badge, bar, change, code, heading, link, localTable, note, notice, sentence, table, tabs, topicLink } from './parts.js';

function space({ error, free, total, fullInDays }) {
  if (error) return badge(error, 'bad');
  if (!isKnown(total)) return unknown();
  const used = 1 - free / total;
  return [bar(used, `${Math.round(used * 100)}% used`), ' ', free === 0 ? badge('full', 'bad') : `${bytes(free)} free`,
    isKnown(fullInDays) && fullInDays < 60 && el('span.bad', null, `, full in ${span(fullInDays * 86400)}`)];
}

export const brokerTable = (brokers, withActions) => table('Brokers', [
  { title: 'Broker', key: b => b.id, cell: b => [anchor(link('cluster', b.id), `Broker ${b.id}`), b.isController && badge('controller')] },
  { title: 'State', cell: b => b.state === 'running' ? b.state : badge(b.state, b.state === 'unreachable' ? 'bad' : 'warn') },
  { title: 'Address', minor: true, cell: b => [code(b.address), b.rack && ` rack ${b.rack}`] },
  { title: 'Leaders', right: true, minor: true, cell: b => number(b.leaders) },
  { title: 'Replicas', right: true, minor: true, cell: b => number(b.replicas) },
  withActions
    ? { right: true, cell: b => actions(anchor(link('cluster', b.id), 'Configs'),
      brokers.length > 1 && change('decommission', { id: b.id, cancels: b.state === 'decommissioned' }, b.state === 'decommissioned' ? 'Stop decommissioning…' : 'Decommission…')) }
    : { title: 'Disks', style: 'nowrap', cell: b => b.disks.length && b.state !== 'unreachable' ? b.disks.map(disk => el('div', { title: disk.directory }, space(disk))) : unknown() },
], brokers);

const diskTable = brokers => table('Disks', [
  { title: 'Broker', key: d => `${d.broker} ${d.directory}`, cell: d => [String(d.broker), d.isOld && badge('last known', 'warn')] },
  { title: 'Directory', minor: true, cell: d => code(d.directory) },
  { title: 'Space', style: 'nowrap', cell: space },
  { title: 'Logs', right: true, minor: true, cell: d => bytes(d.logs) },
  { title: 'Largest topics', cell: d => d.largest.length ? d.largest.map((t, i) => [i > 0 && ', ', topicLink(t.name, t.displayName), ' ', el('span.nowrap', null, bytes(t.bytes))]) : '–' },
], brokers.flatMap(broker => broker.disks.map(disk => ({ ...disk, broker: broker.id, isOld: broker.state === 'unreachable' }))), null,
session.isRestricted ? 'Viewing disks requires the Describe permission on the cluster.' : 'Loading…');

function clusterPage({ query }, { clusterId, problems, brokers }, { moving, voters }) {
  return [
    heading(null, 'Cluster', problems.some(text => text.includes('accept-loss')) && change('acceptLoss', {}, 'Accept data loss…')),
    problems.length
      ? notice('bad', el('h2', null, 'Faults and repairs'), el('ul', null, problems.map(text => el('li', null, sentence(text)))))
      : brokers.some(broker => broker.disks.length === 0) ? notice('plain', el('p', null, 'No faults were found, but the state of some disks is unknown.'))
      : notice('good', el('p', null, 'All brokers, disks and replicas are healthy, and no repairs are in progress.')),
    brokerTable(brokers, true),
    diskTable(brokers),
    answer(moving, rows => localTable('Reassignments in progress', [
      { title: 'Partition', key: r => `${r.topic} ${r.partition}`, cell: r => [topicLink(r.topic), `-${r.partition}`] },
      { title: 'Replicas', cell: r => r.replicas.join(', ') }, { title: 'Adding', cell: r => r.adding.join(', ') || '–' },
      { title: 'Removing', cell: r => r.removing.join(', ') || '–' },
      { right: true, cell: r => change('cancelReassignment', { topic: r.topic, partition: r.partition }, 'Cancel…') },
    ], rows, query, 'No replicas are being moved.')),
    answer(voters, rows => [table('Metadata quorum voters', [
      { title: 'Broker', key: v => v.id, cell: v => v.id },
      { title: 'State', cell: v => v.state === 'not-counting' ? badge('not in quorum', 'bad') : v.state },
      { title: 'Address', minor: true, cell: v => v.address ? code(v.address) : '–' },
      { title: 'Behind', right: true, cell: v => v.endOffset < 0 ? unknown() : number(v.lag) },
      { right: true, cell: v => rows.length > 1 && change('removeVoter', { id: v.id }, 'Remove…') },
    ], rows), brokers.length > rows.length && el('p.more', null, change('addVoter', {}, 'Add a voter…'))]),
    note('Cluster ID ', code(clusterId)),
  ];
}

export const pages = {
  cluster: {
    title: () => 'Cluster',
    live: 'cluster',
    queries: () => ({ moving: command('topics reassign', [], { list: true }), voters: command('cluster voters') }),
    everyMs: 5000,
    render: clusterPage,
  },
  'cluster/*': {
    title: ({ name }) => `Broker ${name}`,
    queries: ({ name, query }) => ({ configs: describeConfigs(query.view === 'loggers' ? 'broker-logger' : 'broker', name) }),
    render: ({ name, query }, _, { configs }) => [
      heading('Broker', name), tabs(query, [['', 'Configs'], ['loggers', 'Log levels']]),
      (query.view === 'loggers' ? loggerTable : configTable)(configs, query),
    ],
  },
};

export const changes = {
  acceptLoss: () => ({
    title: 'Accept data loss', run: 'Accept the loss', confirm: 'accept',
    loses: 'The records listed below will be permanently discarded. If they include a transaction marker, the outcome of that transaction may change.',
    commands: () => [command('log accept-loss', [], { all: true, execute: true })],
    preview: () => command('log accept-loss', [], { all: true }),
  }),
  decommission: ({ id, cancels }) => ({
    title: `${cancels ? 'Stop decommissioning' : 'Decommission'} broker ${id}`, run: cancels ? 'Stop decommissioning' : 'Decommission',
    note: cancels ? 'Replicas that have already moved will not be moved back.' : 'All replicas will be moved to other brokers in the background, and no new ones will be placed on this broker.',
    commands: () => [command('cluster decommission', [id], { cancel: cancels })],
  }),
  cancelReassignment: ({ topic, partition }) => ({
    title: `Cancel the reassignment of ${topic}-${partition}`, run: 'Cancel the reassignment', note: 'The partition keeps its original replicas.',
    commands: () => [command('topics reassign', [topic], { partition, cancel: true })],
  }),
  addVoter: () => ({
    title: 'Add a voter', run: 'Add', fields: { id: { label: 'Broker', ...wholeNumber, required: true } },
    commands: v => [command('cluster add-voter', [v.id])],
  }),
  removeVoter: ({ id }) => ({
    title: `Remove voter ${id}`, run: 'Remove',
    loses: 'This removes one copy of the metadata, so the cluster may tolerate fewer failures. The broker keeps its partitions.',
    commands: () => [command('cluster remove-voter', [id])],
  }),
};
