// @ts-check
// The estimate of the job's size and duration. It plans the whole job, so it waits for the preview.
import { h, fill, say, amount, range } from './dom.js';
import { inquire } from './inquiry.js';
import { sentence } from './job-words.js';
import { count } from './new-choice.js';
import { seeFormula } from './new-rules.js';

/**
 * The response of `/processes/mosaic/estimate`.
 * @typedef {object} Answer
 * @property {number[]} seconds
 * @property {number} tasks
 * @property {number} inputBytes
 * @property {number} pixels
 * @property {string} crs
 * @property {number[]} [bbox]
 * @property {string[]} warnings
 * @property {{ id: string, date?: string, cloudCover?: number, outline: number[] }[]} scenes
 */

/** The milliseconds without a change or a preview before the request is sent. */
const pause = 900;
/** After an estimate that took more milliseconds, the next one waits for a click. */
const patience = 10000;

const rounded = new Intl.NumberFormat('en', { notation: 'compact', compactDisplay: 'long' });

export class Estimate {
  /** The current request as JSON, or empty if there is none. */
  #request = '';
  #isDue = false;
  #isHeld = false;
  #isRunning = false;
  #running = new AbortController();
  #isSlow = false;
  #hasFailed = false;
  #timer = 0;
  /** The warnings stay folded once the user has folded them. On a phone they would cover the form. */
  #warnings = h('details', { class: 'warning', open: innerWidth > 720 });

  /**
   * @param {HTMLElement} element
   * @param {(answer: Answer) => void} answered
   * @param {(message: string) => boolean} blame marks an error in a formula, and returns whether it is there
   */
  constructor(element, answered, blame) {
    this.element = element;
    this.answered = answered;
    this.blame = blame;
  }

  /**
   * Shows a text in place of an estimate.
   * @param {string} text
   */
  say(text) {
    [this.#request, this.#isDue] = ['', false];
    this.#running.abort();
    this.blame('');
    this.#schedule();
    say(this.element, text);
  }

  /**
   * Estimates a request soon, unless it is the current one.
   * @param {object} inputs
   */
  follow(inputs) {
    const request = JSON.stringify({ ...inputs, title: undefined });
    if (request === this.#request) return;
    [this.#request, this.#isDue] = [request, !this.#isSlow];
    this.#hasFailed = false;
    this.#running.abort();
    this.blame('');
    const again = h('button', { type: 'button', class: 'link', onclick: () => this.ask() }, 'Estimate again');
    fill(this.element, this.#isSlow ? ['The request has changed. ', again] : 'Estimating…');
    this.#schedule();
  }

  /** Estimates the current request soon, if its last estimate has failed. */
  retry() {
    if (!this.#hasFailed || !this.#request) return;
    [this.#hasFailed, this.#isDue] = [false, true];
    say(this.element, 'Estimating…');
    this.#schedule();
  }

  /** @param {boolean} isHeld whether a preview is being computed */
  hold(isHeld) {
    this.#isHeld = isHeld;
    this.#schedule();
  }

  #schedule() {
    clearTimeout(this.#timer);
    if (this.#isDue && !this.#isHeld) this.#timer = setTimeout(() => this.ask(), pause);
  }

  /** Estimates the current request now, or after the estimate that is running. */
  async ask() {
    const request = this.#request;
    if (!request) return;
    clearTimeout(this.#timer);
    say(this.element, 'Estimating…');
    this.#isDue = this.#isRunning;
    if (this.#isRunning) return;
    this.#isRunning = true;
    const began = performance.now();
    const waits = (/** @type {string} */ wait) => say(this.element, sentence(wait) || 'Estimating…');
    const running = (this.#running = new AbortController());
    const body = { inputs: JSON.parse(request) };
    const answer = await inquire('/processes/mosaic/estimate', body, waits, running.signal).catch((e) => e);
    this.#isRunning = false;
    this.#isSlow = performance.now() - began > patience && answer.status !== 0;
    if (request === this.#request) {
      [this.#isDue, this.#hasFailed] = [false, answer instanceof Error];
      const error = answer instanceof Error ? answer.message : '';
      const text = this.blame(error) ? seeFormula : sentence(error);
      if (text) fill(this.element, h('span', { class: 'error' }, text));
      else this.#show(answer);
    }
    this.#schedule();
  }

  /** @param {Answer} answer */
  #show(answer) {
    const field = document.querySelector('textarea:focus');
    const top = field?.getBoundingClientRect().top ?? 0;
    const wasInView = top > 0 && top < this.element.getBoundingClientRect().top;
    // The notes of the search already name the gaps.
    const warnings = answer.warnings.filter((text) => !text.includes('expected passes'));
    fill(
      this.element,
      h('b', { class: 'num' }, range(answer.seconds)),
      h(
        'span',
        { class: 'num' },
        ` · ${count(answer.tasks, 'task')} · ${amount(answer.inputBytes, 'B')} to read`,
      ),
      h('span', { class: 'num soft' }, ` · ${rounded.format(answer.pixels)} pixels in ${answer.crs}`),
      warnings.length > 0 && this.#warnings,
    );
    const lines = warnings.map((text) => h('p', {}, sentence(text)));
    fill(this.#warnings, h('summary', {}, count(lines.length, 'warning')), lines);
    // The warnings must not cover the formula that is being typed.
    if (wasInView) field?.scrollIntoView({ block: 'nearest' });
    this.answered(answer);
  }
}
