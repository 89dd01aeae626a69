// The effective configs of a topic or a broker, and where each value comes from.
import { command } from './api.js';
import { el } from './dom.js';
import { bytes, span } from './format.js';
import { answer, badge, change, code, filter, localTable, toggle } from './parts.js';

const sources = {
  DYNAMIC_TOPIC_CONFIG: 'this topic', DYNAMIC_BROKER_CONFIG: 'set for one broker', DYNAMIC_DEFAULT_BROKER_CONFIG: 'set for all brokers',
  STATIC_BROKER_CONFIG: "broker's configuration", DEFAULT_CONFIG: 'default',
};

/** A large duration or size in units that people read. */
function inUnits({ config, value }) {
  const format = config.endsWith('.ms') ? ms => span(ms / 1000) : config.endsWith('.bytes') && bytes;
  return format && value >= 2048 && el('span.quiet', null, ` ${value >= 2 ** 62 ? 'no limit' : format(Number(value))}`);
}

export const describeConfigs = (type, name) => command('configs describe', [type, name], { all: true });

export const configTable = (result, query) => [
  el('div.tools', null, filter(query, 'Filter configs'), toggle(query, 'changed', 'Hide defaults')),
  answer(result, configs => localTable('Effective configs', [
    { title: 'Config', key: row => row.config, cell: row => el('code', { title: row.documentation }, row.config) },
    { title: 'Value', cell: row => row.value === null ? el('i.quiet', null, row.source === 'DEFAULT_CONFIG' ? 'not set' : 'hidden') : [code(row.value), inUnits(row)] },
    { title: 'Source', minor: true, cell: row => row.source === 'DEFAULT_CONFIG' ? el('span.quiet', null, 'default') : badge(sources[row.source] ?? row.source, 'warn') },
    { right: true, cell: row => !row.isReadOnly && change('setConfig', row, 'Edit…') },
  ], configs.filter(row => query.changed !== 'true' || row.source !== 'DEFAULT_CONFIG')
    .sort((a, b) => (a.source === 'DEFAULT_CONFIG') - (b.source === 'DEFAULT_CONFIG') || a.config.localeCompare(b.config)), query, 'All configs are set to their defaults.')),
];

export const loggerTable = (result, query) => [
  el('div.tools', null, filter(query, 'Filter loggers')),
  answer(result, loggers => localTable('Log levels (reset when the broker restarts)', [
    { title: 'Logger', key: row => row.config, cell: row => code(row.config) },
    { title: 'Level', cell: row => code(row.value) },
    { right: true, cell: row => change('setConfig', row, 'Edit…') },
  ], loggers, query, 'No matching loggers.')),
];

/** Lowering one of these deletes records. */
const retention = /retention|cleanup\.policy/;

export const setConfig = ({ type, name, config, value, documentation }) => ({
  title: `Edit ${config}`, run: 'Save', note: documentation,
  loses: retention.test(config) && 'Records beyond the new limit will be deleted, whether or not they have been consumed.',
  fields: {
    ...type === 'broker' && { scope: { label: 'Apply to', options: [['all', 'all brokers'], ['one', `only broker ${name}`]] } },
    action: { label: 'Action', options: [['set', 'Set a value'], ['reset', 'Remove the override']] },
    value: { label: 'Value', value: value ?? '', when: v => v.action === 'set' },
  },
  commands: v => [command('configs alter', v.scope === 'all' ? [type] : [type, name],
    v.action === 'reset' ? { delete: config } : { add: `${config}=${v.value.includes(',') ? `[${v.value}]` : v.value}` })],
});
