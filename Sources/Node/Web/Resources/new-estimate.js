// Says what a job would be while its reader still chooses. One question at a time, the latest one last.
import { h, fill, say, amount, range } from './dom.js';
import { send } from './api.js';
import { sentence } from './job-words.js';

/** Milliseconds without a change before the node is asked. */
const pause = 900;
/** An answer that took longer than this, in milliseconds, is not asked for again by itself. */
const patience = 10000;

/** The estimate below the form. */
export class Estimate {
  /**
   * @param {HTMLElement} element
   * @param {(answer: object) => void} answered
   */
  constructor(element, answered) {
    Object.assign(this, { element, answered, isSlow: false, isAsking: false });
  }

  /** Shows a sentence in place of an estimate, and forgets what was to be asked. */
  say(text) {
    this.#forget();
    fill(this.element, text);
  }

  /**
   * Asks soon, if it was quick before.
   * @param {object} inputs a request
   */
  follow(inputs) {
    this.#forget();
    this.inputs = inputs;
    if (this.isSlow) {
      const again = h('button', { type: 'button', class: 'quiet small' }, 'Estimate again');
      again.addEventListener('click', () => this.ask(inputs));
      fill(this.element, 'The selection has changed. ', again);
      return;
    }
    this.timer = setTimeout(() => this.ask(inputs), pause);
  }

  /**
   * @param {object} inputs a request
   */
  async ask(inputs) {
    this.#forget();
    this.inputs = inputs;
    if (this.isAsking) return;
    this.isAsking = true;
    const began = performance.now();
    say(this.element, 'Estimating…');
    let answer;
    let problem;
    try {
      answer = await send('/processes/mosaic/estimate', { inputs });
    } catch (error) {
      problem = error;
    }
    this.isAsking = false;
    this.isSlow = performance.now() - began > patience;
    if (this.inputs === inputs) this.#show(answer, problem);
    else if (this.inputs) this.follow(this.inputs);
  }

  #forget() {
    clearTimeout(this.timer);
    this.inputs = null;
  }

  #show(answer, problem) {
    if (problem) {
      fill(this.element, h('span', { class: 'error' }, problem.message));
      return;
    }
    // The search has named its holes, above the scenes.
    const warnings = answer.warnings.filter((text) => !text.includes('expected passes'));
    const lines = warnings.map((text) => h('div', { class: 'warning small' }, sentence(text)));
    const tasks = `${answer.tasks} task${answer.tasks === 1 ? '' : 's'}`;
    fill(
      this.element,
      h('b', { class: 'num' }, range(answer.seconds)),
      h('span', { class: 'num' }, ` · ${tasks} · ${amount(answer.inputBytes, 'B')} to read`),
      h('span', { class: 'num soft' }, ` · ${amount(answer.pixels, 'px').replace(' ', '\u00a0')} in ${answer.crs}`),
      lines.length > 0 && h('div', { class: 'warnings', tabIndex: 0 }, lines),
    );
    this.answered(answer);
  }
}
