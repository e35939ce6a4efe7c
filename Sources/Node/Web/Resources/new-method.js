// @ts-check
// Offers the compositing method only while it has an effect, and says which outputs it does not affect.
import { uncomposited, usesMethod } from './compositing.js';
import { h, say } from './dom.js';

export class MethodField {
  #note = h('p', { class: 'small soft method-note', id: 'note-select' });

  /** @param {any} field */
  constructor(field) {
    this.field = field;
    field.closest('.rule').append(this.#note);
    field.setAttribute('aria-describedby', `${field.getAttribute('aria-describedby')} note-select`);
  }

  /**
   * Adapts the field to a draft.
   * @param {import('./new-request.js').Draft} draft
   * @returns {import('./new-request.js').Draft} the draft without a method that has no effect
   */
  apply(draft) {
    const [names, isUsed] = [uncomposited(draft.inputs).join(', '), usesMethod(draft.inputs)];
    this.field.disabled = !isUsed;
    const note = isUsed
      ? `This method does not affect ${names}, whose formula has its own statistic.`
      : 'Not used. To combine the dates differently, edit the statistic in the formula.';
    say(this.#note, names && note);
    if (isUsed) return draft;
    const { select, ...inputs } = draft.inputs;
    return { ...draft, inputs };
  }
}
