// @ts-check
// Undo and redo in the form: their buttons and keys, and which changes make one step.
import { h } from './dom.js';
import { DraftHistory } from './new-history.js';

/** @typedef {import('./new-draft.js').Values} Values */

/** The history outlives the page, so that a reset, a link or *Edit a copy* can be undone too. */
const steps = new DraftHistory();

/** These fields keep the keys for their own text. */
const textFields = 'textarea, input:is(:not([type]), [type=text], [type=search], [type=number]), dialog *';

/**
 * Returns -1 for the keys of undo, 1 for those of redo, and otherwise undefined.
 * @param {Pick<KeyboardEvent, 'key' | 'code' | 'ctrlKey' | 'metaKey' | 'altKey' | 'shiftKey'>} event
 */
export function directionOf({ key, code, ctrlKey, metaKey, altKey, shiftKey }) {
  if (!(ctrlKey || metaKey) || altKey) return undefined;
  // Z moves between Latin layouts. Other scripts have no Z, so the position of the key counts there.
  const letter = (/^[ -~]$/.test(key) ? key : code.replace('Key', '')).toLowerCase();
  if (letter === 'z') return shiftKey ? 1 : -1;
  return letter === 'y' && ctrlKey && !shiftKey ? 1 : undefined;
}

export class Undo {
  /**
   * The field that is being typed in or dragged. All its changes make one step.
   * @type {{ field: any, hasStep: boolean } | undefined}
   */
  #gesture;
  /**
   * What has changed the form since the last record.
   * @type {'user' | 'form' | undefined}
   */
  #cause;

  /**
   * @param {Record<string, any>} parts of the page
   * @param {object} callbacks
   * @param {() => Values} callbacks.read
   * @param {(values: Values) => void} callbacks.restore
   * @param {() => boolean} callbacks.cancel ends an unfinished drawing, and returns whether there was one
   * @param {AbortSignal} signal ends the listener of the keys
   */
  constructor({ page, reset }, callbacks, signal) {
    this.callbacks = callbacks;
    const button = { type: 'button', class: 'link' };
    this.back = h('button', { ...button, title: 'Ctrl+Z', onclick: () => this.#move(-1) }, 'Undo');
    this.forth = h('button', { ...button, title: 'Ctrl+Shift+Z', onclick: () => this.#move(1) }, 'Redo');
    const row = h('div', { class: 'undo' }, this.back, this.forth);
    reset.replaceWith(row);
    row.append(reset);
    page.addEventListener('input', (/** @type {Event} */ { target }) => this.#continue(target), true);
    page.addEventListener('input', () => this.note(true));
    page.addEventListener('change', (/** @type {Event} */ { target, isTrusted }) => {
      const field = this.#gesture?.field;
      // A date reports a change after each digit, and a period reports changes of its formula.
      if (field?.type === 'date' && isTrusted) return;
      if (target === field || field !== document.activeElement) this.#finish();
    });
    // A date also loses the focus between its own parts, so `focusout` would split its step.
    const leave = (/** @type {Event} */ { target }) => target !== this.#gesture?.field && this.#finish();
    for (const name of ['focusin', 'click']) page.addEventListener(name, leave, true);
    document.addEventListener('keydown', (event) => this.#press(event), { signal });
    this.note(true);
  }

  /**
   * Records the form as soon as the running code has finished changing it.
   * @param {boolean} isEdit false for values that the form has proposed, which belong to the current step
   */
  note(isEdit) {
    if (!this.#cause) queueMicrotask(() => this.#record());
    if (this.#cause !== 'user') this.#cause = isEdit ? 'user' : 'form';
  }

  #record() {
    if (!this.#cause) return;
    const [values, gesture] = [this.callbacks.read(), this.#gesture];
    if (this.#cause === 'form' || gesture?.hasStep) steps.amend(values);
    else if (steps.add(values) && gesture) gesture.hasStep = true;
    this.#cause = undefined;
    const focused = document.activeElement;
    [this.back.disabled, this.forth.disabled] = [!steps.canMove(-1), !steps.canMove(1)];
    // A disabled button would lose the focus.
    if (focused === this.back && this.back.disabled) this.forth.focus();
    if (focused === this.forth && this.forth.disabled) this.back.focus();
  }

  /** @param {EventTarget | null} field */
  #continue(field) {
    if (field !== this.#gesture?.field) this.#gesture = { field, hasStep: false };
  }

  #finish() {
    this.#record();
    this.#gesture = undefined;
  }

  /** @param {KeyboardEvent} event */
  #press(event) {
    const direction = directionOf(event);
    if (!direction || /** @type {Element} */ (event.target).matches?.(textFields)) return;
    // The browser would undo the typing in a field that has lost the focus.
    event.preventDefault();
    this.#move(direction);
  }

  /** @param {-1 | 1} direction */
  #move(direction) {
    if (this.callbacks.cancel()) return;
    this.#finish();
    const values = steps.move(direction);
    if (!values) return;
    const { address, ...restored } = values;
    this.callbacks.restore(restored);
    this.#cause = 'form';
    this.#record();
  }
}
