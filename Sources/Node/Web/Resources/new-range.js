// @ts-check
// The date range of a search, which is fixed or ends now: the fields of the form, and the text of a request.
import { endsOf } from './period.js';

/**
 * The values of the fields. `dates` is `fixed`, `last` for a number of days, or `since`.
 * @typedef {{ dates: string, from: string, to: string, days: string }} RangeFields
 */

const dayLength = 86400000;
/** A range that ended at most this many days ago is taken to mean the recent past. */
const recentDays = 14;

export const dayOf = (/** @type {number} */ time) => new Date(time).toISOString().slice(0, 10);
const isCount = (/** @type {string} */ text) => /^[1-9]\d{0,4}$/.test(text);

/**
 * @param {string} day
 * @param {number} now in milliseconds
 */
export const daysSince = (day, now) => Math.max(1, Math.floor((now - Date.parse(day)) / dayLength));

/**
 * Returns the `datetime` of a request.
 * @param {RangeFields} fields
 * @throws {Error} if a field is invalid
 */
export function datetimeOf({ dates, from, to, days }) {
  if (dates === 'last') {
    if (!isCount(days)) throw new Error('Enter the number of days as an integer, such as 30.');
    return `P${days}D/now`;
  }
  if (from && to && from > to) throw new Error('The start date is after the end date.');
  if (dates === 'fixed') return from || to ? `${from || '..'}/${to || '..'}` : undefined;
  if (!from) throw new Error('Enter the start date.');
  return `${from}/now`;
}

/**
 * Returns the fields for a `datetime`, or undefined for one that they cannot show, such as `P6M/now`.
 * @param {string} [datetime]
 * @returns {RangeFields | undefined}
 */
export function rangeFieldsOf(datetime) {
  const [from, to] = endsOf(datetime);
  if (!datetime?.endsWith('/now')) return { dates: 'fixed', from, to, days: '30' };
  const days = /^P(\d+)D\//.exec(datetime)?.[1];
  if (days) return { dates: 'last', from, to, days };
  return /^[\d-]+\//.test(datetime) ? { dates: 'since', from, to, days: '30' } : undefined;
}

/**
 * Returns the first and the last day that the fields mean now.
 * @param {RangeFields} fields
 * @param {number} now in milliseconds
 */
export function currentEnds({ dates, from, to, days }, now) {
  if (dates === 'fixed') return [from, to];
  return [dates === 'last' && isCount(days) ? dayOf(now - Number(days) * dayLength) : from, dayOf(now)];
}

/**
 * Returns the type of range that lets a schedule follow new scenes.
 * @param {RangeFields} fields
 * @param {boolean} keepsStart whether the result needs its early scenes, as a series or a trend does
 * @param {number} now in milliseconds
 */
export function followingType({ dates, from, to }, keepsStart, now) {
  if (dates !== 'fixed' || !from) return dates;
  return !keepsStart && daysSince(to, now) <= recentDays ? 'last' : 'since';
}
