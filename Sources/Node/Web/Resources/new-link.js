// @ts-check
// The request of the form in the URL of the page, so that a draft can be bookmarked and shared.

/**
 * @typedef {object} Link
 * @property {Record<string, any>} inputs
 * @property {string} question the type of result
 * @property {string[]} without the ids of the scenes that are deselected
 * @property {import('./new-schedule.js').Schedule} [schedule]
 */

const prefix = '?draft=';
const maxLength = 8000;

/**
 * Returns the fragment of the URL. It omits a request that is too long, or that may hold credentials.
 * @param {Link} link
 */
export function addressOf(link) {
  const text = JSON.stringify(link);
  const isOmitted = link.inputs.function || text.length > maxLength || /(:\/\/|\/vsi)[^"]*[?@]/.test(text);
  return isOmitted ? '#/new' : `#/new/${prefix}${encodeURIComponent(text).replaceAll("'", '%27')}`;
}

/**
 * @param {string} word the decoded part of the fragment after `#/new/`
 * @returns {Link | undefined}
 */
export function linkOf(word) {
  if (!word.startsWith(prefix)) return undefined;
  try {
    const { inputs, question, without, schedule } = JSON.parse(word.slice(prefix.length));
    return { inputs: { ...inputs }, question, without: [...without], ...(schedule && { schedule }) };
  } catch {
    throw new Error('The draft in this link is incomplete. Copy the whole link, or choose New job.');
  }
}
