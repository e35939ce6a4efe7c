// @ts-check
// The controls of a layer that is a version of a named result: the steps to other versions, age and error.
import { ask } from './api.js';
import { h, say } from './dom.js';
import { sentence } from './job-words.js';
import { ageText, poll, versionTime } from './names.js';

export class VersionStepper {
  #older = h('button', { type: 'button', 'aria-label': 'Older version' }, '‹');
  #newer = h('button', { type: 'button', 'aria-label': 'Newer version' }, '›');
  #position = h('output', { class: 'num' });
  #age = h('p', { class: 'soft' });
  #error = h('p', { class: 'error' });
  /** A step dispatches the event `version`, whose detail is the id to show, or the name for the newest. */
  element = h(
    'div',
    { class: 'versions small' },
    h('div', { class: 'steps' }, this.#older, this.#position, this.#newer),
    this.#age,
    this.#error,
  );

  /**
   * @param {import('./names.js').NameReport} report
   * @param {string} job the version on the map
   */
  constructor(report, job) {
    this.report = report;
    this.job = job;
    for (const button of [this.#older, this.#newer]) {
      button.addEventListener('click', () => {
        this.element.dispatchEvent(new CustomEvent('version', { bubbles: true, detail: button.value }));
      });
    }
    this.#show();
    const shown = () => [this.report];
    poll(this.element, () => this.#refresh(), shown);
  }

  /**
   * Takes the focus after a step, so that the keyboard can continue in the same direction.
   * @param {string} former the id of the version that was shown before
   */
  focusAfter(former) {
    const ids = this.report.versions.map(({ jobID }) => jobID);
    const buttons = [this.#older, this.#newer];
    if (ids.indexOf(former) > ids.indexOf(this.job)) buttons.reverse();
    buttons.find(({ disabled }) => !disabled)?.focus();
  }

  async #refresh() {
    try {
      this.report = await ask(`/names/${this.report.name}`);
      this.#show();
    } catch (error) {
      say(this.#error, sentence(/** @type {Error} */ (error).message));
    }
  }

  #show() {
    const { name, jobID: newest, every, paused, error } = this.report;
    const versions = this.report.versions.filter(({ state }) => state === 'complete').reverse();
    const place = versions.findIndex(({ jobID }) => jobID === this.job);
    const references = versions.map(({ jobID }) => (jobID === newest ? name : jobID));
    this.#older.value = references[place - 1] ?? '';
    this.#newer.value = references[place + 1] ?? '';
    for (const button of [this.#older, this.#newer]) button.disabled = !button.value;
    if (place < 0) say(this.#position, 'This version is incomplete or deleted.');
    else say(this.#position, `Version ${place + 1} of ${versions.length}\n${versionTime(versions[place])}`);
    const schedule = paused ? 'Paused' : every && `Every ${every}`;
    say(this.#age, [name, ageText(this.report), schedule].filter(Boolean).join(' · '));
    say(this.#error, error ? `The result may be out of date. ${sentence(error)}` : '');
  }
}
