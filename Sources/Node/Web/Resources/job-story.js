// A job's history as any node tells it; the parts of a page that show it ask once for all.
import { ask } from './api.js';

/**
 * @typedef {object} Story
 * @property {string} state
 * @property {number} [begin] seconds since 1970
 * @property {number} [end]
 * @property {{ time: number, kind: string, text: string, isBad: boolean }[]} events
 * @property {Timeline} [timeline]
 */

/**
 * @typedef {object} Timeline
 * @property {number} begin seconds since 1970
 * @property {number} seconds
 * @property {{ name: string, text: string, begin: number, end: number }[]} phases
 * @property {Row[]} rows
 * @property {string} [reason] what held up the end
 */

/**
 * @typedef {object} Row
 * @property {string} node
 * @property {string} name
 * @property {number} slots
 * @property {number} busy
 * @property {Bar[]} bars
 * @property {{ begin: number, end: number }[]} [outages] The intervals in which the node was down.
 */

/**
 * @typedef {{ kind: string, lane: number, begin: number, end: number, task: number, count: number }} Bar
 */

/** Milliseconds between two looks at a running job. */
const pause = 2500;

let last = { job: '', at: 0, story: null };

/** The story, at most a second old. */
function storyOf(job) {
  if (last.job !== job || Date.now() - last.at > 1000) {
    last = { job, at: Date.now(), story: ask(`/jobs/${job}/history`) };
  }
  return last.story;
}

/**
 * Tells a job's story: now, whenever the job stands otherwise, and from time to time while it runs.
 * @param {HTMLElement} place telling ends when it has left the document
 * @param {import('./job-parts.js').JobPage} page
 * @param {(story: Story) => void} tell
 */
export function follow(place, page, tell) {
  let [state, coordinator] = ['', ''];
  let timer = 0;
  let isFirst = true;
  const look = async (isLast) => {
    clearTimeout(timer);
    if (!isFirst && !place.isConnected) return;
    isFirst = false;
    try {
      if (!document.hidden || isLast) tell(await storyOf(page.job));
    } catch (error) {
      console.warn(`the history of job ${page.job} cannot be read: ${error.message}`);
    }
    clearTimeout(timer);
    if (!isLast) timer = setTimeout(() => look(state !== 'running'), pause);
  };
  page.watch((now) => {
    if (now.state === state && now.coordinator === coordinator) return;
    ({ state, coordinator } = now);
    last.at = 0;
    look(false);
  });
}
