// What a tab hears from its node: by a worker that all tabs share, or by a stream of its own, which it closes
// while it is hidden.
import { LiveHub, isAfter } from './live-hub.js';

/** Milliseconds without a word of the worker, which speaks each second, until it is taken for dead. */
const patience = 15000;

const watches = new Map();
let port;
let timer;
let tell;
let next = 0;

function hear({ isUp, isSignedOut, members, key, name, data, id }) {
  clearTimeout(timer);
  if (port instanceof MessagePort) timer = setTimeout(connect, patience);
  if (isUp !== undefined) tell.reach(isUp);
  if (isSignedOut) tell.signedOut();
  if (members) tell.members(members);
  const watch = watches.get(key);
  if (!watch) return;
  if (isAfter(id, watch.last)) watch.last = id;
  watch.handlers[name]?.(data, id);
}

/** Hears of the node by the shared worker, also after one that died. */
function connect() {
  clearTimeout(timer);
  port?.postMessage({ leave: true });
  port?.close();
  const worker = new SharedWorker('live-worker.js', { type: 'module', name: 'arbutus' });
  worker.onerror = listenAlone;
  port = worker.port;
  port.onmessage = ({ data }) => hear(data);
  timer = setTimeout(connect, patience);
  for (const key of watches.keys()) begin(key);
}

/** Hears of the node by a stream of this tab. */
function listenAlone() {
  clearTimeout(timer);
  const hub = new LiveHub();
  hub.isPaused = document.hidden;
  port = {
    postMessage: ({ key, watch }) => (watch ? hub.watch(own, key, watch) : hub.forget(own, key)),
  };
  const own = { postMessage: hear };
  hub.join(own);
  document.addEventListener('visibilitychange', () => {
    hub.isPaused = document.hidden;
    hub.open();
  });
  for (const key of watches.keys()) begin(key);
}

function begin(key) {
  const { job, last, handlers } = watches.get(key);
  port?.postMessage({ key, watch: { job, last, names: Object.keys(handlers) } });
}

/**
 * Begins to listen.
 * @param {{ reach: (isUp: boolean) => void, members: (list: object) => void, signedOut: () => void }} listener
 */
export function listen(listener) {
  tell = listener;
  if (!('SharedWorker' in window)) return listenAlone();
  connect();
  addEventListener('pagehide', () => port.postMessage({ leave: true }));
  // The browser kept the page while another was shown.
  addEventListener('pageshow', ({ persisted }) => persisted && port instanceof MessagePort && connect());
}

/**
 * Tells what happens to a job after an event.
 * @param {string} job
 * @param {string | undefined} last the id of that event
 * @param {Record<string, (data: object, id: string) => void>} handlers by the names of events
 * @returns {() => void} ends it
 */
export function watchJob(job, last, handlers) {
  const key = (next += 1);
  watches.set(key, { job, last, handlers });
  begin(key);
  return () => {
    watches.delete(key);
    port?.postMessage({ key });
  };
}
