// What the page asks of its node. Errors are sentences: RFC 9457 problems carry one in `detail`.
import { listen, watchJob } from './live.js';
import { refreshSession, token } from './session.js';
import { demandSignIn } from './sign-in.js';
import { inFields } from './option-words.js';

export class Failure extends Error {
  /** @param {boolean} isOpen whether the node may have done what it was asked for */
  constructor(status, detail, isOpen = false) {
    super(inFields(detail));
    this.status = status;
    this.isOpen = isOpen;
  }
}

const listeners = new Set();
let isUp = true;
/** Calls back when the node stops or begins to answer; the result ends that. */
export function onReach(callback) {
  listeners.add(callback);
  callback(isUp);
  return () => listeners.delete(callback);
}
export function reach(value) {
  if (value === isUp) return;
  isUp = value;
  for (const callback of listeners) callback(isUp);
}

/**
 * Asks the node for an answer as it comes, refusals too; the token is asked for where one is missing.
 * @param {string} path below the page's own, which may be that of a portal
 * @param {RequestInit} [options]
 * @returns {Promise<Response>}
 */
export async function reply(path, options = {}, isAgain = false) {
  const headers = { ...(options.headers ?? {}) };
  if (options.method && token()) headers.Authorization = `Bearer ${token()}`;
  let answer;
  try {
    answer = await fetch(`.${path}`, { ...options, headers, signal: options.signal ?? AbortSignal.timeout(40000) });
  } catch (error) {
    if (error.name === 'AbortError') throw error;
    reach(false);
    const problem = 'This node does not answer. It may have been stopped, or the network is down.';
    throw new Failure(0, problem, error.name === 'TimeoutError');
  }
  reach(true);
  if (answer.status === 401 && !isAgain && (await demandSignIn())) return reply(path, options, true);
  return answer;
}

/** Asks the node for what an answer holds. */
export const ask = async (path, options = {}) => read(await reply(path, options));

/** What an answer holds; a refusal is thrown. */
export async function read(answer) {
  const type = answer.status === 204 ? '' : (answer.headers.get('content-type') ?? '');
  const body = type.includes('json')
    ? await answer.json()
    : type.startsWith('image/')
      ? await answer.blob()
      : await answer.text();
  if (!answer.ok) {
    const detail = body?.detail ?? `The node returned HTTP status ${answer.status}.`;
    throw new Failure(answer.status, detail, answer.headers.has('retry-after'));
  }
  return body;
}

/** @param {AbortSignal} [signal] */
export const send = (path, body, method = 'POST', signal = undefined) =>
  ask(path, {
    method,
    signal,
    body: body === undefined ? undefined : JSON.stringify(body),
    headers: body === undefined ? {} : { 'Content-Type': 'application/json' },
  });

/**
 * Tells what happened to a job after an event, then what happens. The history is one answer, so that a job
 * that has ended needs no stream.
 * @param {string} path `/jobs/ID/events`, with `?after=` and the id of that event
 * @param {Record<string, (data: object, id: string) => void>} handlers by the names of events
 * @returns {{ close: () => void }}
 */
export function stream(path, handlers) {
  const url = new URL(path, location.href);
  const job = url.pathname.split('/')[2];
  const after = url.searchParams.get('after');
  let timer;
  let isOpen = true;
  let end = () => {};
  const begin = async () => {
    let answer;
    try {
      answer = await ask(path, { headers: { Accept: 'application/json' } });
    } catch (error) {
      if (!isOpen || error.status === 404) return;
      handlers.down?.();
      timer = setTimeout(begin, 2000);
      return;
    }
    if (!isOpen) return;
    end = watchJob(job, answer.last ?? after ?? undefined, handlers);
    if (answer.reload || (!after && answer.state === 'running')) handlers.state?.(answer, answer.last);
    else for (const { id, event, data } of answer.events) handlers[event]?.(data, id);
  };
  begin();
  return {
    close() {
      isOpen = false;
      clearTimeout(timer);
      end();
    },
  };
}

// Members are watched all the time: the other pages need colours, and addresses to go on at.
export const cluster = { node: '', members: [], heard: 0 };
const watchers = new Set();
export function onMembers(callback) {
  watchers.add(callback);
  if (cluster.members.length) callback(cluster);
  return () => watchers.delete(callback);
}
export function watchMembers(learn) {
  listen({
    reach,
    // Loading the page again removes what it shows, and asks for a token.
    async signedOut() {
      if ((await refreshSession()) !== undefined) location.reload();
    },
    members(list) {
      Object.assign(cluster, list, { heard: Date.now() });
      learn(list.members);
      for (const callback of watchers) callback(cluster);
    },
  });
}
