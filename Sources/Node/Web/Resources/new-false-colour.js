// @ts-check
// The three channels of a false-colour image, which is the option `rgb` of a request.
import { h } from './dom.js';
import { isAvailable } from './new-bands.js';

const channels = { rgb_red: 'Red channel', rgb_green: 'Green channel', rgb_blue: 'Blue channel' };

/** The names of the channels' fields. */
export const channelFields = Object.keys(channels);

const presets = {
  'nir,red,green': 'colour infrared',
  'swir22,nir,red': 'shortwave infrared',
  'swir16,nir,blue': 'agriculture',
  'swir22,swir16,red': 'urban',
  'swir22,swir16,blue': 'geology',
};

/**
 * Returns the formulas of the three channels, or undefined if no false colour is wanted.
 * @param {HTMLFormElement} form
 * @throws {Error} if a channel is empty
 */
export function rgbOf(form) {
  const data = new FormData(form);
  if (!data.has('rgb')) return undefined;
  const formulas = channelFields.map((name) => String(data.get(name)).trim());
  if (formulas.includes('')) throw new Error('Enter a band for each of the three channels.');
  return formulas;
}

/**
 * Returns the values of the fields for the option `rgb`.
 * @param {string[] | null} rgb
 */
export function rgbFieldsOf(rgb) {
  if (!rgb) return {};
  return { rgb: ['on'], ...Object.fromEntries(channelFields.map((name, at) => [name, [rgb[at]]])) };
}

export class FalseColour {
  /** @type {HTMLInputElement} */
  #tick = h('input', { type: 'checkbox', name: 'rgb', 'aria-controls': 'channels' });
  /** @type {HTMLInputElement[]} */
  #inputs = Object.keys(presets)[0]
    .split(',')
    .map((value, place) => {
      const name = channelFields[place];
      const typing = { autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false' };
      return h('input', { id: name, name, value, ...typing, 'aria-describedby': 'problem-rgb' });
    });
  /** @type {HTMLSelectElement} */
  #preset = h(
    'select',
    { id: 'rgb-preset', onchange: () => this.#choose() },
    Object.entries(presets).map(([value, title]) => h('option', { value }, title)),
    h('option', { value: '', hidden: true }, 'custom'),
  );
  /** Stands among the chips of the indices. */
  chip = h('label', { title: 'An RGB image of any three bands' }, this.#tick, h('span', {}, 'False colour'));
  element = h(
    'div',
    { id: 'channels', class: 'rule channels', hidden: true },
    h('label', { for: 'rgb-preset' }, 'Band combination'),
    this.#preset,
    h(
      'div',
      {},
      Object.values(channels).map((title, place) =>
        h('div', {}, h('label', { for: channelFields[place] }, title), this.#inputs[place]),
      ),
    ),
    h('p', { class: 'error', id: 'problem-rgb', role: 'alert' }),
  );

  #choose() {
    for (const [place, band] of this.#preset.value.split(',').entries()) this.#inputs[place].value = band;
  }

  /** Shows the channels if they are wanted, and the preset that they match. */
  show() {
    const form = /** @type {HTMLFormElement} */ (this.#tick.form);
    const bands = this.#inputs.map(({ value }) => value.trim()).join();
    this.element.hidden = !this.#tick.checked;
    this.#preset.value = Object.hasOwn(presets, bands) ? bands : '';
    for (const option of this.#preset.options) {
      option.disabled = option.value.split(',').some((band) => !isAvailable(form, band));
    }
  }
}
