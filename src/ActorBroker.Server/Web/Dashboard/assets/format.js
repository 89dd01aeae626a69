// Formats figures. A figure that is unknown is shown as a question mark, never as zero.
import { el } from './dom.js';

const whole = new Intl.NumberFormat('en');
export const isKnown = value => value !== null && value !== undefined;
export const unknown = () => el('span.quiet', { title: 'Unknown', role: 'img', 'aria-label': 'unknown' }, '?');
const orUnknown = format => value => isKnown(value) ? format(value) : unknown();

export const number = orUnknown(n => whole.format(n));
export const count = (n, noun) => `${whole.format(n)} ${noun}${n === 1 ? '' : 's'}`;

export const short = orUnknown(n => {
  if (n < 10 && n % 1) return n < 0.1 ? '< 0.1' : n.toFixed(1);
  for (const [from, size, unit] of [[1e9, 1e9, 'G'], [1e6, 1e6, 'M'], [1e4, 1e3, 'k']]) if (n >= from) return (n / size).toFixed(1) + unit;
  return whole.format(Math.round(n));
});

export const bytes = orUnknown(n => {
  let unit = 0;
  for (; n >= 1023.5 && unit < 5; unit++) n /= 1024;
  return `${unit === 0 || n >= 100 ? Math.round(n) : n.toFixed(1)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'][unit]}`;
});

/** A duration in its largest unit. */
export const span = orUnknown(seconds => {
  if (seconds < 1) return seconds === 0 ? '0' : '< 1 s';
  for (const [size, unit] of [[86400, 'd'], [3600, 'h'], [60, 'min']]) if (seconds >= 2 * size) return `${Math.floor(seconds / size)} ${unit}`;
  return `${Math.round(seconds)} s`;
});

export const ago = ms => !isKnown(ms) ? '–' : Date.now() - ms < 2000 ? 'now' : `${span((Date.now() - ms) / 1000)} ago`;

/** A time in UTC, from milliseconds or ISO 8601. A producer can send any number as a timestamp. */
export function time(value, digits = 23) {
  const date = new Date(value);
  return value < 0 || isNaN(date) ? '–' : date.toISOString().replace('T', ' ').slice(0, digits);
}

const inexact = 'Approximate: a partition has no committed offset or could not be read';

/** The lag in records: a number, a range, or a lower bound. */
export function lagRecords({ atLeast, atMost }) {
  if (atLeast === atMost) return number(atLeast);
  if (isKnown(atMost)) return el('span', { title: inexact }, `${number(atLeast)} to ${number(atMost)}`);
  return atLeast > 0 ? el('span', { title: inexact }, `≥ ${number(atLeast)}`) : unknown();
}

/** The age of the oldest waiting record. */
export function lagAge({ atLeastSeconds, isAgeExact }) {
  if (!isAgeExact && atLeastSeconds < 1) return unknown();
  return el(atLeastSeconds >= 60 ? 'span.bad' : 'span', { title: !isAgeExact && inexact }, isAgeExact ? '' : '≥ ', span(atLeastSeconds));
}

/** Adds line breaks to valid JSON. It does not parse the text, because JavaScript would round large numbers. */
export function indent(json) {
  let depth = 0;
  const line = () => '\n' + '  '.repeat(depth);
  return json.replace(/"(?:\\.|[^"\\])*"|[{[]\s*[}\]]|[{}[\],:]|\s+/g, token => {
    switch (token) {
      case '{': case '[': depth++; return token + line();
      case '}': case ']': depth--; return line() + token;
      case ',': return token + line();
      case ':': return ': ';
      default: return token[0] === '"' ? token : token.replace(/\s+/g, '');
    }
  });
}
