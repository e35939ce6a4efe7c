// The list of all jobs: the newest first, with dates, progress and a search.
import { h, fill, say, duration, styles } from './dom.js';
import { ask } from './api.js';
import { deletion } from './job-parts.js';
import { chip, count, day, sentence, standing, stateName } from './job-words.js';
import { NameList } from './name-list.js';

export { chip };

/** Milliseconds between two questions: while jobs run, and while none does. */
const pauses = { busy: 2000, calm: 6000 };

/** The page lists so many jobs, the newest. The node searches the others. */
const maxShown = 500;

/**
 * A job as `/jobs` tells it.
 * @typedef {object} JobAnswer
 * @property {string} jobID
 * @property {string} title
 * @property {string} state
 * @property {string} phase
 * @property {string} [message]
 * @property {string} [owner]
 * @property {string} [created] RFC 3339
 * @property {string} [started]
 * @property {string} [finished]
 * @property {number} [progress] percent
 */

/** When a job began; its end where this node did not see the beginning. */
const beginOf = (job) => job.created ?? job.started ?? job.finished ?? '';

/** The newest first; those without a date behind, by title. */
const byAge = (a, b) => beginOf(b).localeCompare(beginOf(a)) || a.title.localeCompare(b.title);

/** Whether a job has each of the words in its title, owner, id or state. */
function matches(job, words) {
  const text = `${job.title} ${job.owner ?? ''} ${job.jobID} ${stateName(job.state)}`.toLowerCase();
  return words.every((word) => text.includes(word));
}

/** How long a job took, or runs by now. */
function timeOf(job) {
  const begin = job.started ?? job.created;
  if (!begin) return '';
  const end = job.finished ? new Date(job.finished) : new Date();
  if (!job.finished && job.state !== 'running') return '';
  return duration((end - new Date(begin)) / 1000);
}

/** One job in the list, changed in place: the focus stays. */
class Row {
  #title = h('b', {});
  #chip = h('span', {});
  #date = h('span', { class: 'num soft date' });
  #time = h('span', { class: 'num soft time' });
  #about = h('span', { class: 'soft about' });
  #bar = h('progress', { max: 100, 'aria-label': 'Progress' });
  /** @type {JobAnswer} */
  #job;

  /**
   * @param {JobAnswer} job
   * @param {() => void} deleted called when the reader has deleted the job
   */
  constructor(job, deleted) {
    this.#job = { ...job, state: '' };
    const parts = [this.#title, this.#chip, this.#date, this.#time, this.#bar, this.#about];
    const link = h('a', { href: `#/job/${job.jobID}` }, parts);
    this.element = h('li', {}, link, deletion(this.#job, deleted));
  }

  /** @param {JobAnswer} job */
  show(job) {
    const isLive = job.state === 'running';
    say(this.#title, job.title || 'Untitled');
    if (job.state !== this.#job.state) fill(this.#chip, chip(job.state));
    Object.assign(this.#job, job);
    say(this.#date, [beginOf(job) && day(beginOf(job)), job.owner].filter(Boolean).join(' · '));
    say(this.#time, timeOf(job));
    say(this.#about, isLive ? standing(job, job.message) : sentence(job.message ?? ''));
    this.#bar.hidden = !isLive || job.progress === undefined;
    this.#bar.value = job.progress ?? 0;
    this.#bar.title = `${job.progress} %`;
  }
}

/** The list and its search. */
class JobList {
  /** @type {JobAnswer[]} */
  #jobs = [];
  /** How many jobs the cluster has, and how many match the search that the node was asked. */
  #all = 0;
  #matched = 0;
  /** @type {Map<string, Row>} */
  #rows = new Map();
  #list = h('ul', { class: 'joblist panel' });
  #none = h('div', { class: 'empty', hidden: true });
  #count = h('span', { class: 'small soft', role: 'status' });
  #search = h('input', {
    type: 'search',
    placeholder: 'Title, owner, id or state',
    'aria-label': 'Search jobs by title, owner, id or state',
    oninput: () => {
      this.#draw();
      if (this.#all > maxShown) this.reload();
    },
  });
  #bar = h('div', { class: 'row search', hidden: true }, this.#search, this.#count);
  element = h('div', { class: 'stack' }, this.#bar, this.#list, this.#none);

  /** @param {() => void} reload called when the reader has deleted a job, or searches a long list */
  constructor(reload) {
    this.reload = reload;
  }

  /** What the node is to search for: nothing while the page has all jobs. */
  get words() {
    return this.#all > maxShown ? this.#search.value.trim() : '';
  }

  /**
   * @param {JobAnswer[]} jobs
   * @param {number} matched how many there are without the limit
   * @param {string} words what the node was asked
   */
  show(jobs, matched, words) {
    if (!words) this.#all = matched;
    this.#matched = matched;
    this.#jobs = [...jobs].sort(byAge);
    this.#draw();
  }

  /** Says why there is no list; one that is there stays. */
  fail(error) {
    if (this.#jobs.length) return;
    this.#say(h('b', {}, 'The jobs could not be loaded'), error.message);
  }

  #say(...text) {
    this.#list.replaceChildren();
    this.#list.hidden = true;
    this.#none.hidden = false;
    fill(this.#none, text);
  }

  #draw() {
    const all = this.#all;
    const text = this.#search.value.trim();
    const found = this.#jobs.filter((job) => matches(job, text.toLowerCase().split(/\s+/)));
    this.#bar.hidden = all === 0;
    const isCut = this.#matched > this.#jobs.length;
    const shown = text ? `${isCut ? this.#matched : found.length} of ${count(all, 'job')}` : count(all, 'job');
    say(this.#count, isCut ? `${shown}; the newest ${this.#jobs.length} are shown` : shown);
    if (!all) {
      const first = h('a', { class: 'button main', href: '#/new' }, 'Start the first job');
      const about =
        'A job turns satellite scenes into maps or tables. Jobs appear here after you start them.';
      this.#say(h('b', {}, 'No jobs yet'), about, h('p', {}, first));
      return;
    }
    if (!found.length) {
      this.#say(h('b', {}, 'No job matches'), `No title, owner, id or state contains “${text}”.`);
      return;
    }
    this.#list.hidden = false;
    this.#none.hidden = true;
    this.#place(found);
  }

  /** Puts the rows into their order; those that stay where they are keep the focus. */
  #place(jobs) {
    const rows = jobs.map((job) => {
      const row = this.#rows.get(job.jobID) ?? new Row(job, this.reload);
      this.#rows.set(job.jobID, row);
      row.show(job);
      return row.element;
    });
    const isSame =
      rows.length === this.#list.children.length && rows.every((row, at) => row === this.#list.children[at]);
    if (!isSame) this.#list.replaceChildren(...rows);
  }
}

/**
 * Shows all jobs.
 * @param {HTMLElement} main
 * @returns {Promise<() => void>} ends the page
 */
export async function show(main) {
  await styles('jobs.css');
  let timer;
  let isOpen = true;
  const load = async () => {
    clearTimeout(timer);
    let isBusy = true;
    try {
      const { words } = list;
      const { jobs, numberMatched } = await ask(`/jobs?limit=${maxShown}&q=${encodeURIComponent(words)}`);
      // The reader has typed on, and a later answer is on its way.
      if (words !== list.words) return;
      list.show(jobs, numberMatched, words);
      isBusy = jobs.some((job) => job.state === 'running');
    } catch (error) {
      list.fail(error);
    }
    clearTimeout(timer);
    if (isOpen) timer = setTimeout(load, isBusy ? pauses.busy : pauses.calm);
  };
  const list = new JobList(load);
  const add = h('a', { class: 'button main', href: '#/new' }, 'New job');
  const head = h('div', { class: 'head' }, h('h1', { class: 'grow' }, 'Jobs'), add);
  fill(main, head, new NameList().element, list.element);
  await load();
  return () => {
    isOpen = false;
    clearTimeout(timer);
  };
}
