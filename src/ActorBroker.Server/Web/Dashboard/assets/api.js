// Requests to the broker, and the command lines that most of them run.

/** Who is signed in, and whether this browser may make changes. app.js fills it before it shows a page. */
export const session = {};

export async function request(path, body, signal) {
  const options = !body ? { signal } : { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) };
  // The origin leaves out credentials in the page's address, which fetch would reject.
  const response = await fetch(`${location.origin}/api/dashboard/${path}`, options)
    .catch(() => { throw new Error('Cannot connect to the broker.'); });
  const result = await response.json().catch(() => undefined);
  if (!response.ok) throw new Error(result?.detail ?? `The broker responded with status ${response.status}.`);
  if (result === undefined) throw new Error('The broker sent an incomplete response.');
  return result;
}

/** A query string without the parameters that are not set. */
export const parameters = values =>
  new URLSearchParams(Object.entries(values).filter(([, value]) => value !== '' && value !== null && value !== undefined && value !== false));

/**
 * The arguments of a command: command('queues move', [from, to], { vhost, 'dry-run': true }). An array repeats its flag, and flags
 * without a value are left out. Clients choose names, so one that looks like a flag must never act as one.
 */
export function command(verb, operands = [], flags = {}) {
  const words = Object.entries(flags).flatMap(([name, values]) => [values].flat().flatMap(value => {
    if (value === true) return [`--${name}`];
    if (value === false || value === '' || value === null || value === undefined) return [];
    return String(value).startsWith('-') ? [`--${name}=${value}`] : [`--${name}`, String(value)];
  }));
  const names = operands.map(String);
  return [...verb.split(' '), ...names.some(name => name.startsWith('-')) ? [...words, '--', ...names] : [...names, ...words]];
}

/** Adds flags to the arguments of a command. */
export function withFlags(words, ...flags) {
  const end = words.includes('--') ? words.indexOf('--') : words.length;
  return words.toSpliced(end, 0, ...flags);
}

const queryPath = words => 'query?' + new URLSearchParams(words.map(word => ['arg', word]));
const withoutPrefixes = errors => errors.replace(/^(error|warning): /gm, '').trim();

/** Runs a command that changes nothing. Returns { command, data, warning } or { command, error }. */
export async function query(words) {
  try {
    const { exitCode, output, errors } = await request(queryPath(withFlags(words, '--json')));
    if (exitCode !== 0 && output === '') return { command: words, error: withoutPrefixes(errors) };
    return { command: words, data: JSON.parse(output), warning: withoutPrefixes(errors) };
  } catch (error) {
    return { command: words, error: error.message };
  }
}

/** Returns a command's output, or throws it as an error if the command failed. */
function printed({ exitCode, output, errors }) {
  const text = `${output}\n${withoutPrefixes(errors)}`.trim();
  if (exitCode !== 0) throw new Error(text);
  return text;
}

/** Runs a command that changes something. */
export const run = (words, input) => request('commands', { arguments: words, input }).then(printed);

/** Runs the dry run of a change, until the signal aborts it. */
export const preview = (words, signal) => request(queryPath(words), null, signal).then(printed);
