// @ts-check
// The draft as a layer of the map: one image of the view, which is redrawn after each edit, pan and zoom.
import { randomID } from './inquiry.js';
import { sentence } from './job-words.js';
import { isTrueColour } from './legend.js';
import { conditionFilter } from './map-condition.js';
import { squareDegrees } from './map-data.js';
import { turned } from './new-area.js';
import { count } from './new-choice.js';
import { bracketsOf, editedOutput, withoutBrackets } from './new-formulas.js';
import { seeFormula } from './new-rules.js';
import { maxSearchArea } from './new-search.js';
import { boundsOn, loadPreview, replacing } from './preview-image.js';
import { LandImage } from './preview-land.js';
import { PreviewLoader } from './preview-loader.js';
import { showNumbers, zonesOf } from './preview-numbers.js';
import { PreviewPanel } from './preview-panel.js';
import { Threshold } from './preview-threshold.js';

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
  #zones = {};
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
    send: (query, signal) =>
      loadPreview(query, signal, (wait) => this.panel.report('Updating…', sentence(wait))),
    show: (preview, query, isFinal) => this.#receive(preview, query, isFinal),
    fail: (error) => this.#fail(error),
    wait: (milliseconds) => new Promise((done) => setTimeout(done, milliseconds)),
  });

  /**
   * @param {any} map of Leaflet
   * @param {HTMLTextAreaElement} formulas the field that a dragged threshold edits
   * @param {Callbacks} callbacks
   */
  constructor(map, formulas, callbacks) {
    this.map = map;
    this.callbacks = callbacks;
    this.land = new LandImage(map, `${this.#session}-land`);
    this.threshold = new Threshold(map, this.pane, formulas, `${this.#session}-threshold`);
    const changed = () => {
      this.#style();
      this.#refresh();
      callbacks.chosen?.();
    };
    this.panel = new PreviewPanel(map, changed, { threshold: this.threshold.element, land: this.land.note });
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

  /**
   * Measures the zones of a table on the next request that is followed.
   * @param {Record<string, any>} inputs
   */
  measure(inputs) {
    this.#zones = zonesOf(inputs);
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
    /** @type {(request: object, name: string) => (place: { lng: number, lat: number }) => Promise<object>} */
    const reader = (request, name) => async (place) => {
      const point = [place.lng, place.lat];
      const view = { ...this.#window, point, output, period, session: `${this.#session}-${name}` };
      const answer = await loadPreview({ inputs: request, view });
      return { ...answer.point, values: answer.point.mosaics, approximate: answer.approximate.map(sentence) };
    };
    const brackets = bracketsOf(inputs);
    // The dates between the periods of a change tell when it happened.
    const hasGaps = brackets.length > 0 && !period && !inputs.function;
    const readAll = hasGaps ? reader(withoutBrackets(inputs), 'dates') : undefined;
    return { index, indices: [{ ...legend, name: index }], brackets, read: reader(inputs, 'point'), readAll };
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
    return JSON.stringify([this.#inputs, this.#zones, this.panel.output, this.panel.period, this.#isLocated]);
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
    const view = { ...this.#window, output, period, ...stretch, numbers: true, session: this.#session };
    const startsCoarse = !hasValues && !(isSameView && (this.#wasQuick || this.threshold.isPainted));
    this.#loader.load({ inputs, view, zones: this.#zones }, startsCoarse);
  }

  /**
   * @param {Preview} preview
   * @param {Query} query
   * @param {boolean} isFinal
   */
  #receive(preview, { inputs, view }, isFinal) {
    const bounds = boundsOn(this.map, preview, Boolean(view.bbox));
    const options = { pane: this.pane, className: 'draft', attribution: creditOf(preview.dates) };
    const overlay = replacing(this.#shown?.overlay, preview, bounds, options).once('load', () => {
      if (overlay !== this.#shown?.overlay) return;
      // An image without an area fills the view, and its hatching would hide the whole base map.
      overlay.getElement().classList.toggle('hatched', Boolean(inputs.bbox ?? inputs.scenes));
      this.threshold.follow({ inputs, view }, preview, isFinal);
      if (isTrueColour(preview.legend)) this.land.clear();
      else if (isFinal && view.bbox) this.land.follow({ inputs, view }, preview);
    });
    // An open pixel has the values of the image that it was read from.
    if (this.#shown && valuesOf(this.#shown) !== valuesOf({ inputs, preview })) this.map.closePopup();
    this.#shown = { preview, inputs, overlay: overlay.addTo(this.map) };
    this.panel.show(preview);
    showNumbers(this.panel.numbers, preview, inputs);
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
    const reason = message.replace('invalid request body: ', '');
    const isMarked = this.callbacks.blame(reason);
    const hasMoved = placeOf(this.#inputs) !== placeOf(this.#shown?.inputs);
    if (hasMoved || (status === 404 && !isMarked)) this.#clear();
    this.threshold.clear();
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
    this.land.cancel();
    this.threshold.clear();
    this.#asked = undefined;
    this.panel.report(this.#shown ? 'Out of date' : '', reason);
    this.callbacks.busy(false);
  }

  #clear() {
    this.#shown?.overlay.remove();
    this.#shown = undefined;
    this.panel.show(undefined);
    this.land.clear();
    this.threshold.clear();
  }

  #style() {
    const { style } = this.map.getPane(this.pane);
    style.opacity = this.panel.opacity.value;
    const { legend } = this.#shown?.preview ?? {};
    const filter =
      legend?.kind === 'condition' ? conditionFilter(legend.colours, 0) : this.panel.colours.filter;
    style.setProperty('--image-filter', filter);
  }
}
