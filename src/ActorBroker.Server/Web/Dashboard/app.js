// Shows the page that the address names (#/topics?sort=lag), and follows the cluster's state by server-sent events.

import { ago, bar, bytes, el, link, morph, number, sentence, short, span, sparkline, table, time } from './parts.js';
import { openChange } from './changes.js';
import { showRecords } from './records.js';

const page = document.getElementById('page');
const status = document.getElementById('status');
const pause = document.getElementById('pause');
const rowsPerPage = 50;
let stream = null;
let leave = null;
let retry = 0;
let isPaused = false;

const change = (name, values, text, style = 'button') => el(style, { type: 'button', 'data-change': name, 'data-with': JSON.stringify(values) }, text);
const badge = (text, kind) => el(`span.badge.${kind}`, null, text);
const topicLink = (name, text) => el('a', { href: link('topics', name) }, text);

const topicColumns = [
  { title: 'Topic', key: t => t.name, sort: 'name', cell: t => [topicLink(t.name, t.displayName), t.kind && [' ', badge(t.kind, 'quiet')], t.problem && [' ', badge(t.problem, 'bad')],
    t.deadLetters > 0 && [' ', badge(`${number(t.deadLetters)} dead letters`, 'warn')], t.waiting > 0 && [' ', badge(`${number(t.waiting)} waiting`, 'quiet')]] },
  { title: 'Records/s', sort: 'rate', right: true, cell: t => [sparkline(t.rates), ' ', el('span.wide', null, short(t.perSecond))] },
  { title: 'Size', sort: 'size', right: true, cell: t => bytes(t.bytes) },
  { title: 'Partitions', sort: 'partitions', right: true, cell: t => `${t.partitions} × ${t.replicas}` },
  { title: 'Last record', sort: 'last', right: true, cell: t => ago(t.lastRecord) },
  { title: 'Groups', sort: 'groups', right: true, cell: t => number(t.groups) },
  { title: 'Their lag', sort: 'lag', right: true, cell: t => lag(t.lagSeconds) },
];

const groupColumns = [
  { title: 'Group', key: g => g.name, sort: 'name', cell: g => el('a', { href: link('groups', g.name) }, g.name) },
  { title: 'State', sort: 'state', cell: g => g.state === 'Empty' && g.lag > 0 ? badge('Empty', 'warn') : g.state.startsWith('Failing') ? badge(g.state, 'bad') : g.state },
  { title: 'Reads', cell: g => g.topics.length ? g.topics.map((t, i) => [i > 0 && ', ', topicLink(t, g.displayNames[i])]) : '–' },
  { title: 'Lag', sort: 'lag', right: true, cell: g => [sparkline(g.lags), ' ', el('span.wide', null, g.lag > 0 && g.lagSeconds === null ? '?' : lag(g.lagSeconds))] },
  { title: 'Records behind', sort: 'records', right: true, cell: g => number(g.lag) },
  { title: 'Trend', sort: 'trend', right: true, cell: trend },
];

const hostBadge = x => x.host !== '/' && [' ', badge(x.host, 'quiet')];

function lag(seconds) {
  return seconds >= 60 ? el('span.bad', null, span(seconds)) : span(seconds);
}

function trend(group) {
  if (group.lag === 0 || (group.lagSeconds !== null && group.lagSeconds < 5)) return 'keeps up';
  if (group.change > 0) return el('span.bad', null, `grows by ${short(group.change)}/s`);
  return group.change < 0 ? `done in ${span(group.lag / -group.change)}` : 'steady';
}

const pages = {
  overview: {
    title: () => 'Overview',
    render: c => [
      c.problems.length
        ? el('section.problems', { 'aria-label': 'Problems' }, el('h1', null, c.problems.length === 1 ? 'One problem' : `${c.problems.length} problems`),
          el('ul', null, c.problems.map(p => el('li', null, sentence(p)))))
        : el('section.well', null, el('h1', null, 'No problems'), el('p', null, 'All brokers run, all partitions have a leader and their replicas, and no group is far behind.')),
      el('dl.figures', null, [
        ['Records/s', [short(c.perSecond), sparkline(c.rates, 160, 28)]], ['Brokers', c.brokers.length], ['Topics', number(c.topicCount)],
        ['Partitions', number(c.partitionCount)], ['Groups', number(c.groupCount)],
      ].map(([name, value]) => el('div', null, el('dt', null, name), el('dd', null, value)))),
      table('Groups, the slowest first', groupColumns, c.groups, null, 'No program reads with a group.'),
      c.groupCount > c.groups.length && el('p.more', null, el('a', { href: link('groups') }, `All ${number(c.groupCount)} groups`)),
      table('Topics, those with problems first', topicColumns, c.topics, null, 'There are no topics yet.'),
      el('p.more', null, c.topicCount > c.topics.length && el('a', { href: link('topics') }, 'All topics'), ' ', change('createTopic', {}, 'New topic…')),
      table('Brokers', [
        { title: 'Broker', cell: b => [String(b.id), b.isController && [' ', badge('controller', 'quiet')]] },
        { title: 'State', cell: b => b.state === 'running' ? 'running' : badge(b.state, 'bad') },
        { title: 'Address', cell: b => [el('code', null, b.address), b.rack && ` rack ${b.rack}`] },
        { title: 'Leads', right: true, cell: b => number(b.leaders) },
        { title: 'Replicas', right: true, cell: b => number(b.replicas) },
        { title: 'Logs', right: true, cell: b => bytes(b.disks.reduce((sum, d) => sum + d.logs, 0)) },
        { title: 'Disks', cell: b => b.disks.map(disk) },
      ], c.brokers),
      el('p.quiet', null, 'Cluster ', el('code', null, c.clusterId)),
    ],
  },
  topics: {
    title: () => 'Topics',
    render: (list, name, query) => [
      el('h1', null, 'Topics'),
      el('div.tools', null, filter(query), el('label', null, el('input', { type: 'checkbox', 'data-query': 'internal', checked: query.internal === 'true' }), ' internal ones'),
        change('createTopic', {}, 'New topic…')),
      table('Those with problems first, then by the lag of their groups', topicColumns, list.rows, query, query.filter ? `No topic contains ‘${query.filter}’.` : 'There are no topics yet.'),
      pager(list, query),
    ],
  },
  topic: {
    title: name => name,
    render: ({ topic: t, configs, partitions, groups }, name, query) => [
      heading('Topic', name, el('a.button.main', { href: link('records', name) }, 'Show records'), change('createRecord', { topic: name }, 'Send a record…'),
        change('alterTopic', { topic: name, partitions: t.partitions }, 'Change…'), change('deleteTopic', { topic: name }, 'Delete…')),
      el('dl.figures', null, [
        ['Records/s', [short(t.perSecond), sparkline(t.rates, 160, 28)]], ['Size', bytes(t.bytes)], ['Last record', ago(t.lastRecord)], ['Replicas', t.replicas],
        ...(t.kind ? [['Kind', t.kind]] : []), ...(t.owner ? [['Owner', t.owner]] : []),
        ...(t.waiting > 0 ? [['Waiting', number(t.waiting)]] : []), ...(t.deadLetters > 0 ? [['Dead letters', number(t.deadLetters)]] : []),
      ].map(([title, value]) => el('div', null, el('dt', null, title), el('dd', null, value)))),
      table('Groups that read it', groupColumns.filter(c => c.title !== 'Reads'), groups, null, 'No group has committed offsets here.'),
      table('Partitions', [
        { title: 'Partition', key: p => p.index, cell: p => el('a', { href: link('records', name, { partition: p.index }) }, p.index) },
        { title: 'Leader', cell: p => [p.leader ?? 'none', p.problem && [' ', badge(p.problem, 'bad')]] },
        { title: 'Replicas', cell: p => p.replicas.map((r, i) => [i > 0 && ', ', p.inSync.includes(r) ? String(r) : el('span.bad', { title: 'not in sync' }, `${r} (behind)`)]) },
        { title: 'First offset', right: true, cell: p => number(p.start) },
        { title: 'End', right: true, cell: p => number(p.end) },
        { title: 'Records/s', sort: 'rate', right: true, cell: p => short(p.perSecond) },
        { title: 'Size', sort: 'size', right: true, cell: p => bytes(p.bytes) },
        { title: 'Last record', right: true, cell: p => ago(p.lastRecord) },
        ...(t.replicas > 1 ? [{ title: '', cell: p => change('moveLeader', { topic: name, partition: p.index, replicas: p.replicas, leader: p.leader }, 'Move leader…') }] : []),
      ], partitions.rows, query),
      pager(partitions, query),
      table('Own configuration', [
        { title: 'Key', cell: c => el('code', null, c[0]) }, { title: 'Value', cell: c => el('code', null, c[1] ?? '') },
      ], Object.entries(configs), null, 'The topic uses the defaults of the brokers.'),
    ],
  },
  exchanges: {
    title: () => 'Exchanges',
    render: ({ bindings, queues }, name, query) => [
      el('h1', null, 'Exchanges and queues'), el('div.tools', null, filter(query)),
      table('Exchanges and their bindings', [
        { title: 'Exchange', cell: e => [e.hasTopic ? topicLink(e.name, e.label) : e.label, hostBadge(e)] },
        { title: 'Type', cell: e => [e.type, e.delays && [' ', badge('delays', 'quiet')]] },
        { title: 'Sends to', cell: e => e.target ?? '–' },
        { title: 'Records', cell: e => e.records ? el('code', null, e.records) : '–' },
      ], bindings.rows),
      table('Queues', [
        { title: 'Queue', key: q => q.name, cell: q => [q.label, hostBadge(q)] },
        { title: 'Kind', cell: q => q.isDurable ? el('a', { href: link('topics', q.name) }, 'durable') : 'temporary' },
        { title: 'Ready', right: true, cell: q => number(q.ready) },
        { title: 'Unacknowledged', right: true, cell: q => number(q.unacknowledged) },
        { title: 'Consumers', right: true, cell: q => number(q.consumers) },
        { title: 'Published/s', right: true, cell: q => number(q.publishRate) },
        { title: 'Acknowledged/s', right: true, cell: q => number(q.ackRate) },
        { title: 'Oldest', right: true, cell: q => q.oldestSeconds ? span(q.oldestSeconds) : '–' },
        { title: 'Broker', right: true, cell: q => q.broker ?? badge('no leader', 'bad') },
      ], queues.rows),
      pager(bindings.matches > queues.matches ? bindings : queues, query),
    ],
  },
  groups: {
    title: () => 'Groups',
    render: (list, name, query) => [
      el('h1', null, 'Groups'), el('div.tools', null, filter(query)),
      table('The slowest first', groupColumns, list.rows, query, query.filter ? `No group contains ‘${query.filter}’.` : 'No program reads with a group.'),
      pager(list, query),
    ],
  },
  group: {
    title: name => name,
    render: (g, name, query) => [
      heading('Group', name, change('resetOffsets', { group: name, topics: g.topics, members: g.memberCount }, 'Reset offsets…'),
        change('deleteGroup', { group: name }, 'Delete…')),
      g.advice.length > 0 && el('section.problems.advice', { 'aria-label': 'Advice' }, el('h2', null, 'What helps'), el('ul', null, g.advice.map(a => el('li', null, a.text, ' ',
        a.record !== null && el('a', { href: link('records', a.topic, { partition: a.partition, from: a.record }) }, 'Show the record'), a.command && el('pre', null, a.command))))),
      el('dl.figures', null, [
        ['Lag', [g.group.lag > 0 && g.group.lagSeconds === null ? '?' : span(g.group.lagSeconds), sparkline(g.group.lags, 160, 28)]], ['Records behind', number(g.group.lag)], ['Trend', trend(g.group)],
        ['State', g.group.state], ['Members', number(g.memberCount)],
      ].map(([title, value]) => el('div', null, el('dt', null, title), el('dd', null, value)))),
      table(g.memberCount > g.members.length ? `The first ${g.members.length} members` : 'Members', [
        { title: 'Client', cell: m => [m.clientId, m.instance && ` (${m.instance})`] }, { title: 'Host', cell: m => el('code', null, m.host) },
        { title: 'Partitions', right: true, cell: m => m.partitions }, { title: 'Records behind', right: true, cell: m => number(m.lag) },
        { title: 'Id', cell: m => el('code.quiet', null, m.id) },
      ], g.members, null, /(sink|queue|exchange)$/i.test(g.group.state) ? 'The leaders of the partitions consume this topic.' : 'No member runs.'),
      table('Partitions', [
        { title: 'Partition', key: p => `${p.topic} ${p.partition}`, cell: p => [topicLink(p.topic, p.displayName), ' ', String(p.partition)] },
        { title: 'Lag', sort: 'lag', right: true, cell: p => p.lag > 0 && p.lagSeconds === null ? '?' : lag(p.lagSeconds) },
        { title: 'Records behind', sort: 'records', right: true, cell: p => number(p.lag) }, { title: 'Offset', right: true, cell: p => p.offset === null ? '–'
          : el('a', { href: link('records', p.topic, { partition: p.partition, from: p.offset }), title: 'Show the next record' }, number(p.offset)) },
        { title: 'End', right: true, cell: p => number(p.end) }, { title: 'Reads/s', right: true, cell: p => short(p.perSecond) },
        { title: 'Member', cell: p => p.member ?? '–' },
      ], g.partitions.rows, query, 'No committed offsets.'),
      pager(g.partitions, query),
      table('Rebalances, the last one first', [
        { title: 'Time (UTC)', cell: r => el('code', null, time(r.time).slice(0, 19)) }, { title: 'Generation', right: true, cell: r => r.generation },
        { title: 'Members', right: true, cell: r => r.members }, { title: 'Why', cell: r => r.reasons.join('; ') },
      ], g.rebalances, null, 'None since the coordinator started.'),
      g.coordinator && el('p.quiet', null, 'Coordinator ', el('code', null, g.coordinator), g.assignor && [', assignor ', el('code', null, g.assignor)]),
    ],
  },
};

const heading = (kind, name, ...tools) => el('div.heading', null, el('h1', null, el('small', null, kind), ' ', name), el('div.tools', null, tools));

const filter = query => el('input', { type: 'search', 'data-query': 'filter', placeholder: 'Filter by name', 'aria-label': 'Filter by name', value: query.filter ?? '' });

function pager(list, query) {
  const skip = Number(query.skip ?? 0);
  const to = (text, at) => el('a', { href: location.hash.split('?')[0] + '?' + new URLSearchParams({ ...query, skip: at }) }, text);
  return el('p.more', null, list.matches === 0 ? null : `${number(skip + 1)}–${number(skip + list.rows.length)} of ${number(list.matches)} `,
    skip > 0 && to('Previous', Math.max(0, skip - rowsPerPage)), ' ', skip + list.rows.length < list.matches && to('Next', skip + rowsPerPage));
}

function disk(d) {
  if (d.error) return el('div.disk', null, badge(d.error, 'bad'), ' ', el('code', null, d.directory));
  const share = d.total > 0 ? d.used / d.total : 0;
  const full = d.fullInDays !== null && d.fullInDays < 60 && `, full in ${d.fullInDays < 2 ? span(d.fullInDays * 86400) : `${Math.floor(d.fullInDays)} days`}`;
  return el('div.disk', { title: d.directory }, d.total > 0 && [bar(share, `${Math.round(share * 100)} % used`), ` ${bytes(d.total - d.used)} free`],
    full && el('span.bad', null, full));
}

/** The page's name, the name in it, and its parameters. */
function route() {
  const [path, search] = location.hash.replace(/^#\/?/, '').split('?');
  const [kind, name] = path.split('/').map(decodeURIComponent);
  const isOne = name !== undefined && (kind === 'topics' || kind === 'groups');
  return { kind: isOne ? kind.slice(0, -1) : kind || 'overview', section: kind, name, query: Object.fromEntries(new URLSearchParams(search)) };
}

function show() {
  if (location.hash === '#page') return;
  const { kind, section, name, query } = route();
  for (const a of document.querySelectorAll('nav a')) {
    if (a.hash.replace(/^#\/?/, '') === section) a.setAttribute('aria-current', 'page');
    else a.removeAttribute('aria-current');
  }
  stop();
  leave?.();
  leave = null;
  pause.hidden = !pages[kind];
  if (page.dataset.kind !== kind + name) {
    page.replaceChildren();
    page.dataset.kind = kind + name;
    scrollTo(0, 0);
  }
  const view = pages[kind];
  document.title = `${view?.title(name) ?? 'Records'} · ActorBroker`;
  if (kind === 'records') leave = showRecords(page, name, query, setStatus);
  else if (view) follow(kind, view, name, query);
  else page.replaceChildren(el('h1', null, 'There is no such page'), el('p', null, el('a', { href: '#/' }, 'Overview')));
}

function follow(kind, view, name, query) {
  if (document.hidden) return; // A browser has few connections to a server, and a hidden page needs none.
  const parameters = new URLSearchParams({ take: rowsPerPage, ...query });
  if (name !== undefined) parameters.set('name', name);
  stream = new EventSource(`/api/dashboard/live/${kind}?${parameters}`);
  stream.onmessage = event => {
    const { data, failure, missing } = JSON.parse(event.data);
    setStatus(failure ? `${data ? 'Old data' : 'No data'}: ${failure}` : isPaused ? 'paused' : 'live', !failure);
    if (data) {
      morph(page, el('main', { id: 'page', tabindex: -1, 'data-kind': kind + name }, view.render(data, name, query)));
      for (const input of page.querySelectorAll('[type=search]')) if (input !== document.activeElement) input.value = query.filter ?? '';
    }
    else if (missing) page.replaceChildren(el('h1', null, missing));
    else if (!page.hasChildNodes()) page.replaceChildren(el('p.quiet', null, 'The broker reads the state of the cluster…'));
    if (isPaused && (data || missing)) stop(); // Another page is read once.
  };
  stream.onerror = event => {
    setStatus('No connection to the broker. Trying again…', false);
    if (event.target.readyState === EventSource.CLOSED) retry = setTimeout(show, 3000); // The browser only tries again if there was no answer.
  };
}

function stop() {
  clearTimeout(retry);
  stream?.close();
  stream = null;
}

function setStatus(text, isGood) {
  if (status.textContent !== text) status.textContent = text;
  status.className = isGood ? 'good' : 'bad';
}

function setQuery(name, value) {
  const query = new URLSearchParams(location.hash.split('?')[1]);
  if (value) query.set(name, value);
  else query.delete(name);
  query.delete('skip');
  history.replaceState(null, '', `${location.hash.split('?')[0]}?${query}`);
  show();
}

document.addEventListener('click', event => {
  const button = event.target.closest('[data-change]');
  if (button) openChange(button.dataset.change, JSON.parse(button.dataset.with));
});
page.addEventListener('input', event => {
  const { query } = event.target.dataset;
  if (query) setQuery(query, event.target.type === 'checkbox' ? String(event.target.checked) : event.target.value);
});
pause.addEventListener('click', () => {
  isPaused = !isPaused;
  pause.setAttribute('aria-pressed', String(isPaused));
  if (!isPaused) return show();
  stop();
  setStatus('paused', true);
});
document.addEventListener('visibilitychange', () => route().kind !== 'records' && !isPaused && show());
addEventListener('hashchange', show);
show();
