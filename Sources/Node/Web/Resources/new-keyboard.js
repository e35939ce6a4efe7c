// @ts-check
// The keyboard in the form: Enter applies an edit, links skip long runs of controls, and Tab indents code.
import { h } from './dom.js';

const indent = '    ';

/**
 * Returns a link that moves the focus. It is visible only while it has the focus itself.
 * @param {string} text
 * @param {() => HTMLElement} target
 */
function skipLink(text, target) {
  const onclick = (/** @type {Event} */ event) => {
    event.preventDefault();
    target().focus();
  };
  return h('a', { class: 'jump', href: '#/new', onclick }, text);
}

/**
 * Returns the edit that Tab makes in a text: the range to replace, and its new text.
 * @param {string} code
 * @param {number} start of the selection
 * @param {number} end of the selection
 * @param {boolean} isOutward whether Shift is held
 */
export function indentation(code, start, end, isOutward) {
  const from = code.slice(0, start).lastIndexOf('\n') + 1;
  if (start === end && !isOutward) {
    return { from: start, to: end, text: indent.slice((start - from) % indent.length) };
  }
  // A selection that ends with a line break does not include the next line.
  const last = end > start && code[end - 1] === '\n' ? end - 1 : end;
  const to = `${code}\n`.indexOf('\n', last);
  const lines = code.slice(from, to);
  const text = isOutward ? lines.replace(/^( {1,4}|\t)/gm, '') : lines.replace(/^(?=.)/gm, indent);
  return { from, to, text };
}

/**
 * Lets Tab indent code. It moves the focus after Escape, and while the user only tabs through the form.
 * @param {HTMLTextAreaElement} field
 */
function indentByTab(field) {
  let isPassing = false;
  const hint = 'Tab indents. To leave the field, press Escape and then Tab.';
  field.closest('.rule')?.append(h('p', { class: 'small soft', id: 'help-python-keys' }, hint));
  field.setAttribute('aria-describedby', 'help-python-keys');
  // A Tab that is pressed elsewhere may bring the focus here.
  field.form?.addEventListener('keydown', ({ key, target }) => {
    if (target !== field) isPassing = key === 'Tab';
  });
  field.form?.addEventListener('keyup', ({ target }) => {
    if (target !== field) isPassing = false;
  });
  field.addEventListener('pointerdown', () => (isPassing = false));
  field.addEventListener('keydown', (event) => {
    if (!['Tab', 'Shift'].includes(event.key)) isPassing = event.key === 'Escape';
    if (event.key !== 'Tab' || isPassing || event.ctrlKey || event.altKey || event.metaKey) return;
    const { value, selectionStart: start, selectionEnd: end } = field;
    const { from, to, text } = indentation(value, start, end, event.shiftKey);
    // Where there is nothing to remove, Shift+Tab leaves the field.
    if (text === value.slice(from, to)) return;
    event.preventDefault();
    field.setSelectionRange(from, to);
    // Unlike a new value, this command keeps the field's own undo history.
    document.execCommand(text ? 'insertText' : 'delete', false, text);
    const caret = Math.max(from, end + text.length - (to - from));
    field.setSelectionRange(start === end ? caret : from, caret);
  });
}

/** @param {Record<string, any>} parts of the page */
export function adaptKeyboard({ page, form, start }) {
  // Without a submit button, Enter in a field only confirms its value, which fires `change`.
  start.type = 'button';
  form.addEventListener('submit', (/** @type {Event} */ event) => event.preventDefault());
  page.prepend(
    skipLink('Skip to the form', () => form.querySelector('[name=question]:checked')),
    skipLink('Skip to Start', () => start),
  );
  form.querySelector('.asked').after(skipLink('Skip the other options', () => start));
  indentByTab(form.elements.python);
}
