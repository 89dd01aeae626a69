// The schema registry: subjects, their versions, and the differences between versions. Changes are left to the command line.
import { command } from './api.js';
import { el } from './dom.js';
import { count, indent, unknown } from './format.js';
import { anchor, answer, badge, code, figures, filter, heading, link, note, pager, rowsPerPage, table } from './parts.js';

const typeNames = { AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'JSON Schema' };
const typeOf = ({ type }) => typeNames[type] ?? type ?? '–';
const isOff = result => result?.error?.startsWith('No reachable broker has a schema registry');

const registryIsOff = () => el('section', null,
  el('h2', null, 'The schema registry is off'),
  el('p', null, 'With a registry, applications can use Confluent\'s Avro, Protobuf and JSON Schema serializers, and this dashboard shows their records as JSON.'),
  el('p', null, 'To turn it on, start a broker with ', code('actorbroker serve --schema-registry 8081'), ', or add ', code('REGISTRY://HOST:8081'), ' to its listeners.'));

function subjectTable({ matches, subjects }, query) {
  const empty = query.filter ? `No results for '${query.filter}'.`
    : ['There are no subjects yet. Serializers register their schemas automatically, or you can run ', code('actorbroker schemas register SUBJECT FILE'), '.'];
  return [
    table(count(matches, 'subject'), [
      { title: 'Subject', key: s => s.subject, cell: s => anchor(link('schemas', s.subject), s.subject) },
      { title: 'Type', cell: typeOf },
      { title: 'Latest version', right: true, cell: s => s.version ?? '–' },
      { title: 'Schema ID', right: true, minor: true, cell: s => s.id ?? '–' },
    ], subjects, null, empty),
    pager({ matches, rows: subjects }, query),
  ];
}

function versionTable({ subject, compatibility, mode, versions }) {
  const previous = v => versions[versions.indexOf(v) - 1]?.version;
  const reference = r => el('div', null, code(r.name), ' in ', anchor(link('schemas', r.subject, { version: r.version }), `${r.subject}, version ${r.version}`));
  return [
    figures([['Compatibility', compatibility ?? unknown()], ['Mode', mode ?? unknown()]]),
    table(count(versions.length, 'version'), [
      { title: 'Version', key: v => String(v.version), cell: v => [anchor(link('schemas', subject, { version: v.version }), `Version ${v.version}`), v.isDeleted && badge('deleted')] },
      { title: 'Type', minor: true, cell: typeOf },
      { title: 'Schema ID', cell: v => v.id },
      { title: 'References', cell: v => v.references.length ? v.references.map(reference) : '–' },
      { title: 'Changes', cell: v => previous(v) ? anchor(link('schemas', subject, { from: previous(v), to: v.version }), `Compare with version ${previous(v)}`) : '–' },
    ], versions.toReversed()),
  ];
}

function compareForm({ subject, versions }, query) {
  const select = (name, label, selected) => el('label', null, label, ' ',
    el('select', { name, 'data-key': `${name}${selected}` }, versions.map(({ version }) => el('option', { selected: version === Number(selected) }, String(version)))));
  return versions.length > 1 && el('form.compare', { 'data-page': link('schemas', subject) },
    select('from', 'From version', query.from ?? versions.at(-2).version), select('to', 'To version', query.to ?? versions.at(-1).version), el('button', null, 'Compare'));
}

const textSection = (title, content) => el('section.field', null, el('h2', null, title), el('pre', { tabindex: 0, role: 'group', 'aria-label': title }, content));
const schemaSection = ({ version, type, schema }) => textSection(`Version ${version}`, type === 'PROTOBUF' ? schema : indent(schema));

function diffSection({ from, to, lines }) {
  const line = ({ change, text }) => el({ '+': 'ins', '-': 'del' }[change] ?? 'span', null, `${change} ${text}\n`);
  return lines.every(({ change }) => change === ' ') ? note(`Versions ${from} and ${to} are identical.`)
    : textSection(`Changes from version ${from} to version ${to}`, lines.map(line));
}

export const pages = {
  schemas: {
    title: () => 'Schemas',
    queries: ({ query }) => ({ subjects: command('schemas list', [], { details: true, filter: query.filter, skip: query.skip, limit: rowsPerPage }) }),
    render: ({ query }, _, { subjects }) => isOff(subjects) ? [heading(null, 'Schemas'), registryIsOff()]
      : [heading(null, 'Schemas', filter(query)), answer(subjects, list => subjectTable(list, query))],
  },
  'schemas/*': {
    title: ({ name }) => name,
    queries: ({ name, query: { version, from, to } }) => ({
      subject: command('schemas describe', [name], { deleted: true }),
      schema: !from && command('schemas get', version ? [name, version] : [name]),
      diff: from && command('schemas diff', [name], { from, to }),
    }),
    render: ({ name, query }, _, { subject, schema, diff }) => [
      heading('Subject', name, subject?.data && compareForm(subject.data, query)),
      isOff(subject) ? registryIsOff() : answer(subject, versionTable),
      subject?.data && (query.from ? answer(diff, diffSection) : answer(schema, schemaSection)),
    ],
  },
};
