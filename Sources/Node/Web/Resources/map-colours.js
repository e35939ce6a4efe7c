// The colours of a mosaic on the map: what they mean, how often their values occur, and a choice of others.
import { h, fill, say } from './dom.js';
import { ask } from './api.js';
import { histogram } from './histogram.js';
import { classList, colormapTitle, colourAt, figure, isTrueColour, ramp, sensesOf, titleOf } from './legend.js';

/** Milliseconds after a movement of the map before values are counted. */
const pause = 250;

/** The colour maps that nodes have, asked for once. */
let known;
async function colormaps() {
  known ??= ask('/indices').then((offers) => offers.colormaps);
  try {
    return await known;
  } catch (error) {
    known = undefined;
    throw error;
  }
}

/**
 * Colours that a reader chose for an index.
 * @typedef {{ low: number, high: number, colormap: string, colours: string[] }} Choice
 */

/** The key of the index on the map. */
export class ColourKey {
  /** Choices by kind of index, so that the dates of a series stay comparable. @type {Map<string, Choice>} */
  #choices = new Map();
  #bars = null;

  /**
   * @param {L.Map} map
   * @param {string | undefined} job undefined for a preview, which comes with its histogram
   * @param {number[] | undefined} bbox where the mosaic lies
   * @param {() => void} changed
   */
  constructor(map, job, bbox, changed) {
    Object.assign(this, { map, job, bbox, changed });
    this.key = h('div', { class: 'key' });
    const end = (label) =>
      h('input', {
        'aria-label': label,
        inputmode: 'decimal',
        autocomplete: 'off',
        onchange: () => this.#type(),
      });
    [this.low, this.high] = [end('Value of the first colour'), end('Value of the last colour')];
    this.palette = h('select', { 'aria-label': 'Colour map', onchange: () => this.#choose() });
    this.problem = h('p', { class: 'error small', role: 'alert' });
    const fit = 'Stretch the colour map over the values in view';
    this.fit = h('button', { type: 'button', title: fit, onclick: () => this.#fit() }, 'Fit to view');
    this.reset = h('button', { type: 'button', class: 'quiet', onclick: () => this.#reset() }, 'Reset');
    this.tools = h(
      'div',
      { class: 'colours' },
      h('div', { class: 'ends' }, this.low, this.palette, this.high),
      this.problem,
      h('div', { class: 'row' }, this.fit, this.reset),
    );
    const brightness = { type: 'range', min: '0.5', max: '3', step: '0.1', value: '1' };
    this.brightness = h('input', { ...brightness, oninput: changed });
    this.light = h('label', { class: 'opacity' }, 'Brightness', this.brightness);
    this.element = h('div', {}, this.key, this.tools, this.light);
    this.move = () => this.#count();
    map.on('moveend', this.move);
    this.offered = this.#offer();
  }

  async #offer() {
    try {
      this.maps = await colormaps();
    } catch (error) {
      console.warn(`there is no choice of colours: ${error.message}`);
      return;
    }
    fill(
      this.palette,
      this.maps.map(({ name }) => h('option', { value: name }, colormapTitle(name))),
    );
    if (this.index) this.#show();
  }

  /**
   * @param {import('./legend.js').Index} index
   * @param {string} kind what it shows, whatever its date
   * @param {object | null} [bars] the histogram of the view, if it is known
   */
  show(index, kind, bars = null) {
    // A preview that arrives must not overwrite a limit that is being typed.
    const isTyping = kind === this.kind && [this.low, this.high].includes(document.activeElement);
    Object.assign(this, { index, kind });
    this.#bars = bars;
    this.tools.hidden = isTrueColour(index) || Boolean(index.classes) || (!this.job && index.kind === 'condition');
    this.light.hidden = !isTrueColour(index);
    if (isTyping) this.#draw();
    else this.#show();
    this.#count();
  }

  /** The CSS filter for the brightness of true colour, or an empty text. */
  get filter() {
    return this.light.hidden || this.brightness.value === '1' ? '' : `brightness(${this.brightness.value})`;
  }

  /** @param {string | undefined} kind */
  choiceOf(kind) {
    return this.#choices.get(kind);
  }

  /** Drops the colours that the user has chosen. */
  forget() {
    this.#choices.clear();
  }

  /**
   * Chooses the stretch of an index that is yet to be shown. It then comes in these colours.
   * @param {string} kind
   * @param {number[]} range
   * @param {string | undefined} colormap
   */
  adopt(kind, [low, high], colormap) {
    if (low < high) this.#choices.set(kind, { low, high, colormap });
  }

  /** The index in the colours that it has on the map. */
  get shown() {
    return { ...this.index, ...this.#choices.get(this.kind) };
  }

  /**
   * Takes the colours of a link; what it says wrongly stays as it is.
   * @param {string | null} range `0.2,0.8`
   * @param {string | null} colormap
   */
  async restore(range, colormap) {
    const [low, high] = (range ?? '').split(',').map(Number);
    if (!(low < high && Number.isFinite(high - low)) || isTrueColour(this.index)) return;
    await this.offered;
    if (this.maps?.some(({ name }) => name === colormap)) this.palette.value = colormap;
    this.#paint({ low, high });
  }

  /** What the address of a tile says of its colours; undefined: those of the job. */
  get query() {
    const choice = this.#choices.get(this.kind);
    return choice && { range: `${choice.low},${choice.high}`, colormap: choice.colormap };
  }

  #show() {
    const shown = this.shown;
    this.#draw();
    if (isTrueColour(shown)) return;
    [this.low.value, this.high.value] = [shown.low, shown.high].map(figure);
    this.palette.value = shown.colormap;
    this.reset.hidden = !this.query;
  }

  /** Draws the values and their colours, and leaves alone what is being typed. */
  #draw() {
    const shown = this.shown;
    fill(this.key, h('div', { class: shown.caption ? 'caption' : 'small' }, titleOf(shown)));
    // A preview lists its classes with its numbers.
    if (this.job && (shown.hasAreas || shown.classes)) this.key.append(classList(shown, this.job));
    if (this.tools.hidden) return;
    const bars = histogram(this.#bars, shown, (value) => colourAt(shown, value));
    this.key.append(bars, ramp(shown), h('div', { class: 'scale' }, sensesOf(shown).map((text) => h('span', {}, text))));
    this.fit.disabled = !this.#bars?.counts.length;
  }

  // MARK: Values

  /** Counts the values in view, soon. */
  #count() {
    clearTimeout(this.timer);
    if (!this.job || !this.index || isTrueColour(this.index)) return;
    this.timer = setTimeout(() => this.#ask(), pause);
  }

  async #ask() {
    const { index, map } = this;
    const number = (this.asked = (this.asked ?? 0) + 1);
    const view = map.getBounds();
    let box = [view.getWest(), view.getSouth(), view.getEast(), view.getNorth()];
    if (this.bbox) {
      const [west, south, east, north] = this.bbox;
      box = [
        Math.max(box[0], west),
        Math.max(box[1], south),
        Math.min(box[2], east),
        Math.min(box[3], north),
      ];
    }
    let bars = { counts: [] };
    const isSeen = box[0] < box[2] && box[1] < box[3];
    const query = new URLSearchParams({ index: index.name, bbox: box.map((side) => side.toFixed(6)) });
    try {
      if (isSeen) bars = await ask(`/jobs/${this.job}/histogram?${query}`);
    } catch (error) {
      console.warn(`the values in view are not known: ${error.message}`);
    }
    if (index !== this.index || number !== this.asked) return;
    this.#bars = bars;
    this.#draw();
  }

  // MARK: Choices

  #type() {
    const read = (field) => Number(field.value.trim().replace(',', '.').replace('−', '-') || NaN);
    const [low, high] = [read(this.low), read(this.high)];
    const isRange = low < high;
    say(this.problem, isRange ? '' : 'Enter two numbers, the smaller one first.');
    if (isRange) this.#paint({ low, high });
  }

  #choose() {
    this.#paint({});
  }

  #fit() {
    const [low, high] = this.#bars.usual;
    const margin = high > low ? 0 : 0.01;
    // Three digits suffice, and can be read.
    const digits = 2 - Math.floor(Math.log10(high - low + 2 * margin));
    const round = (value, way) => Math[way](value * 10 ** digits) / 10 ** digits;
    this.#paint({ low: round(low - margin, 'floor'), high: round(high + margin, 'ceil') });
  }

  #reset() {
    this.#choices.delete(this.kind);
    this.#finish();
    this.fit.focus();
  }

  /** @param {Partial<Choice>} change */
  #paint(change) {
    const { low, high } = this.shown;
    const chosen = this.maps?.find(({ name }) => name === this.palette.value);
    const { name: colormap, colours } = chosen ?? {
      name: this.shown.colormap,
      colours: this.shown.colours,
    };
    this.#choices.set(this.kind, { low, high, colormap, colours, ...change });
    this.#finish();
  }

  #finish() {
    say(this.problem, '');
    this.#show();
    this.changed();
  }

  remove() {
    clearTimeout(this.timer);
    this.map.off('moveend', this.move);
  }
}
