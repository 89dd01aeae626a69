// Sinks and streams applications.
import { command } from './api.js';
import { el } from './dom.js';
import { count, number, span } from './format.js';
import { anchor, answer, badge, change, code, filter, heading, link, localTable, note, table, topicLink } from './parts.js';

const state = name => name === 'running' ? name : badge(name, name === 'failing' || name === 'offline' ? 'bad' : 'warn');
const topicLinks = topics => topics.map((topic, i) => [i > 0 && ', ', topicLink(topic)]);
const everyMs = 5000;

export const pages = {
  sinks: {
    title: () => 'Sinks',
    queries: () => ({ sinks: command('sinks list') }),
    everyMs,
    render: ({ query }, _, { sinks }) => [
      heading(null, 'Sinks'), note('A sink exports records from a topic to an HTTP endpoint or to files. Create one with ', code('actorbroker sinks create'), '.'),
      el('div.tools', null, filter(query)),
      answer(sinks, rows => localTable(count(rows.length, 'sink'), [
        { title: 'Sink', key: s => s.sink, sort: 'sink', cell: s => anchor(link('sinks', s.sink), s.sink) },
        { title: 'Topic', sort: 'topic', cell: s => topicLink(s.topic) }, { title: 'Target', minor: true, cell: s => code(s.target) },
        { title: 'State', sort: 'state', cell: s => state(s.state) }, { title: 'Records behind', sort: 'lag', right: true, cell: s => number(s.lag) },
      ], rows, query, 'There are no sinks.')),
    ],
  },
  'sinks/*': {
    title: ({ name }) => name,
    queries: ({ name }) => ({ sink: command('sinks describe', [name]) }),
    everyMs,
    render: ({ name, query }, _, { sink }) => [
      heading('Sink', name, el('a.button', { href: link('groups', `sink:${name}`) }, 'Lag history'),
        sink?.data && [change('resetOffsets', { kind: 'sink', name, topics: [sink.data.topic] }, 'Reset offsets…'), change('deleteSink', { name }, 'Delete…')]),
      answer(sink, ({ topic, options, partitions }) => [
        localTable('Partitions', [
          { title: 'Partition', key: p => p.partition, cell: p => [topicLink(topic), `-${p.partition}`] },
          { title: 'Lag', right: true, cell: p => span(p.lagSeconds) }, { title: 'Records behind', right: true, cell: p => number(p.lag) },
          { title: 'Next offset', right: true, minor: true, cell: p => number(p.offset) }, { title: 'Problem', cell: p => p.problem ? el('span.bad', null, p.problem) : '–' },
        ], partitions, query),
        table('Options', [{ title: 'Option', cell: ([key]) => code(key) }, { title: 'Value', cell: ([, value]) => code(value) }], Object.entries(options)),
      ]),
    ],
  },
  streams: {
    title: () => 'Streams applications',
    queries: () => ({ applications: command('streams list') }),
    everyMs: 3 * everyMs,
    render: ({ query }, _, { applications }) => [
      heading(null, 'Streams applications'), el('div.tools', null, filter(query)),
      answer(applications, rows => localTable(count(rows.length, 'application'), [
        { title: 'Application', key: a => a.application, sort: 'application', cell: a => anchor(link('streams', a.application), a.application) },
        { title: 'State', sort: 'state', cell: a => state(a.state) }, { title: 'Steps', right: true, minor: true, cell: a => a.steps },
        { title: 'Instances', right: true, cell: a => a.instances }, { title: 'Records behind', sort: 'lag', right: true, cell: a => number(a.lag) },
      ], rows, query, 'No applications are using ActorBroker.Streams.')),
    ],
  },
  'streams/*': {
    title: ({ name }) => name,
    queries: ({ name }) => ({ steps: command('streams describe', [name]) }),
    everyMs,
    render: ({ name }, _, { steps }) => [
      heading('Streams application', name, steps?.data && change('resetSteps', { name, steps: steps.data.map(s => s.step) }, 'Reset…')),
      answer(steps, rows => table('Steps', [
        { title: 'Step', key: s => s.step, cell: s => [anchor(link('groups', s.group), s.step), el('br'), el('span.quiet', null, s.operator)] },
        { title: 'State', cell: s => state(s.state) }, { title: 'Instances', right: true, minor: true, cell: s => s.instances },
        { title: 'Records behind', right: true, cell: s => number(s.lag) },
        { title: 'Inputs', cell: s => topicLinks(s.inputs) }, { title: 'Output', cell: s => topicLink(s.output) },
      ], rows)),
    ],
  },
};

export const changes = {
  deleteSink: ({ name }) => ({
    title: `Delete sink ${name}`, run: 'Delete sink', leaves: '#/sinks',
    loses: 'The sink and its position will be deleted, and any pending records will not be sent. Its files and topic are kept.',
    commands: () => [command('sinks delete', [name])],
  }),
  resetSteps: ({ name, steps }) => ({
    title: `Reset ${name}`, run: 'Reset', confirm: name,
    loses: 'The state of these steps will be deleted. On its next start, the application will rebuild it from the inputs and append the results again.',
    fields: { step: { label: 'Steps', options: [['', 'all'], ...steps.map(step => [step, `${step} and downstream steps`])] } },
    commands: v => [command('streams reset', [name], { step: v.step, execute: true })],
    preview: v => command('streams reset', [name], { step: v.step }),
  }),
};
