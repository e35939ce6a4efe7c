// @ts-check
// The draft in the URL of the page, so that it can be bookmarked and shared.

/**
 * @typedef {object} Link
 * @property {Record<string, any>} [inputs]
 * @property {string} [question] the type of result
 * @property {string[]} [without] the ids of the scenes that are deselected
 * @property {import('./new-schedule.js').Schedule} [schedule]
 * @property {number[]} [view] the latitude and longitude of the map's centre, and its zoom
 * @property {import('./preview-layer.js').Choices} [shown]
 * @property {string[]} [layers] the finished results on the map
 * @property {string} [omitted] a key of `omissions`
 */

const prefix = '?draft=';
const maxLength = 8000;
/** The options that are part of a Python function, whose code and arguments may contain secrets. */
const functionOption = /^(function.*|margin|chunk|pad)$/;

/**
 * Says what a link lacks. Both its author and its reader see these sentences.
 * @type {Map<string | undefined, string>}
 */
export const omissions = new Map([
  ['function', 'The link omits the Python function, because code may contain secrets.'],
  ['secret', 'The link omits the request, because a URL in it may contain credentials.'],
  ['length', 'The link omits the request, because it is too long.'],
  ['invalid', 'The link omits the latest edits, because they were incomplete or invalid.'],
]);

/**
 * Returns as much of a link as a URL may hold.
 * @param {Link} link
 * @returns {Link}
 */
export function shareable({ inputs, question, without, schedule, ...rest }) {
  if (!inputs) return rest;
  const kept = Object.entries(inputs).filter(([name]) => !inputs.function || !functionOption.test(name));
  const draft = { inputs: Object.fromEntries(kept), question, without, schedule };
  const text = JSON.stringify(draft);
  if (text.length > maxLength) return { ...rest, omitted: 'length' };
  if (/(:\/\/|\/vsi)[^"]*[?@]/.test(text)) return { ...rest, omitted: 'secret' };
  return { ...draft, ...rest, ...(inputs.function && { omitted: 'function' }) };
}

/**
 * Returns the fragment of the URL.
 * @param {Link} link
 */
export const addressOf = (link) =>
  `#/new/${prefix}${encodeURIComponent(JSON.stringify(link)).replaceAll("'", '%27')}`;

/**
 * Returns the decoded part of a fragment after `#/new/`.
 * @param {string} [address]
 */
export const wordOf = (address = '') => decodeURIComponent(address.split('/')[2] ?? '');

/**
 * @param {any} list
 * @param {number} length
 */
const areNumbers = (list, length) => list?.length === length && list.every(Number.isFinite);

/**
 * @param {string} word the decoded part of the fragment after `#/new/`
 * @returns {Link | undefined}
 */
export function linkOf(word) {
  if (!word.startsWith(prefix)) return undefined;
  try {
    const link = JSON.parse(word.slice(prefix.length));
    const { without = [], layers = [], view = [0, 0, 0], shown: { range = [0, 1] } = {} } = link;
    const hasNames = without.every(String) && layers.every((/** @type {any} */ job) => job.match(/^[\w-]+$/));
    if (hasNames && areNumbers(view, 3) && areNumbers(range, 2)) return link;
    throw new Error('invalid link');
  } catch {
    throw new Error('The draft in this link is incomplete. Copy the whole link, or choose New job.');
  }
}
