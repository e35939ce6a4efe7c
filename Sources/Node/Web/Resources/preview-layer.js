// @ts-check
// The draft as a layer of the map: one image of the view, which is redrawn after each edit, pan and zoom.
import { send } from './api.js';
import { inquire, randomID } from './inquiry.js';
import { sentence } from './job-words.js';
import { squareDegrees } from './map-data.js';
import { boundsOf, turned } from './new-area.js';
import { count } from './new-choice.js';
import { bracketsOf, editedOutput } from './new-formulas.js';
import { seeFormula } from './new-rules.js';
import { maxSearchArea } from './new-search.js';
import { PreviewLoader } from './preview-loader.js';
import { PreviewPanel } from './preview-panel.js';

/**
 * @typedef {import('./preview-loader.js').Preview} Preview
 * @typedef {import('./preview-loader.js').Query} Query
 * @typedef {object} Callbacks
 * @property {(isBusy: boolean) => void} busy
 * @property {(message: string) => boolean} blame marks an error in a formula, and returns whether it is there
 * @property {(bounds: any) => void} located receives the extent of scenes whose location was unknown
 * @property {() => void} [chosen] is called when `choices` may have changed
 *
 * @typedef {object} Choices how the user looks at a request
 * @property {string} [output]
 * @property {string} [period]
 * @property {number[]} [range]
 * @property {string} [colormap]
 */

/** Leaflet, which has no types here. @type {any} */
const L = Reflect.get(window, 'L');

const route = '/processes/mosaic/preview';
const maxPixels = 2048;
/** If the last image took fewer milliseconds, a coarse image of the same view would only flicker. */
const quick = 800;

/**
 * Identifies the place that a request is about.
 * @param {Record<string, any>} [inputs]
 */
const placeOf = (inputs) => JSON.stringify([inputs?.bbox, inputs?.scenes]);

/** @param {{ inputs: object, preview: import('./preview-loader.js').Preview }} image */
const valuesOf = ({ inputs, preview }) => JSON.stringify([inputs, preview.output, preview.period]);

/** @param {string[]} dates */
function creditOf(dates) {
  const days = dates.filter((date) => /^[\d-]+$/.test(date)).sort();
  const others = days.length > 1 ? ` and ${count(days.length - 1, 'earlier date')}` : '';
  return days.length ? `Scene of ${days.at(-1)}${others}` : '';
}

export class PreviewLayer {
  pane = 'draft';
  #session = randomID();
  #isVisible = true;
  #isLocated = true;
  /**
   * The request to preview.
   * @type {Record<string, any> | undefined}
   */
  #inputs;
  /** @type {{ preview: Preview, inputs: Record<string, any>, overlay: any } | undefined} */
  #shown;
  /**
   * The latest query.
   * @type {{ content: string, colours: string, bounds: any, zoom: number } | undefined}
   */
  #asked;
  /**
   * The choices of a link, which wait for the next request.
   * @type {Choices | undefined}
   */
  #restored;
  #askedAt = 0;
  #wasQuick = false;
  #loader = new PreviewLoader({
    send: (query, signal) => inquire(route, query, (wait) => this.panel.report('Updating…', sentence(wait)), signal),
    show: (preview, query, isFinal) => this.#receive(preview, query, isFinal),
    fail: (error) => this.#fail(error),
    wait: (milliseconds) => new Promise((done) => setTimeout(done, milliseconds)),
  });

  /**
   * @param {any} map of Leaflet
   * @param {Callbacks} callbacks
   */
  constructor(map, callbacks) {
    this.map = map;
    this.callbacks = callbacks;
    this.panel = new PreviewPanel(map, () => {
      this.#style();
      this.#refresh();
      callbacks.chosen?.();
    });
    map.createPane(this.pane);
    map.on('moveend', () => this.#refresh());
    this.panel.again.addEventListener('click', () => this.retry());
  }

  /**
   * Previews a request. Nothing is sent if neither the request nor the view has changed.
   * @param {Record<string, any>} inputs
   * @param {boolean} isLocated false if the map has yet to move to the scenes
   */
  follow(inputs, isLocated) {
    const former = this.#inputs ?? this.#shown?.inputs;
    this.panel.output = editedOutput(former, inputs, this.panel.output);
    if (String([former?.range, former?.colormap]) !== String([inputs.range, inputs.colormap])) {
      this.panel.colours.forget();
    }
    if (this.#restored) this.panel.choose(this.#restored);
    [this.#inputs, this.#isLocated, this.#restored] = [inputs, isLocated, undefined];
    if (placeOf(inputs) !== placeOf(this.#shown?.inputs) && !this.#isInView) this.#clear();
    this.#refresh();
  }

  /** @returns {Choices} */
  get choices() {
    const { output, period, colours } = this.panel;
    const choice = colours.choiceOf(output);
    const stretch = choice && { range: [choice.low, choice.high], colormap: choice.colormap };
    return this.#restored ?? { output, period, ...stretch };
  }

  /**
   * Applies earlier choices to the next request that is followed.
   * @param {Choices} choices
   */
  restore(choices) {
    this.#restored = choices;
  }

  /** Asks again, if the last attempt has failed. */
  retry() {
    if (this.panel.again.hidden) return;
    this.#asked = undefined;
    this.#refresh();
  }

  /**
   * Stops previewing until the next request. The last image stays.
   * @param {string} reason
   */
  suspend(reason) {
    this.#inputs = undefined;
    this.#stop(reason);
  }

  /**
   * A hidden layer sends no requests.
   * @param {boolean} isVisible
   */
  setVisible(isVisible) {
    this.#isVisible = isVisible;
    this.#refresh();
  }

  /** @returns {import('./point.js').PixelSource | undefined} */
  get pixels() {
    if (!this.#shown) return undefined;
    const { inputs, preview } = this.#shown;
    const { output, period, legend } = preview;
    const index = period ? `${output}_${period}` : output;
    const read = async (/** @type {{ lng: number, lat: number }} */ { lng, lat }) => {
      const view = { ...this.#window, point: [lng, lat], output, period, session: `${this.#session}-point` };
      const { point, approximate } = await send(route, { inputs, view });
      return { ...point, values: point.mosaics, approximate: approximate.map(sentence) };
    };
    return { index, indices: [{ ...legend, name: index }], brackets: bracketsOf(inputs), read };
  }

  get #isInView() {
    return Boolean(this.#shown?.overlay.getBounds().intersects(this.map.getBounds()));
  }

  /** The visible part of the map, as the route takes it. West exceeds east if it crosses 180°. */
  get #window() {
    const bounds = this.map.getBounds();
    const { x, y } = this.map.getSize();
    const shrink = Math.min(1, maxPixels / Math.max(x, y));
    const [width, height] = [x, y].map((side) => Math.max(1, Math.floor(side * shrink)));
    const sides = [bounds.getWest(), bounds.getEast()];
    const [west, east] = sides[1] - sides[0] < 360 ? sides.map(turned) : [-180, 180];
    const [south, north] = [Math.max(-85, bounds.getSouth()), Math.min(85, bounds.getNorth())];
    return { bbox: this.#isLocated ? [west, south, east, north] : undefined, width, height };
  }

  /** Identifies the values that are wanted, apart from the view. */
  get #content() {
    return JSON.stringify([this.#inputs, this.panel.output, this.panel.period, this.#isLocated]);
  }

  #refresh() {
    const [inputs, asked, bounds, zoom] = [
      this.#inputs,
      this.#asked,
      this.map.getBounds(),
      this.map.getZoom(),
    ];
    if (!inputs) return;
    const isTooWide = inputs.search && !inputs.bbox && squareDegrees(bounds) > maxSearchArea;
    if (isTooWide || !this.#isVisible) {
      this.#clear();
      this.#stop(this.#isVisible ? 'Zoom in or draw a box to see a preview.' : '');
      return;
    }
    const { output, period, ...stretch } = this.choices;
    const [content, colours] = [this.#content, JSON.stringify(stretch)];
    // The view shrinks when the time series of a pixel opens, which needs no new image.
    const isSameView = asked?.zoom === zoom && asked?.bounds.pad(0.002).contains(bounds);
    const hasValues = isSameView && asked?.content === content;
    if (hasValues && asked?.colours === colours) return;
    this.#asked = { content, colours, bounds, zoom };
    this.#askedAt = performance.now();
    this.panel.report('Updating…');
    this.callbacks.busy(true);
    const view = { ...this.#window, output, period, ...stretch, session: this.#session };
    this.#loader.load({ inputs, view }, !hasValues && !(isSameView && this.#wasQuick));
  }

  /**
   * @param {Preview} preview
   * @param {Query} query
   * @param {boolean} isFinal
   */
  #receive(preview, { inputs, view }, isFinal) {
    const [west, south, east, north] = preview.bbox;
    // The map repeats the world, and the image belongs on the copy that is in view.
    const middle = boundsOf({ west, south, east, north }).getCenter().lng;
    const shift = view.bbox ? 360 * Math.round((this.map.getCenter().lng - middle) / 360) : 0;
    const bounds = boundsOf({ west: west + shift, south, east: east + shift, north });
    const options = { pane: this.pane, className: 'draft', alt: '', attribution: creditOf(preview.dates) };
    const overlay = L.imageOverlay(`data:image/png;base64,${preview.image}`, bounds, options);
    const former = this.#shown?.overlay;
    // The images are exchanged once the new one has loaded, so that the map does not flash.
    overlay.once('load error remove', () => {
      former?.remove();
      // An image without an area fills the view, and its hatching would hide the whole base map.
      overlay.getElement().classList.toggle('hatched', Boolean(inputs.bbox ?? inputs.scenes));
    });
    // An open pixel has the values of the image that it was read from.
    if (this.#shown && valuesOf(this.#shown) !== valuesOf({ inputs, preview })) this.map.closePopup();
    this.#shown = { preview, inputs, overlay: overlay.addTo(this.map) };
    this.panel.show(preview);
    if (this.#asked) this.#asked.content = this.#content;
    this.#style();
    this.callbacks.blame('');
    this.callbacks.chosen?.();
    if (isFinal) {
      this.#wasQuick = performance.now() - this.#askedAt < quick;
      this.panel.report(preview.approximate.length ? 'Approximate' : 'Exact');
      this.callbacks.busy(false);
    }
    if (!view.bbox) this.callbacks.located(bounds);
  }

  /** @param {import('./preview-loader.js').Failure} error */
  #fail({ status, message }) {
    const reason = message.replace('invalid request body: ', '').replaceAll('`', '');
    const isMarked = this.callbacks.blame(reason);
    const hasMoved = placeOf(this.#inputs) !== placeOf(this.#shown?.inputs);
    if (hasMoved || (status === 404 && !isMarked)) this.#clear();
    const lead = this.#shown ? 'The preview cannot be updated.' : 'There is no preview.';
    const text = `${lead} ${isMarked ? seeFormula : sentence(reason)}`;
    this.panel.report(this.#shown ? 'Out of date' : '', text);
    // The same request fails again, unless the node or a source was at fault.
    this.panel.again.hidden = Boolean(status && status < 500 && status !== 409);
    this.callbacks.busy(false);
  }

  /** @param {string} reason */
  #stop(reason) {
    this.#loader.cancel();
    this.#asked = undefined;
    this.panel.report(this.#shown ? 'Out of date' : '', reason);
    this.callbacks.busy(false);
  }

  #clear() {
    this.#shown?.overlay.remove();
    this.#shown = undefined;
    this.panel.show(undefined);
  }

  #style() {
    const { style } = this.map.getPane(this.pane);
    style.opacity = this.panel.opacity.value;
    style.setProperty('--image-filter', this.panel.colours.filter);
  }
}
