// The overview and the alarms.
import { command, session } from './api.js';
import { el } from './dom.js';
import { ago, count, number, short, time } from './format.js';
import { brokerTable } from './page-cluster.js';
import { consumerColumns } from './page-consumers.js';
import { topicColumns } from './page-topics.js';
import { anchor, badge, change, code, figures, heading, history, link, note, notice, sentence, sparkline, table } from './parts.js';

/** Only a page of the dashboard can be the target. */
const problem = (text, page) => [sentence(text), ' ', page.startsWith('#/') && el('a.next', { href: page }, 'Details')];

function problems(cluster) {
  const caveats = cluster.caveats.map(text => el('p.quiet', null, text, ' ', text.includes('consumer') && anchor(link('groups', null, { sort: 'records', order: 'desc' }), 'Show')));
  if (session.isRestricted) caveats.push(note('Only resources that you have permission to view are shown.'));
  if (cluster.problems.length === 0)
    return !cluster.isLoaded ? notice('plain', el('h1', null, 'Checking…'))
      : notice(cluster.caveats.length ? 'warn' : 'good', el('h1', null, cluster.caveats.length ? 'No problems found, but some statistics are unavailable' : 'No problems'),
        caveats.length ? caveats : note('All brokers are running, all partitions are fully replicated, and no consumer or queue is far behind.'));
  const hidden = cluster.problemCount - cluster.problems.length;
  return notice('bad', el('h1', null, count(cluster.problemCount, 'problem')),
    el('ul', null, cluster.problems.map((text, i) => el('li', null, problem(text, cluster.problemPages[i])))),
    hidden > 0 && note(`${number(hidden)} more. To list all of them, run `, code('actorbroker cluster problems')), caveats);
}

export const pages = {
  '': {
    title: () => 'Overview',
    live: 'overview',
    render: (_, cluster) => [
      problems(cluster),
      figures([
        ['Records/s', [short(cluster.perSecond), sparkline(cluster.rates, 140, 28)]], ['Brokers', cluster.brokers.length], ['Topics', number(cluster.topicCount)],
        ['Partitions', number(cluster.partitionCount)], ['Groups', number(cluster.groupCount)], ['Queues', number(cluster.queueCount)],
      ]),
      !session.isRestricted && history({}),
      table('Consumers (slowest first)', consumerColumns, cluster.groups, null, cluster.isLoaded ? 'There are no consumers yet.' : 'Loading…'),
      el('p.more', null, cluster.consumerCount > cluster.groups.length && anchor(link('groups'), `All ${number(cluster.consumerCount)} consumers`)),
      table('Topics (problems first)', topicColumns, cluster.topics, null, 'There are no topics yet.'),
      el('p.more', null, cluster.topicCount > cluster.topics.length && anchor(link('topics'), `All ${number(cluster.topicCount)} topics`), ' ',
        change('createTopic', {}, 'New topic…')),
      brokerTable(cluster.brokers),
    ],
  },
  alarms: {
    title: () => 'Alerts',
    live: 'alarms',
    render: (_, { webhooks, alarms, isSender, deliveredMs, failure }) => [
      heading(null, 'Alerts', change('setLagRules', {}, 'Change lag rules…')),
      failure && notice('bad', el('p', null, `The last notification did not reach every webhook: ${failure}`)),
      note('A problem triggers an alert when it is seen in two consecutive checks, even if no dashboard is open. ',
        webhooks.length
          ? ['Notifications for firing and resolved alerts are posted to ', webhooks.map((origin, i) => [i > 0 && ', ', code(origin)]), isSender ? ' by this broker.' : ' by the running broker with the lowest ID.',
            deliveredMs && ` This broker last delivered a notification ${ago(deliveredMs)}.`]
          : ['To be notified, set ', code('alarms.webhook.url'), ' in the broker configuration.']),
      table('Active alerts', [
        { title: 'Since (UTC)', key: alarm => alarm.problem.id, cell: alarm => code(time(alarm.startedMs, 16)) },
        { title: 'State', minor: true, cell: alarm => alarm.state === 'Firing' ? badge('firing', 'bad') : badge('resolving') },
        { title: 'Problem', cell: alarm => problem(alarm.problem.text, alarm.problem.page) },
      ], alarms, null, 'No active alerts.'),
    ],
  },
};

export const changes = {
  setLagRules: () => ({
    title: 'Change the lag rules', run: 'Save',
    fields: {
      rule: { label: 'Rule', options: [['threshold', 'Lag threshold'], ['excluded', 'Excluded consumers']] },
      minutes: { label: 'Minutes', type: 'number', min: 0.1, step: 'any', value: '5', required: true, when: v => v.rule === 'threshold' },
      names: { label: 'Consumers (replaces the current list; * matches any suffix)', placeholder: 'nightly-report, test-*, queue:parked', when: v => v.rule === 'excluded' },
    },
    commands: v => [command('configs alter', ['broker'], v.rule === 'threshold' ? { add: `alarms.lag.threshold.ms=${Math.round(v.minutes * 60000)}` }
      : v.names.trim() ? { add: `alarms.lag.excluded.consumers=[${v.names}]` } : { delete: 'alarms.lag.excluded.consumers' })],
  }),
};
