// @ts-check
// A list of suggestions below a text field (WAI-ARIA Authoring Practices, combobox with manual selection).
// No option is active until the user presses an arrow key, so Enter and Tab keep their usual meaning.
import { fill, h, say } from './dom.js';
import { count } from './new-choice.js';

/**
 * @typedef {object} Suggestion
 * @property {string} name
 * @property {string} about
 * @property {() => void} accept
 */

export class Suggestions {
  /** @type {Suggestion[]} */
  #shown = [];
  #active = -1;
  #field;
  #suggest;
  #list;
  #status = h('span', { class: 'announced', role: 'status' });

  /**
   * @param {HTMLInputElement | HTMLTextAreaElement} field needs an id and a parent
   * @param {string} label of the list
   * @param {(isAsked: boolean) => Suggestion[]} suggest `isAsked` is false while the user is only typing
   */
  constructor(field, label, suggest) {
    this.#field = field;
    this.#suggest = suggest;
    const id = `${field.id}-suggestions`;
    const list = { id, class: 'suggestions', role: 'listbox', 'aria-label': label, tabindex: '-1' };
    // The field keeps the focus and its caret during a click.
    this.#list = h('ul', { ...list, onmousedown: (/** @type {Event} */ event) => event.preventDefault() });
    field.after(this.#list, this.#status);
    field.setAttribute('aria-autocomplete', 'list');
    field.setAttribute('aria-controls', id);
    // ARIA in HTML allows a text area no other role than its own.
    if (this.#isLine) field.setAttribute('role', 'combobox');
    else field.setAttribute('aria-haspopup', 'listbox');
    field.addEventListener('input', (event) => {
      const isTyped = /^(insert(Composition)?Text|delete)/.test(/** @type {InputEvent} */ (event).inputType);
      this.#show(isTyped ? suggest(false) : []);
    });
    field.addEventListener('keydown', (event) => this.#press(/** @type {KeyboardEvent} */ (event)));
    for (const type of ['blur', 'pointerdown']) field.addEventListener(type, () => this.close());
    this.close();
  }

  get #isLine() {
    return this.#field instanceof HTMLInputElement;
  }

  open(isAsked = true) {
    this.#show(this.#suggest(isAsked));
  }

  close() {
    this.#show([]);
  }

  /** @param {Suggestion[]} suggestions */
  #show(suggestions) {
    const [field, list] = [this.#field, this.#list];
    this.#shown = suggestions;
    const options = suggestions.map(({ name, about }, place) =>
      h(
        'li',
        { id: `${list.id}-${place}`, role: 'option', onclick: () => this.#accept(place) },
        h('code', {}, name),
        ' ',
        h('small', { class: 'small soft' }, about),
      ),
    );
    fill(list, options).hidden = !options.length;
    if (this.#isLine) field.setAttribute('aria-expanded', String(options.length > 0));
    say(this.#status, options.length ? `${count(options.length, 'suggestion')}. Use the arrow keys.` : '');
    this.#activate(-1);
    if (!options.length) return;
    list.style.top = `${field.offsetTop + field.offsetHeight}px`;
    list.scrollTop = 0;
    list.scrollIntoView({ block: 'nearest' });
  }

  /** @param {number} place -1 for none */
  #activate(place) {
    this.#list.children[this.#active]?.removeAttribute('aria-selected');
    this.#active = place;
    const option = this.#list.children[place];
    option?.setAttribute('aria-selected', 'true');
    option?.scrollIntoView({ block: 'nearest' });
    if (option) this.#field.setAttribute('aria-activedescendant', option.id);
    else this.#field.removeAttribute('aria-activedescendant');
  }

  /** @param {number} place */
  #accept(place) {
    this.#shown[place].accept();
    this.close();
  }

  /** @param {KeyboardEvent} event */
  #press(event) {
    // These keys belong to an input method while it composes a character.
    if (event.isComposing) return;
    const { key, ctrlKey, shiftKey } = event;
    const { length } = this.#shown;
    if ((key === ' ' && ctrlKey) || (key === 'ArrowDown' && !length && this.#isLine)) this.open();
    else if (!length) return;
    else if (key === 'Escape') this.close();
    else if (key === 'ArrowDown' && !shiftKey) this.#activate((this.#active + 1) % length);
    else if (key === 'ArrowUp' && !shiftKey) this.#activate((this.#active > 0 ? this.#active : length) - 1);
    else if (['Enter', 'Tab'].includes(key) && !shiftKey && this.#active >= 0) this.#accept(this.#active);
    else {
      if (/^(Arrow|Page|Home|End|Enter)/.test(key)) this.close();
      return;
    }
    event.preventDefault();
    event.stopPropagation();
  }
}
