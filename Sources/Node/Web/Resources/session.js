// @ts-check
// The session of this browser: who is signed in, and with which role. A cookie lets all tabs read. The token
// itself, which changes need, stays in the tab in which it was entered.

/** @typedef {{ name?: string, role?: 'read' | 'submit' | 'admin', isPrivate?: boolean, viewedJob?: string }} Session */

const tokenKey = 'arbutus.token';
/** Holds the user's name twice: for all tabs in localStorage, and beside the token in sessionStorage. */
const userKey = `arbutus.user ${new URL('.', location.href).pathname}`;

/**
 * Is empty until the node has answered, so that a page that opens offline hides nothing.
 * @type {Session}
 */
export let session = {};

/** Returns the token of this tab, unless its user has signed out in another tab. */
export function token() {
  const user = localStorage.getItem(userKey);
  return user && user === sessionStorage.getItem(userKey) ? sessionStorage.getItem(tokenKey) : null;
}

/**
 * Returns whether the user may cancel, resume or delete a job.
 * @param {{ owner?: string }} job
 */
export const mayChange = (job) => (session.role === 'submit' ? job.owner === session.name : session.role !== 'read');

/** @param {RequestInit} [options] */
function request(options) {
  // The TypeScript of Debian 12 does not know AbortSignal.timeout.
  const deadline = new AbortController();
  setTimeout(() => deadline.abort(), 15000);
  return fetch('session', { ...options, signal: deadline.signal });
}

/**
 * Returns the sentence for a refused request, or '' if the request had no token at all.
 * @param {Response} response
 * @returns {Promise<string>}
 */
async function refusal(response) {
  const { detail = `The node returned HTTP status ${response.status}.` } = await response.json().catch(() => ({}));
  if (response.status !== 401 || detail.includes('revoked')) return detail[0].toUpperCase() + detail.slice(1);
  return detail.startsWith('wrong') ? 'This token is wrong.' : '';
}

/**
 * Asks the node for the session.
 * @returns {Promise<string | undefined>} the reason, which may be empty, if the node demands a sign-in
 */
export async function refreshSession() {
  // The pages themselves report a node that does not answer.
  const response = await request().catch(() => undefined);
  if (response?.status === 401) return refusal(response);
  if (!response?.ok) return undefined;
  session = await response.json();
  // The style sheet hides the elements of the classes needs-submit and needs-admin by this attribute.
  document.documentElement.dataset.role = session.role;
  dispatchEvent(new Event('sessionchange'));
  return undefined;
}

/**
 * Starts a session with a token.
 * @param {string} secret
 * @returns {Promise<string>} why that failed, or ''
 */
export async function signIn(secret) {
  const headers = { Authorization: `Bearer ${secret}` };
  const response = await request({ method: 'POST', headers }).catch(() => undefined);
  if (!response) return 'This node does not answer. Try again.';
  if (response.status === 401) sessionStorage.removeItem(tokenKey);
  if (!response.ok) return (await refusal(response)) || 'This token is wrong.';
  if ((await refreshSession()) !== undefined) return 'Allow cookies for this site, and try again.';
  sessionStorage.setItem(tokenKey, secret);
  for (const storage of [sessionStorage, localStorage]) storage.setItem(userKey, session.name ?? '?');
  return '';
}

/** Ends the session in all tabs. Only the node can delete the cookie, so this fails while it is down. */
export async function signOut() {
  sessionStorage.removeItem(tokenKey);
  const response = await request({ method: 'DELETE' }).catch(() => undefined);
  if (!response?.ok) return alert('The node did not sign you out. Try again, or close the browser.');
  localStorage.removeItem(userKey);
  location.reload();
}

addEventListener('storage', ({ key }) => {
  if (key !== userKey) return;
  sessionStorage.removeItem(tokenKey);
  location.reload();
});
