// @ts-check
// True colour of the draft's scenes, below all layers.
import { h, say } from './dom.js';
import { sentence } from './job-words.js';
import { bracketsOf } from './new-formulas.js';
import { boundsOn, loadPreview, replacing } from './preview-image.js';

/** The options that decide which scenes are read, and how. */
const sourceOptions = [
  ...['scenes', 'items', 'search', 'bbox', 'datetime', 'months', 'max_cloud', 'filter', 'each'],
  ...['product', 'bands', 'offset', 'scale', 'nodata', 'mask', 'mask_file', 'mask_kind', 'crs', 'like'],
];

/**
 * Returns the request for the newest clear pixels of a draft. For a change, these are of its later period.
 * @param {Record<string, any>} inputs
 * @param {boolean} hasDates
 * @returns {Record<string, any>}
 */
function landOf(inputs, hasDates) {
  const land = Object.fromEntries(Object.entries(inputs).filter(([name]) => sourceOptions.includes(name)));
  const end = (/** @type {string} */ interval) => interval.split('/')[1].replace('..', '9999');
  const brackets = inputs.each ? [] : bracketsOf(inputs).sort((a, b) => end(a).localeCompare(end(b)));
  const datetime = brackets.at(-1);
  const dated = land.search ? { search: { ...land.search, datetime } } : { datetime };
  return { ...land, ...(datetime && dated), indices: ['truecolor'], select: hasDates ? 'newest' : 'first' };
}

export class LandImage {
  note = h('p', { class: 'small soft land-note' });
  /** @type {any} */
  #overlay;
  #running = new AbortController();
  /** The query that was sent last. */
  #asked = '';

  /**
   * @param {any} map of Leaflet
   * @param {string} session
   */
  constructor(map, session) {
    this.map = map;
    this.session = session;
    map.createPane('land').style.zIndex = '249';
  }

  /**
   * Loads the image below a preview, unless it is there already.
   * @param {import('./preview-loader.js').Query} query of the draft
   * @param {import('./preview-loader.js').Preview} preview
   */
  async follow({ inputs: draft, view: { bbox, width, height } }, { dates, period }) {
    const inputs = landOf(draft, dates.length > 0);
    const view = { bbox, width, height, period: inputs.each && period, session: this.session };
    const asked = JSON.stringify([inputs, view]);
    if (asked === this.#asked) return;
    this.#running.abort();
    const { signal } = (this.#running = new AbortController());
    this.#asked = asked;
    try {
      const land = await loadPreview({ inputs, view }, signal, (wait) =>
        say(this.note, wait && `The true colour is still loading. ${sentence(wait)}`),
      );
      signal.throwIfAborted();
      const options = {
        pane: 'land',
        className: 'land-image',
        attribution: 'True colour: newest clear scenes',
      };
      this.#overlay = replacing(this.#overlay, land, boundsOn(this.map, land), options).addTo(this.map);
      say(this.note, '');
    } catch (error) {
      if (signal.aborted) return;
      const { status, message } = /** @type {import('./preview-loader.js').Failure} */ (error);
      const lacksBands = status === 400 && /\b(red|green|blue)\b/.test(message);
      this.clear();
      // Any other failure gets another attempt with the next preview.
      if (lacksBands) this.#asked = asked;
      const reason = `There is no true colour. ${sentence(message)}`;
      say(this.note, lacksBands ? 'These scenes lack the bands for true colour.' : reason);
    }
  }

  /** Ends the node's work on the image. The last one stays. */
  cancel() {
    this.#running.abort();
    this.#asked = '';
    say(this.note, '');
  }

  clear() {
    this.cancel();
    this.#overlay?.remove();
    this.#overlay = undefined;
  }
}
