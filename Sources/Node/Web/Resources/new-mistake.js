// @ts-check
// Underlines a mistake in a formula. A field cannot style its text, so an invisible copy lies over it.
import { h } from './dom.js';
import { locateMistake } from './new-formulas.js';

/**
 * @param {HTMLTextAreaElement} field
 * @param {string} message an error message; an empty one removes the mark
 */
export function markMistake(field, message) {
  field.parentElement?.querySelector('.mistake')?.remove();
  const { value } = field;
  const place = locateMistake(value, message);
  if (!place) return;
  const mark = h('mark', {}, value.slice(...place) || ' ');
  const parts = [value.slice(0, place[0]), mark, `${value.slice(place[1])}\n`];
  const copy = h('div', { class: 'mistake', 'aria-hidden': 'true' }, parts);
  field.after(copy);
  const align = () => copy.scrollTo(0, field.scrollTop);
  field.onscroll = align;
  align();
}
