// @ts-check
// One named result in a list: its state, its versions, and the controls of its schedule.
import { send } from './api.js';
import { fill, h, say } from './dom.js';
import { count, day, sentence, stateName } from './job-words.js';
import { ageText, intervalHint, scheduleWarnings, versionTime } from './names.js';
import { mayChange } from './session.js';

/** @typedef {import('./names.js').NameReport} NameReport */

/** The label of each state, and the state of a job that has the same colour. */
const states = {
  updating: ['Updating', 'running'],
  checking: ['Checking', 'running'],
  paused: ['Paused', 'cancelled'],
  failed: ['Failed', 'failed'],
  empty: ['Empty', 'cancelled'],
  current: ['Current', 'complete'],
};

/**
 * @param {string} text
 * @param {() => void} onclick
 */
const button = (text, onclick) => h('button', { type: 'button', class: 'link', onclick }, text);

export class NameRow {
  #chip = h('span', {});
  #facts = h('p', { class: 'small soft' });
  #error = h('p', { class: 'error' });
  #warning = h('p', { class: 'notice small' });
  #outcome = h('p', { class: 'small', role: 'status' });
  #problem = h('p', { class: 'error', role: 'alert' });
  #count = h('summary', {});
  #versions = h('ul', {});
  #listedVersions = '';
  #run = button('Run now', () => this.#change('/run'));
  #pause = button('Pause', () => this.#change(this.report.paused ? '/resume' : '/pause'));
  #actions = h('div', { class: 'actions small' });
  #scheduleControls;
  /**
   * The report from before *Run now*, until that check has ended.
   * @type {NameReport | undefined}
   */
  #beforeRun;

  /**
   * @param {NameReport} report
   * @param {() => Promise<void>} changed
   */
  constructor(report, changed) {
    this.report = report;
    this.changed = changed;
    const { name } = report;
    const interval = button('Change the interval', () => this.#setInterval());
    const edit = h('a', { href: `#/new/schedule/${name}` }, 'Edit the request');
    const remove = button('Remove', () => this.#remove());
    this.#scheduleControls = [this.#run, this.#pause, interval, edit];
    fill(this.#actions, this.#scheduleControls, remove);
    this.element = h(
      'li',
      { 'aria-label': name },
      h('div', { class: 'row' }, h('a', { href: `#/job/${name}` }, name), this.#chip, this.#actions),
      [this.#facts, this.#error, this.#warning, this.#outcome, this.#problem],
      scheduleWarnings.get(name)?.map((text) => h('p', { class: 'notice small' }, sentence(text))),
      h('details', { class: 'small soft' }, this.#count, this.#versions),
    );
    scheduleWarnings.delete(name);
  }

  /**
   * Updates the row in place, so that it keeps the focus.
   * @param {NameReport} report
   */
  show(report) {
    this.report = report;
    const { state, every, next, owner, error = '', warning = '', waitsFor, wait, versions } = report;
    const [label, look] = states[state];
    say(this.#chip, label);
    this.#chip.className = `chip ${look}`;
    const schedule = [every ? `Every ${every}` : 'No schedule', next && `Next check: ${day(next)}`];
    if (wait) schedule.push(`The check is ${wait}`);
    if (waitsFor) schedule.push(`Waits for ${waitsFor}`);
    say(this.#facts, [ageText(report), ...schedule, owner && `Owner: ${owner}`].filter(Boolean).join(' · '));
    say(this.#error, sentence(error));
    say(this.#warning, sentence(warning));
    this.#warning.hidden = !warning;
    say(this.#pause, report.paused ? 'Resume updates' : 'Pause');
    this.#run.disabled = state === 'updating';
    this.#actions.hidden = !mayChange(report);
    for (const control of this.#scheduleControls) control.hidden = !every;
    this.#listVersions();
    if (!this.#beforeRun || state === 'checking') return;
    const isNew = versions[0]?.jobID !== this.#beforeRun.versions[0]?.jobID;
    if (isNew) say(this.#outcome, 'The check has started a new version.');
    else say(this.#outcome, error ? 'The check has failed.' : 'Nothing has changed, so no job was started.');
    this.#beforeRun = undefined;
  }

  #listVersions() {
    const { versions } = this.report;
    const key = String(versions.map(({ jobID, state }) => jobID + state)) || 'none';
    if (key === this.#listedVersions) return;
    this.#listedVersions = key;
    say(this.#count, count(versions.length, 'version'));
    const items = versions.map((one) =>
      h('li', {}, h('a', { href: `#/job/${one.jobID}` }, versionTime(one)), ` ${stateName(one.state)}`),
    );
    fill(this.#versions, items);
  }

  #setInterval() {
    const { name, every } = this.report;
    const text = prompt(`How often should ${name} be checked? ${intervalHint}`, every);
    if (text !== null) this.#change('/interval', { every: text.trim() });
  }

  #remove() {
    const { name, every } = this.report;
    const question = `Remove the name “${name}”${every ? ' and its schedule' : ''}?`;
    const effects = 'URLs with this name stop working. Its versions stay as ordinary jobs.';
    if (confirm(`${question} ${effects}`)) this.#change('', undefined, 'DELETE');
  }

  /**
   * @param {string} action the end of the route
   * @param {object} [body]
   */
  async #change(action, body, method = 'POST') {
    const before = this.report;
    say(this.#problem, '');
    say(this.#outcome, '');
    try {
      /** @type {{ unconfirmed?: { message: string }[], consequences?: string[] }} */
      const { unconfirmed, consequences } = await send(`/names/${before.name}${action}`, body, method);
      // A removed name has no row in which to show this.
      if (unconfirmed?.length) alert(unconfirmed.map(({ message }) => sentence(message)).join('\n'));
      if (consequences) alert(consequences.map(sentence).join('\n'));
      if (action === '/run') this.#beforeRun = before;
      await this.changed();
    } catch (error) {
      say(this.#problem, sentence(/** @type {Error} */ (error).message));
    }
  }
}
