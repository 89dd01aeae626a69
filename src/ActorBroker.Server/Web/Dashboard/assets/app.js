// Shows the page that the address names, such as #/topics/orders?sort=size, and keeps it up to date.
//
// A page is { title: route => text, render: (route, data, results) => content }, and gets its data from one or both of these:
//   live: the name of a stream of states from the broker; liveWith: its fixed parameters
//   queries: route => { name: the arguments of a command }; everyMs: how often they run again
// A page that manages itself has open: (element, route, setStatus) => a function that closes it.
import { query, request, session } from './api.js';
import './chart.js';
import { openDialog } from './dialog.js';
import { el, morph } from './dom.js';
import { anchor, note, notice, rowsPerPage } from './parts.js';
import * as backups from './page-backups.js';
import * as clients from './page-clients.js';
import * as cluster from './page-cluster.js';
import * as consumers from './page-consumers.js';
import * as deadLetters from './page-dead-letters.js';
import * as mirrors from './page-mirrors.js';
import * as overview from './page-overview.js';
import * as queues from './page-queues.js';
import * as record from './page-record.js';
import * as records from './page-records.js';
import * as schemas from './page-schemas.js';
import * as security from './page-security.js';
import * as services from './page-services.js';
import * as topics from './page-topics.js';

const modules = [
  overview, topics, records, record, schemas, queues, consumers, deadLetters, services, clients, cluster, mirrors, backups, security,
];
/** The keys are the first part of the address, with '/*' if a name follows. */
const pages = new Map(modules.flatMap(module => Object.entries(module.pages)));
const changes = new Map(modules.flatMap(module => Object.entries(module.changes ?? {})));
const missingPage = { title: () => 'Not found', render: () => [el('h1', null, 'Page not found'), el('p', null, anchor('#/', 'Overview'))] };

const main = document.getElementById('page');
const status = document.getElementById('status');
const pause = document.getElementById('pause');
let isPaused = false;
/** The open page: { path, view, results, stop, reload }. */
let current = null;

function route() {
  const [path, search] = location.hash.replace(/^#\/?/, '').split('?');
  const query = Object.fromEntries(new URLSearchParams(search));
  try {
    const [section, ...names] = path.split('/').map(decodeURIComponent);
    return { path, section, name: names[0], names, query, view: pages.get(section + (names.length ? '/*' : '')) ?? missingPage };
  } catch {
    return { path, section: null, names: [], query, view: missingPage }; // The address has a malformed escape.
  }
}

function show() {
  const at = route();
  const { view } = at;
  const isSamePage = current?.path === at.path;
  current?.stop();
  for (const link of document.querySelectorAll('nav a')) {
    const isCurrent = link.hash === `#/${view.section ?? at.section}`;
    link.ariaCurrent = isCurrent ? 'page' : null;
    if (isCurrent && !isSamePage) link.parentElement.scrollLeft = link.offsetLeft - innerWidth / 3;
  }
  if (!isSamePage) {
    main.replaceChildren();
    if (current && !document.querySelector('dialog[open]')) main.focus({ preventScroll: true });
    scrollTo(0, 0);
  }
  document.title = `${view.title(at)} · ActorBroker`;
  pause.hidden = !view.live && !view.everyMs;
  setStatus('', true);
  current = { path: at.path, view, results: isSamePage ? current.results : {} };
  Object.assign(current, view.open ? { stop: view.open(main, at, setStatus), reload() {} } : follow(at, current.results));
}

/** Renders a page whenever its stream or one of its queries returns new data. */
function follow(at, results) {
  const { view } = at;
  let state = {};
  let stream = null;
  let retry = 0;
  let timer = 0;
  let isStopped = false;

  function render() {
    if (view.live && !state.data && !state.missing && !state.failure && main.hasChildNodes()) return; // A filter keeps its focus meanwhile.
    const content = !view.live || state.data ? view.render(at, state.data, results)
      : state.missing ? [el('h1', null, 'Not found'), el('p', null, state.missing)]
      : state.failure ? [el('h1', null, view.title(at)), notice('warn', el('p', null, state.failure))]
      : note('Loading cluster state…');
    morph(main, el('main', { id: 'page', tabindex: -1 }, content));
    for (const input of main.querySelectorAll('[data-query]')) {
      const value = at.query[input.dataset.query] ?? '';
      if (input.type === 'checkbox') input.checked = value === 'true';
      else if (input !== document.activeElement) input.value = value;
    }
  }

  function connect() {
    const parameters = new URLSearchParams({ take: rowsPerPage, ...at.query, ...view.liveWith, ...at.name !== undefined && { name: at.name } });
    stream = new EventSource(`/api/dashboard/live/${view.live}?${parameters}`);
    stream.onmessage = event => {
      const hadData = !!state.data;
      state = JSON.parse(event.data);
      const { data, failure, missing } = state;
      setStatus(failure ? `${data ? 'Stale data' : 'No data'}: ${failure}` : isPaused ? 'paused' : 'live', !failure);
      if (data && !hadData && view.queries) load(false);
      render();
      if (isPaused && (data || missing)) stream.close(); // While paused, a newly opened page loads only once.
    };
    stream.onerror = () => {
      setStatus('No connection to the broker. Retrying…', false);
      if (stream.readyState === EventSource.CLOSED) retry = setTimeout(connect, 3000); // The browser retries only if there was no response.
    };
  }

  /** @param isForced False to keep the results of commands that have not changed, as when only a filter has. */
  async function load(isForced) {
    clearTimeout(timer);
    const wanted = Object.entries(view.queries(at, state.data)).filter(([, words]) => words);
    await Promise.all(wanted.map(async ([name, words]) => {
      const isSame = JSON.stringify(results[name]?.command) === JSON.stringify(words);
      if (isSame && !isForced) return;
      if (!isSame) delete results[name];
      const result = await query(words);
      if (isStopped) return;
      results[name] = result;
      render();
    }));
    clearTimeout(timer);
    if (view.everyMs && !isStopped && !isPaused && !document.hidden) timer = setTimeout(load, view.everyMs, true);
  }

  // A browser has only a few connections to a server, and a hidden page needs none.
  if (view.live && !document.hidden) connect();
  if (!view.live && view.queries) load(false);
  render();
  return {
    reload: () => view.queries && (!view.live || state.data) && load(true),
    stop() {
      isStopped = true;
      clearTimeout(retry);
      clearTimeout(timer);
      stream?.close();
    },
  };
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
  history.replaceState(null, '', `${location.hash.split('?')[0] || '#/'}?${query}`);
  show();
}

document.addEventListener('click', event => {
  if (event.target.closest('.skip')) {
    event.preventDefault(); // The address must keep naming the page.
    main.focus();
  }
  if (event.target.closest('[data-reload]')) current.reload();
  const button = event.target.closest('[data-change]');
  const change = button && changes.get(button.dataset.change)(JSON.parse(button.dataset.with));
  if (change) openDialog(change, () => current.reload());
});
main.addEventListener('input', ({ target }) => {
  if (target.dataset.query) setQuery(target.dataset.query, target.type === 'checkbox' ? target.checked && 'true' : target.value);
});
// A form with data-page opens that page with its fields as parameters.
main.addEventListener('submit', event => {
  const { page } = event.target.dataset;
  if (!page) return;
  event.preventDefault();
  location.hash = `${page}?${new URLSearchParams(new FormData(event.target))}`;
});
pause.addEventListener('click', () => {
  isPaused = !isPaused;
  pause.setAttribute('aria-pressed', String(isPaused));
  if (!isPaused) return show();
  current.stop();
  setStatus('paused', true);
});

async function start() {
  try {
    Object.assign(session, await request('session'));
  } catch (error) {
    setStatus(`${error.message} Retrying…`, false);
    setTimeout(start, 3000);
    return;
  }
  document.getElementById('session').append(el('span', null, session.user && `${session.user} on `, `broker ${session.broker}`),
    session.whyReadOnly ? el('span.badge.warn', { title: session.whyReadOnly }, 'read-only') : '');
  document.addEventListener('visibilitychange', () => !current.view.open && !isPaused && show());
  addEventListener('hashchange', show);
  show();
}

start();
