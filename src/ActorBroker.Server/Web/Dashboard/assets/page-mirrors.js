// Mirrors of other clusters. Creating one needs credentials and files, so that is left to the command line.
import { command } from './api.js';
import { el } from './dom.js';
import { count, number, span } from './format.js';
import {
  anchor, answer, badge, change, code, figures, filter, heading, link, localTable, note, notice, sentence, table, topicLink,
} from './parts.js';

const everyMs = 5000;
const state = name => name === 'running' || name === 'promoted' ? name : badge(name, 'warn');
const sentences = (kind, texts) => texts.length > 0 && notice(kind, texts.map(text => el('p', null, sentence(text))));
const isReadOnly = partition => partition.phase !== 'promoted';

/** A promoted mirror no longer follows its source, so its figures are absent rather than unknown. */
const lag = mirror => mirror.state === 'promoted' ? '–' : number(mirror.lag);
const syncAge = mirror => mirror.state === 'promoted' ? '–' : span(mirror.syncedSecondsAgo);

function tools(name, { summary, partitions }) {
  const isPromoted = summary.state === 'promoted';
  const topics = [...new Set(partitions.filter(isReadOnly).map(partition => partition.topic))];
  const canResume = summary.state !== 'running' || partitions.some(p => p.needsOperator || p.phase === 'draining');
  return [
    !isPromoted && summary.state !== 'paused' && change('pauseMirror', { name }, 'Pause…'),
    !isPromoted && canResume && change('resumeMirror', { name }, 'Resume…'),
    partitions.length > 0 && change('verifyMirror', { name }, 'Verify…'),
    !isPromoted && change('promoteMirror', { name, topics }, 'Promote…'),
    topics.length === 0 && change('deleteMirror', { name }, 'Delete…'),
  ];
}

export const pages = {
  mirrors: {
    title: () => 'Mirrors',
    queries: () => ({ mirrors: command('mirror status') }),
    everyMs,
    render: ({ query }, _, { mirrors }) => [
      heading(null, 'Mirrors'),
      note('A mirror copies topics and group offsets from another cluster. Create one with ', code('actorbroker mirror create'), '.'),
      el('div.tools', null, filter(query)),
      answer(mirrors, rows => localTable(count(rows.length, 'mirror'), [
        { title: 'Mirror', key: m => m.mirror, sort: 'mirror', cell: m => anchor(link('mirrors', m.mirror), m.mirror) },
        { title: 'Source', minor: true, cell: m => code(m.source) },
        { title: 'State', sort: 'state', cell: m => state(m.state) },
        { title: 'Topics', right: true, minor: true, cell: m => number(m.topics) },
        { title: 'Offsets behind', sort: 'lag', right: true, cell: lag },
        { title: 'Problems', sort: 'problems', right: true, cell: m => m.problems ? badge(number(m.problems), 'bad') : '–' },
      ], rows, query, 'There are no mirrors.')),
    ],
  },
  'mirrors/*': {
    title: ({ name }) => name,
    queries: ({ name }) => ({ mirror: command('mirror status', [name]) }),
    everyMs,
    render: ({ name, query }, _, { mirror }) => [
      heading('Mirror', name, mirror?.data && tools(name, mirror.data)),
      answer(mirror, ({ summary, options, partitions, problems, warnings, promotionBlocker }) => [
        sentences('bad', problems),
        sentences('warn', [...promotionBlocker ? [`The promotion is waiting: ${promotionBlocker}`] : [], ...warnings]),
        figures([
          ['State', state(summary.state)], ['Offsets behind', lag(summary)], ['Time since last sync', syncAge(summary)],
          ['Problems', number(summary.problems)],
        ]),
        localTable('Partitions', [
          { title: 'Partition', key: p => `${p.topic}-${p.partition}`, sort: 'topic', cell: p => [topicLink(p.topic), `-${p.partition}`] },
          { title: 'Phase', sort: 'phase', cell: p => p.phase },
          { title: 'End offset', right: true, minor: true, cell: p => number(p.endOffset) },
          { title: 'Offsets behind', sort: 'lag', right: true, cell: p => isReadOnly(p) ? number(p.lag) : '–' },
          { title: 'Problem', cell: p => p.problem ? el('span.bad', null, sentence(p.problem)) : '–' },
        ], partitions.toSorted((a, b) => !a.problem - !b.problem), query, 'The mirror has no topics yet.'),
        table('Options', [
          { title: 'Option', cell: ([key]) => code(key) },
          { title: 'Value', cell: ([, value]) => value === null ? el('span.quiet', null, 'hidden') : code(value) },
        ], Object.entries(options)),
      ]),
    ],
  },
};

export const changes = {
  pauseMirror: ({ name }) => ({
    title: `Pause mirror ${name}`, run: 'Pause mirror',
    note: 'Copying will stop, and the topics will remain read-only. Records that expire on the source in the meantime will be missed.',
    commands: () => [command('mirror pause', [name])],
  }),
  resumeMirror: ({ name }) => ({
    title: `Resume mirror ${name}`, run: 'Resume mirror',
    note: 'Copying will continue. This also acknowledges gaps, retries stopped partitions, and cancels a promotion that is still waiting.',
    commands: () => [command('mirror resume', [name])],
  }),
  verifyMirror: ({ name }) => ({
    title: `Verify mirror ${name}`, run: 'Verify mirror',
    note: 'The brokers will read all mirrored data on both clusters. If that takes more than 30 minutes, run the command in a terminal.',
    commands: () => [command('mirror verify', [name])],
  }),
  promoteMirror: ({ name, topics }) => ({
    title: `Promote mirror ${name}`, run: 'Promote', confirm: name,
    loses: 'The topics will become writable and stop following the source. Stop the applications on the source first. '
      + 'A forced promotion loses the records and group offsets that have not been copied yet.',
    fields: {
      topic: { label: 'Topics', options: [['', 'all'], ...topics.map(topic => [topic])] },
      mode: { label: 'When', options: [['', 'once the source is idle and everything is copied'], ['force', 'now, by force']] },
    },
    commands: v => [command('mirror promote', [name], { topic: v.topic, force: v.mode === 'force' })],
  }),
  deleteMirror: ({ name }) => ({
    title: `Delete mirror ${name}`, run: 'Delete mirror', leaves: '#/mirrors',
    loses: 'The mirror and its credentials for the source will be deleted. Promoted topics are kept.',
    commands: () => [command('mirror delete', [name])],
  }),
};
