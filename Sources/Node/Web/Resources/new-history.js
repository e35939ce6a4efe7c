// @ts-check
// The successive states of the form, between which undo and redo move.

/** @typedef {import('./new-draft.js').Values} Values */

const maxSteps = 100;
/** These fields record what has happened to the draft, and are no part of it. */
const records = ['address', 'linked'];

/**
 * @param {Values} values
 * @param {Values | undefined} other
 */
const areEqual = (values, other) =>
  Object.keys({ ...values, ...other }).every(
    (name) => records.includes(name) || String(values[name]) === String(other?.[name]),
  );

export class DraftHistory {
  /** @type {Values[]} */
  #steps = [];
  #at = -1;

  /**
   * Adds a step, unless nothing has changed. The undone steps are then lost.
   * @param {Values} values
   * @returns {boolean} whether there is a new step
   */
  add(values) {
    if (areEqual(values, this.#steps[this.#at])) {
      this.amend(values);
      return false;
    }
    this.#steps = [...this.#steps.slice(0, this.#at + 1).slice(-maxSteps), values];
    this.#at = this.#steps.length - 1;
    return true;
  }

  /**
   * Replaces the current step, because its edit continues or the form has proposed other values.
   * @param {Values} values
   */
  amend(values) {
    this.#steps[this.#at] = values;
  }

  /** @param {-1 | 1} direction */
  canMove(direction) {
    return this.#next(direction) in this.#steps;
  }

  /**
   * @param {-1 | 1} direction
   * @returns {Values | undefined} the values to restore
   */
  move(direction) {
    if (!this.canMove(direction)) return undefined;
    this.#at = this.#next(direction);
    return this.#steps[this.#at];
  }

  /**
   * Skips the steps that have come to equal the current one, as when a letter was typed and deleted.
   * @param {-1 | 1} direction
   */
  #next(direction) {
    let at = this.#at + direction;
    while (at in this.#steps && areEqual(this.#steps[at], this.#steps[this.#at])) at += direction;
    return at;
  }
}
