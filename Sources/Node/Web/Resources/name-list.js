// @ts-check
// The list of named results. The page *Jobs* has all of them, and the page of a version has its own.
import { fill, h, say } from './dom.js';
import { NameRow } from './name-row.js';
import { isAbout, listNames, poll } from './names.js';

export class NameList {
  /** @type {NameRow[]} */
  #rows = [];
  #title = h('h2', {}, 'Named results');
  #list = h('ul', {});
  #problem = h('p', { class: 'error' });
  /** Counts the requests, so that a late response cannot undo a change on the page. */
  #requests = 0;

  /** @param {string} [job] limits the list to the name of this job */
  constructor(job) {
    this.job = job;
    this.element = h(
      'section',
      { class: 'panel namelist', hidden: true },
      this.#title,
      this.#problem,
      this.#list,
    );
    const shown = () => this.#rows.map(({ report }) => report);
    this.#load().then(() => {
      // A job gets its name only when it is submitted.
      if (!job || this.#rows.length) poll(this.element, () => this.#load(), shown);
    });
  }

  async #load() {
    const number = ++this.#requests;
    const names = await listNames().catch((/** @type {Error} */ error) => error);
    if (number !== this.#requests) return;
    say(this.#problem, names instanceof Error ? `This list may be out of date. ${names.message}` : '');
    if (!(names instanceof Error)) this.#show(names.filter((one) => !this.job || isAbout(one, this.job)));
  }

  /** @param {import('./names.js').NameReport[]} reports */
  #show(reports) {
    const former = new Map(this.#rows.map((row) => [row.report.name, row]));
    this.#rows = reports.map((report) => {
      const row = former.get(report.name) ?? new NameRow(report, () => this.#load());
      row.show(report);
      return row;
    });
    const elements = this.#rows.map(({ element }) => element);
    if (String([...former.keys()]) !== String(reports.map(({ name }) => name))) fill(this.#list, elements);
    this.element.hidden = !reports.length;
    if (!this.job || !reports.length) return;
    const [{ jobID: current, versions }] = reports;
    const ids = versions.map(({ jobID }) => jobID);
    const isOlder = current && ids.indexOf(this.job) > ids.indexOf(current);
    say(this.#title, `This job is ${isOlder ? 'an older' : 'a'} version of`);
  }
}
