// @ts-check
// The controls of the draft's layer: output, period, legend, stretch, opacity, and the state of the preview.
import { fill, h, say } from './dom.js';
import { sentence } from './job-words.js';
import { outputTitle } from './legend.js';
import { ColourKey } from './map-colours.js';
import { nodataKey } from './nodata-layer.js';

/**
 * @param {HTMLSelectElement} select
 * @param {string[]} names
 * @param {string | undefined} chosen
 * @param {(name: string) => string} titleOf
 */
function offer(select, names, chosen, titleOf) {
  // Replacing the options would close a list that the user has opened.
  if (String([...select.options].map(({ value }) => value)) !== String(names)) {
    fill(
      select,
      names.map((value) => h('option', { value }, titleOf(value))),
    );
  }
  select.value = chosen ?? '';
  select.hidden = names.length < 2;
}

export class PreviewPanel {
  /**
   * The output that the user wants to see.
   * @type {string | undefined}
   */
  output;
  /**
   * The period that the user wants to see.
   * @type {string | undefined}
   */
  period;
  badge = h('span', { class: 'small soft preview-state', role: 'status' });
  opacity = h('input', { type: 'range', min: '0', max: '1', step: '0.05', value: '1' });
  keep = h('button', { type: 'button', class: 'link', hidden: true }, 'Use these colours in the job');
  again = h('button', { type: 'button', class: 'link', hidden: true }, 'Try again');
  numbers = h('div', { class: 'numbers', role: 'group', 'aria-label': 'Numbers', tabindex: '0' });
  #outputs = h('select', { 'aria-label': 'Previewed output' });
  #periods = h('select', { 'aria-label': 'Previewed period' });
  #message = h('p', { class: 'small preview-message', role: 'status' });
  #reasons = h('ul', { class: 'small soft approximate' });
  #controls = h('div', { class: 'view', hidden: true });
  element = h('div', { class: 'preview' }, this.#message, this.again, this.#controls);

  /**
   * @param {any} map of Leaflet
   * @param {() => void} changed is called after each choice of the user
   * @param {{ threshold: HTMLElement, land: HTMLElement }} parts
   */
  constructor(map, changed, { threshold, land }) {
    this.colours = new ColourKey(map, undefined, undefined, changed);
    this.#outputs.addEventListener('change', () => {
      this.output = this.#outputs.value;
      changed();
    });
    this.#periods.addEventListener('change', () => {
      this.period = this.#periods.value;
      changed();
    });
    this.opacity.addEventListener('input', changed);
    const opacity = h('label', { class: 'opacity' }, 'Opacity', this.opacity, nodataKey());
    fill(
      this.#controls,
      this.#outputs,
      this.#periods,
      this.colours.element,
      this.keep,
      threshold,
      this.numbers,
      opacity,
      land,
      this.#reasons,
    );
  }

  /** @param {import('./preview-layer.js').Choices} choices */
  choose({ output, period, range, colormap }) {
    [this.output, this.period] = [output, period];
    this.colours.forget();
    if (output && range) this.colours.adopt(output, range, colormap);
  }

  /** @param {import('./preview-loader.js').Preview | undefined} preview */
  show(preview) {
    this.#controls.hidden = !preview;
    if (!preview) return;
    this.output = preview.output;
    if (this.period !== preview.period) this.period = undefined;
    offer(this.#outputs, preview.outputs, preview.output, outputTitle);
    offer(this.#periods, preview.periods, preview.period, (name) => name.replace('_', ' to '));
    this.colours.show(preview.legend, preview.output, preview.histogram ?? { counts: [] });
    this.keep.hidden = !this.colours.query;
    fill(
      this.#reasons,
      preview.approximate.map((reason) => h('li', {}, sentence(reason))),
    );
  }

  /**
   * @param {'' | 'Updating…' | 'Exact' | 'Approximate' | 'Out of date'} state
   * @param {string} [message]
   */
  report(state, message = '') {
    say(this.badge, state);
    this.badge.dataset.state = state;
    say(this.#message, message);
    this.again.hidden = true;
  }
}
