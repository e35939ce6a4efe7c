// @ts-check
// The chips of indices and bands, which follow the bands of the scenes.
import { h } from './dom.js';

/**
 * @param {string} value
 * @param {string} title
 * @param {string} text
 * @param {string[]} [inputs] the bands from which it is computed, unless it is a band itself
 */
export const chip = (value, title, text, inputs = undefined, checked = false) =>
  h(
    'label',
    { title, data: inputs && { inputs: inputs.join(' ') } },
    h('input', { type: 'checkbox', name: 'index', value, checked }),
    h('span', {}, text),
  );

/** @param {HTMLFormElement} form */
function chipsOf(form) {
  const boxes = [...form.querySelectorAll('input')].filter(({ name }) => name === 'index');
  return boxes.map(({ value, checked, parentElement }) => {
    const label = /** @type {HTMLElement} */ (parentElement);
    const [inputs, isLacking] = [label.dataset.inputs?.split(' '), label.classList.contains('lacking')];
    return { name: value, checked, label, inputs, isLacking };
  });
}

/**
 * Returns the bands that the scenes have, or may have.
 * @param {HTMLFormElement} form
 */
export const bandsOf = (form) =>
  chipsOf(form)
    .filter(({ inputs, isLacking }) => !inputs && !isLacking)
    .map(({ name }) => name);

/**
 * Returns whether the scenes may have a band, or the bands of an index.
 * @param {HTMLFormElement} form
 * @param {string} name
 */
export const isAvailable = (form, name) => chipsOf(form).some((one) => one.name === name && !one.isLacking);

/**
 * Returns the ticked bands and indices that the scenes lack.
 * @param {HTMLFormElement} form
 */
export const lackingChoices = (form) =>
  chipsOf(form)
    .filter(({ checked, isLacking }) => checked && isLacking)
    .map(({ label }) => label.textContent);

/**
 * Offers the bands of the scenes. No chip is ever removed, because a restored draft may tick it again.
 * @param {HTMLFormElement} form
 * @param {string[]} bands
 * @param {boolean} isAll whether the scenes have no other bands
 */
export function showBands(form, bands, isAll) {
  const offered = chipsOf(form).map(({ name }) => name);
  for (const name of bands.filter((name) => !offered.includes(name))) {
    const added = chip(name, 'A band of the scenes', name);
    added.classList.add('uncommon');
    form.querySelector('.bands .chips')?.append(added);
  }
  for (const { name, label, inputs } of chipsOf(form)) {
    const isThere = bands.includes(name) || inputs?.every((band) => bands.includes(band));
    label.classList.toggle('lacking', !isThere && (isAll || label.classList.contains('uncommon')));
  }
}
