// @ts-check
// Sends the requests for which the node reads inputs, and says what they wait for.
import { ask } from './api.js';

/** The milliseconds between two questions about a request that has no response yet. */
const interval = 2000;

/** Returns 32 hexadecimal digits. `crypto.randomUUID` is missing on pages without HTTPS. */
export const randomID = () =>
  [...crypto.getRandomValues(new Uint8Array(16))].map((byte) => byte.toString(16).padStart(2, '0')).join('');

/**
 * Posts a request. It has no timeout, because the node ends it when it makes no progress.
 * @param {string} path
 * @param {object} body
 * @param {(wait: string) => void} waits receives what the node waits for, and an empty text once it continues
 * @param {AbortSignal} [signal] ends the node's work, too
 */
export async function inquire(path, body, waits, signal = new AbortController().signal) {
  const id = randomID();
  let [isOpen, shown] = [true, ''];
  const follow = async () => {
    // The request itself reports a node that has failed.
    const answer = await ask(`/waits/${id}`).catch(() => ({}));
    if (!isOpen) return;
    const wait = answer.wait ?? '';
    if (wait !== shown) waits((shown = wait));
    timer = setTimeout(follow, interval);
  };
  let timer = setTimeout(follow, 1.5 * interval);
  const headers = { 'Content-Type': 'application/json', 'X-Arbutus-Request': id };
  try {
    return await ask(path, { method: 'POST', headers, body: JSON.stringify(body), signal });
  } finally {
    isOpen = false;
    clearTimeout(timer);
  }
}
