// The list of mosaics on the page *Map*: folds, and marks what the map shows.
import { h, fill, say } from './dom.js';
import { ask } from './api.js';
import { listNames } from './names.js';

/**
 * A job as `/jobs` tells it.
 * @typedef {{ jobID: string, title: string, state: string, finished?: string, scenes?: string,
 *   hasTables?: boolean, name?: string }} Job
 * `name`: the name that stands for this job now
 * `scenes`: the days of its scenes, once they are known; `hasTables`: there are tables in place of a mosaic
 */

/** When a job ended, in milliseconds, or the latest that is known of it; 0 where nobody remembers. */
const time = (job) => Date.parse(job.finished ?? job.started ?? job.created ?? '') || 0;

/**
 * The jobs that have a mosaic, the newest first.
 * @param {Job[]} jobs
 * @param {string} [wanted] a job that is shown in any case
 * @returns {Job[]}
 */
export const mosaicsOf = (jobs, wanted) =>
  jobs
    .filter((job) => job.state === 'complete' || job.state === 'partial' || job.jobID === wanted)
    .sort((a, b) => time(b) - time(a));

/**
 * Lists the finished jobs, and adds its name to the current version of each named result.
 * @param {string[]} [linked] the ids or names of jobs that are listed whatever their age and state
 * @returns {Promise<Job[]>}
 */
export async function listResults(linked = []) {
  const [names, newest] = await Promise.all([listNames(), ask('/jobs?state=complete,partial&limit=1000')]);
  const targets = new Map(names.map(({ name, jobID, versions }) => [name, jobID ?? versions[0]?.jobID]));
  const jobs = new Map(newest.jobs.map((job) => [job.jobID, job]));
  for (const id of linked.map((reference) => targets.get(reference) ?? reference)) {
    if (jobs.has(id) || !/^[\da-f]+$/.test(id)) continue;
    for (const job of (await ask(`/jobs?id=${id}&limit=1`)).jobs) jobs.set(job.jobID, job);
  }
  for (const [name, id] of targets) if (jobs.has(id)) jobs.get(id).name = name;
  return [...jobs.values()];
}

/** When the mosaic was made, in words; to the second, for several are made in a minute. */
const made = (job) =>
  time(job) > 0 &&
  `Created ${new Date(time(job)).toLocaleString([], { dateStyle: 'medium', timeStyle: 'medium' })}`;

/** Mosaics whose scenes' days are asked for: the newest. */
const mostDated = 50;
const days = new Intl.DateTimeFormat([], { dateStyle: 'medium', timeZone: 'UTC' });

/**
 * Adds the days of their scenes to the jobs.
 * @param {Job[]} jobs
 */
export async function dateScenes(jobs) {
  const ids = jobs.slice(0, mostDated).map((job) => job.jobID);
  if (!ids.length) return;
  const { features } = await ask(`/stac/search?collections=mosaics&limit=${mostDated}&ids=${ids}`);
  for (const { id, properties, assets } of features) {
    const { datetime, start_datetime: begin = datetime, end_datetime: end = datetime } = properties;
    const job = jobs.find((one) => one.jobID === id);
    job.hasTables = Object.values(assets).some(({ href }) => href.endsWith('.csv'));
    // Scenes without a date span all time.
    if (begin && end && !end.startsWith('9999')) job.scenes = days.formatRange(new Date(begin), new Date(end));
  }
}

/** What tells mosaics with the same title apart, the most useful first. */
const differences = [(job) => job.scenes ?? made(job), made, (job) => job.jobID.slice(0, 6)];

/**
 * Titles of jobs; to equal ones it is added how they differ.
 * @param {Job[]} jobs
 * @returns {Map<string, string>} by id
 */
export function namesOf(jobs) {
  const groups = new Map();
  for (const job of jobs) {
    const title = job.name || job.title || 'Untitled';
    if (!groups.has(title)) groups.set(title, []);
    groups.get(title).push(job);
  }
  const names = new Map();
  for (const [title, same] of groups) {
    const differs = (difference) => new Set(same.map(difference)).size === same.length;
    const difference = same.length > 1 && differences.find(differs);
    for (const job of same) names.set(job.jobID, difference ? `${title}, ${difference(job)}` : title);
  }
  return names;
}

/** The list in a box that can be folded. */
export class MosaicList {
  /** @param {(job: Job) => void} open */
  constructor(open) {
    this.open = open;
    this.title = h('summary', {}, 'Mosaics');
    this.rows = h('ul', {});
    this.element = h(
      'details',
      { class: 'float mosaics', open: innerWidth > 720 },
      this.title,
      h('p', { class: 'soft small' }, 'Loading…'),
    );
  }

  /** @param {Job[]} jobs */
  show(jobs) {
    const none = h(
      'p',
      { class: 'soft small' },
      'There are no mosaics yet. ',
      h('a', { href: '#/new' }, 'Create the first one'),
      '. It will appear here when its job is complete.',
    );
    this.title.textContent = jobs.length === 1 ? '1 mosaic' : `${jobs.length} mosaics`;
    if (jobs.length < 2) this.element.open = !jobs.length;
    fill(
      this.rows,
      jobs.map((job) => h('li', {}, this.#row(job))),
    );
    fill(this.element, this.title, jobs.length ? this.rows : none);
  }

  #row(job) {
    const choose = (event) => {
      event.preventDefault();
      // On a phone the list lies over the map.
      if (innerWidth <= 720) this.element.open = false;
      this.open(job);
    };
    return h(
      'a',
      { href: `#/map/${job.name ?? job.jobID}`, data: { job: job.jobID }, onclick: choose },
      h('b', { title: job.title }, job.name || job.title || 'Untitled'),
      job.state !== 'complete' && h('span', { class: `chip ${job.state}` }, job.state),
      h('span', { class: 'small soft scenes' }),
      h('span', { class: 'small soft' }, made(job)),
    );
  }

  /** Tells the days of the scenes. @param {Job[]} jobs */
  date(jobs) {
    for (const { jobID, scenes } of jobs) {
      const place = this.rows.querySelector(`[data-job="${jobID}"] .scenes`);
      if (place && scenes) say(place, `Scenes: ${scenes}`);
    }
  }

  /**
   * Marks the mosaics on the map.
   * @param {string[]} shown ids of jobs
   */
  mark(shown) {
    for (const row of this.rows.querySelectorAll('a')) {
      if (shown.includes(row.dataset.job)) row.setAttribute('aria-current', 'true');
      else row.removeAttribute('aria-current');
    }
  }
}
