// @ts-check
// The threshold of a condition, which is dragged on the histogram of the values that it compares.
//
// The values come once for each view, as a grey image. A drag paints from that image and sends no request.
import { fill, h, say } from './dom.js';
import { histogram } from './histogram.js';
import { sentence } from './job-words.js';
import { hectaresText } from './legend.js';
import { disclose } from './new-draft.js';
import { boundsOn, imageURL, loadPreview } from './preview-image.js';
import { comparisonOf, operandRequest, withCondition, withThreshold } from './threshold-formula.js';

/**
 * @typedef {import('./preview-loader.js').Preview} Preview
 * @typedef {import('./preview-loader.js').Query} Query
 * @typedef {object} Values
 * @property {import('./histogram.js').Bars} bars
 * @property {number} low the value of black
 * @property {number} high the value of white
 * @property {ImageData} grey
 * @property {any} bounds of Leaflet
 */

/** Leaflet, which has no types here. @type {any} */
const L = Reflect.get(window, 'L');

/** @param {Preview} preview */
async function pixelsOf(preview) {
  const image = h('img', { src: imageURL(preview) });
  await image.decode();
  const { naturalWidth: width, naturalHeight: height } = image;
  const context = h('canvas', { width, height }).getContext('2d');
  context.drawImage(image, 0, 0);
  return context.getImageData(0, 0, width, height);
}

export class Threshold {
  #add = h('button', { type: 'button', onclick: () => this.#addCondition() }, 'Set a threshold');
  #slider = h('input', { type: 'range', 'aria-label': 'Threshold' });
  #flip = h('button', { type: 'button', class: 'link', onclick: () => this.#invert() }, 'Invert');
  #chart = h('div', {});
  #text = h('output', { class: 'small', 'aria-live': 'off' });
  #problem = h('p', { class: 'small soft', role: 'status' });
  #tool = h(
    'div',
    { hidden: true },
    h('div', { class: 'threshold-chart' }, this.#chart, this.#slider),
    h('div', { class: 'split' }, this.#text, this.#flip),
    this.#problem,
  );
  element = h('div', { class: 'threshold' }, this.#add, this.#tool);
  /** @type {{ preview: Preview, inputs: Record<string, any> } | undefined} */
  #shown;
  /** @type {import('./threshold-formula.js').Comparison | undefined} */
  #comparison;
  /** @type {Values | undefined} */
  #values;
  /**
   * The image that is painted during a drag.
   * @type {any}
   */
  #painted;
  #isDragging = false;
  #asked = '';
  #running = new AbortController();

  /**
   * @param {any} map of Leaflet
   * @param {string} pane of the draft
   * @param {HTMLTextAreaElement} field with the formulas
   * @param {string} session
   */
  constructor(map, pane, field, session) {
    this.map = map;
    this.pane = pane;
    this.field = field;
    this.session = session;
    this.#slider.addEventListener('input', () => this.#move());
    this.#slider.addEventListener('change', () => this.#commit());
    // A drag that returns to its start causes no change, and no preview follows.
    this.#slider.addEventListener('pointerup', () => {
      if (this.#slider.valueAsNumber === this.#comparison?.value) this.#unpaint();
      this.#isDragging = false;
    });
  }

  /**
   * Offers the tool that suits a preview.
   * @param {Query} query
   * @param {Preview} preview
   * @param {boolean} isFinal
   */
  async follow({ inputs, view }, preview, isFinal) {
    const { output, period, legend } = preview;
    const own = inputs.expressions?.find((/** @type {any} */ { name }) => name === output);
    // The outputs of a function are not those of the formulas.
    const isEditable = !inputs.function && (!own || this.field.value.includes(own.formula));
    const comparison = isEditable && own && legend.hasAreas ? comparisonOf(own.formula) : undefined;
    if (this.#isDragging) return;
    [this.#shown, this.#comparison] = [{ preview, inputs }, comparison];
    this.#add.hidden = !isEditable || Boolean(legend.hasAreas) || !preview.histogram?.counts.length;
    this.#tool.hidden = !comparison;
    if (isFinal || !comparison) this.#unpaint();
    if (!comparison) return;
    const { bbox, width, height } = view;
    const query = {
      inputs: operandRequest(inputs, output, comparison.operand),
      view: { bbox, width, height, output, period, colormap: 'grey', session: this.session },
    };
    if (JSON.stringify(query) !== this.#asked) {
      this.#values = undefined;
      if (isFinal) await this.#load(query);
    }
    this.#draw();
  }

  /** Whether the map shows the result of a drag, and not the node's image. */
  get isPainted() {
    return Boolean(this.#painted);
  }

  /** Withdraws the tool until the next preview, because its formula or its view is no longer known. */
  clear() {
    this.#running.abort();
    this.#unpaint();
    [this.#asked, this.#isDragging, this.#values, this.#comparison] = ['', false, undefined, undefined];
    this.#add.hidden = this.#tool.hidden = true;
  }

  /** @param {Query} query */
  async #load({ inputs, view }) {
    this.#running.abort();
    const { signal } = (this.#running = new AbortController());
    this.#asked = JSON.stringify({ inputs, view });
    say(this.#problem, '');
    this.#draw();
    const waits = (/** @type {string} */ wait) => say(this.#problem, sentence(wait));
    try {
      /** @type {import('./histogram.js').Bars} */
      const bars = (await loadPreview({ inputs, view }, signal, waits)).histogram ?? { counts: [] };
      const { low = 0, high = 0 } = bars;
      const range = low < high ? [low, high] : undefined;
      const preview = await loadPreview({ inputs, view: { ...view, range } }, signal, waits);
      say(this.#problem, '');
      const grey = await pixelsOf(preview);
      signal.throwIfAborted();
      this.#values = { bars, low, high, grey, bounds: boundsOn(this.map, preview) };
    } catch (error) {
      if (signal.aborted) return;
      this.#asked = '';
      say(this.#problem, `There is no histogram. ${sentence(/** @type {Error} */ (error).message)}`);
    }
  }

  #draw() {
    const [values, comparison] = [this.#values, this.#comparison];
    if (!comparison || this.#isDragging) return;
    this.#slider.disabled = !values?.bars.counts.length;
    if (values) {
      // Steps are powers of ten, so that the formula gets short numbers.
      const step = 10 ** Math.floor(Math.log10((values.high - values.low || 1) / 50));
      const ends = [Math.min(values.low, comparison.value), Math.max(values.high, comparison.value)];
      const [min, max] = [Math.floor(ends[0] / step), Math.ceil(ends[1] / step)].map((steps) =>
        Number((steps * step).toPrecision(12)),
      );
      Object.assign(this.#slider, { min, max, step, value: comparison.value });
    }
    const { numbers, approximate } = this.#shown?.preview ?? {};
    const yes = numbers?.view.classes?.find(({ value }) => value === 1);
    const area = hectaresText(yes?.hectares ?? 0, Boolean(approximate?.length));
    // The area of a longer formula is not that of its comparison.
    this.#describe(comparison.value, comparison.isAlone && numbers ? area : '');
  }

  /**
   * @param {number} value
   * @param {string} [area]
   */
  #describe(value, area) {
    const { operand = '', operator = '' } = this.#comparison ?? {};
    fill(this.#text, `${operand} ${operator} ${value}`, area && [': ', h('b', {}, area)]);
    const bars = this.#values?.bars;
    // The square root keeps a small lake visible beside the land.
    const flattened = bars ? { ...bars, counts: bars.counts.map(Math.sqrt) } : null;
    const axis = { low: Number(this.#slider.min), high: Number(this.#slider.max) };
    const isYes = (/** @type {number} */ bar) => bar > value === operator.startsWith('>');
    fill(
      this.#chart,
      histogram(flattened, axis, (bar) => (isYes(bar) ? this.#yes : 'var(--line-strong)')),
    );
  }

  get #yes() {
    return this.#shown?.preview.legend.colours.at(-1) ?? '#000000';
  }

  #move() {
    const value = this.#slider.valueAsNumber;
    this.#isDragging = true;
    this.#edit({ value });
    const hectares = this.#comparison?.isAlone ? this.#paint(value) : undefined;
    this.#describe(value, hectares === undefined ? '' : hectaresText(hectares, true));
  }

  /**
   * Paints the pixels that meet the condition in place of the draft's image.
   * @param {number} value
   * @returns {number | undefined} their approximate area in hectares
   */
  #paint(value) {
    if (!this.#values) return undefined;
    const { grey, low, high, bounds } = this.#values;
    const { width, height, data } = grey;
    if (!this.#painted) {
      const canvas = h('canvas', { width, height, class: 'dragged' });
      this.#painted = L.svgOverlay(canvas, bounds, { pane: this.pane }).addTo(this.map);
    }
    const image = new ImageData(width, height);
    const pixels = new Uint32Array(image.data.buffer);
    const channels = [1, 3, 5].map((at) => Number.parseInt(this.#yes.slice(at, at + 2), 16));
    const [colour] = new Uint32Array(Uint8Array.from([...channels, 255]).buffer);
    const level = Math.round((255 * (value - low)) / (high - low));
    const operator = this.#comparison?.operator ?? '';
    const [isAbove, takesEqual] = [operator.startsWith('>'), operator.endsWith('=')];
    let [valid, yes] = [0, 0];
    for (let pixel = 0; pixel < pixels.length; pixel += 1) {
      if (!data[4 * pixel + 3]) continue;
      valid += 1;
      const shade = data[4 * pixel];
      if (shade === level ? !takesEqual : shade > level !== isAbove) continue;
      pixels[pixel] = colour;
      yes += 1;
    }
    this.#painted.getElement().getContext('2d').putImageData(image, 0, 0);
    const all = this.#shown?.preview.numbers?.view.hectares;
    return all && valid ? (all * yes) / valid : undefined;
  }

  #unpaint() {
    this.#painted?.remove();
    this.#painted = undefined;
  }

  /** @param {{ operator?: string, value?: number }} change */
  #edit(change) {
    this.field.value = withThreshold(this.field.value, this.#shown?.preview.output ?? '', change);
  }

  #commit() {
    this.#isDragging = false;
    this.field.dispatchEvent(new Event('input', { bubbles: true }));
    this.field.dispatchEvent(new Event('change', { bubbles: true }));
  }

  #invert() {
    const operator = this.#comparison?.operator ?? '';
    this.#edit({ operator: (operator.startsWith('>') ? '<' : '>') + operator.slice(1) });
    this.#commit();
  }

  #addCondition() {
    if (!this.#shown) return;
    this.field.value = withCondition(this.field.value, this.#shown.preview, this.#shown.inputs.select);
    this.#add.hidden = true;
    disclose(this.field);
    this.#commit();
  }
}
