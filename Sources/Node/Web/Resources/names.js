// @ts-check
// Reads the names of results, and describes their state.
import { read, reply } from './api.js';
import { duration } from './dom.js';

/**
 * The response of `/names/NAME`.
 * @typedef {object} NameReport
 * @property {string} name
 * @property {'updating' | 'checking' | 'paused' | 'failed' | 'empty' | 'current'} state
 * @property {{ jobID: string, time: string, state: string }[]} versions the newest first
 * @property {string} [owner]
 * @property {string} [jobID] the newest complete version
 * @property {number} [ageSeconds]
 * @property {string} [error]
 * @property {string} [warning]
 * @property {string} [wait] what the running check waits for
 * @property {string} [waitsFor] the named input that is being checked or updated
 * @property {string} [every] is absent without a schedule
 * @property {boolean} [paused]
 * @property {string} [next]
 */

/** The milliseconds between two requests, during an update and otherwise. */
const pauses = { busy: 2000, calm: 10000 };

export const intervalHint = 'Write 30m, 6h, 1d, 2w or 1mo, or add a time: 1d at 06:30 Europe/Vienna.';

/**
 * The warnings about the schedules that this tab has submitted, by name. Nodes do not store them.
 * @type {Map<string, string[]>}
 */
export const scheduleWarnings = new Map();

/** @returns {Promise<NameReport[]>} */
export async function listNames() {
  const response = await reply('/names');
  // During an upgrade, a portal may pass the request to a node that has no names yet.
  return response.status === 404 ? [] : (await read(response)).names;
}

/**
 * Returns whether a report has this name, or a version with this id.
 * @param {NameReport} report
 * @param {string} reference
 */
export const isAbout = ({ name, versions }, reference) =>
  name === reference || versions.some(({ jobID }) => jobID === reference);

/** @param {string} reference a name, or the id of a job */
export const findName = async (reference) => (await listNames()).find((one) => isAbout(one, reference));

/**
 * Repeats a request for as long as an element is in the document.
 * @param {Element} element
 * @param {() => Promise<void>} refresh
 * @param {() => NameReport[]} shown
 */
export async function poll(element, refresh, shown) {
  for (let waited = pauses.busy; ; waited += pauses.busy) {
    await new Promise((done) => setTimeout(done, pauses.busy));
    if (!element.isConnected) return;
    const isBusy = shown().some(({ state }) => state === 'checking' || state === 'updating');
    if (!document.hidden && (isBusy || waited % pauses.calm === 0)) await refresh();
  }
}

/** @param {NameReport} report */
export function ageText({ jobID, ageSeconds }) {
  if (!jobID) return 'No complete version';
  if (ageSeconds === undefined) return 'Age unknown';
  return ageSeconds < 60 ? 'Updated just now' : `Updated ${duration(ageSeconds - (ageSeconds % 60))} ago`;
}

/** @param {{ time: string }} version */
export const versionTime = ({ time }) =>
  new Date(time).toLocaleString([], { dateStyle: 'medium', timeStyle: 'medium' });
