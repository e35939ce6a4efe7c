// @ts-check
// The clearest of the found scenes under the drawing tools: fields are drawn on the land that they are part of.
import { send } from './api.js';

/**
 * @typedef {import('./new-choice.js').Choice} Choice
 * @typedef {[number, number, number, number]} Box west, south, east and north in degrees
 */

/** Leaflet, which has no types here. @type {any} */
const L = Reflect.get(window, 'L');

/** Milliseconds after a movement of the map before a picture is asked for. */
const pause = 400;

/** Scenes of one day that a picture is made of, at most. */
const maxScenes = 4;

/**
 * What of a box a scene covers; null where it has nothing in it.
 * @param {Choice[]} scenes
 * @param {Box} view
 * @returns {Box | null}
 */
function covered(scenes, view) {
  const corners = scenes.flatMap((one) => one.rings.flat());
  const [xs, ys] = [0, 1].map((axis) => corners.map((corner) => corner[axis]));
  const [west, south] = [Math.max(view[0], Math.min(...xs), -180), Math.max(view[1], Math.min(...ys), -85)];
  const [east, north] = [Math.min(view[2], Math.max(...xs), 180), Math.min(view[3], Math.max(...ys), 85)];
  return west < east && south < north ? [west, south, east, north] : null;
}

/** A picture on a map that follows its view. */
export class Backdrop {
  /** @type {Choice[]} */
  #choices = [];
  /** @type {object | undefined} */
  #search;
  /** @type {{ layer: any, address: string, credit: string } | null} */
  #shown = null;
  #timer = 0;
  /** @type {AbortController | null} */
  #asking = null;
  /** Whether the view or the scenes have changed since the last request. */
  #isOutdated = false;

  /** @param {any} map of Leaflet */
  constructor(map) {
    this.map = map;
    map.createPane('backdrop').style.zIndex = '250';
    map.on('moveend', () => this.#soon());
    map.on('unload', () => this.show([]));
  }

  /**
   * @param {Choice[]} choices what a search found; none takes the picture away
   * @param {object} [search] of the request that found them
   */
  show(choices, search) {
    [this.#choices, this.#search] = [choices, search];
    if (!choices.length) {
      this.#asking?.abort();
      this.#take(null);
    }
    this.#soon();
  }

  /**
   * Requests an image after a pause, and after the running request has ended. The node finishes an image even if
   * its request is aborted, so a request for each movement would occupy the threads that also fetch thumbnails.
   */
  #soon() {
    clearTimeout(this.#timer);
    this.#isOutdated = true;
    if (this.#choices.length && !this.#asking) this.#timer = setTimeout(() => this.#ask(), pause);
  }

  async #ask() {
    this.#isOutdated = false;
    const bounds = this.map.getBounds();
    /** @type {Box} */
    const view = [bounds.getWest(), bounds.getSouth(), bounds.getEast(), bounds.getNorth()];
    const seen = this.#choices.filter((one) => covered([one], view));
    // Of equally clear days, one of late summer shows most.
    const gloom = (/** @type {Choice} */ one) => Math.abs(Number(one.day.slice(5, 7)) - (view[3] < 0 ? 2 : 8)) || 0;
    const [clearest] = seen.sort((a, b) => (a.cloud ?? 100) - (b.cloud ?? 100) || gloom(a) - gloom(b));
    const scenes = seen.filter((one) => one.day === clearest.day).slice(0, maxScenes);
    const bbox = covered(scenes, view);
    if (!bbox) return;
    const { signal } = (this.#asking = new AbortController());
    const inputs = { search: this.#search, found: scenes.map((one) => one.found), bbox };
    try {
      const address = URL.createObjectURL(await send('/processes/mosaic/picture', { inputs }, 'POST', signal));
      const corners = [[bbox[1], bbox[0]], [bbox[3], bbox[2]]];
      const layer = L.imageOverlay(address, corners, { pane: 'backdrop', className: 'backdrop', alt: '' });
      if (this.#isOutdated) URL.revokeObjectURL(address);
      else this.#take({ layer, address, credit: `Scene of ${clearest.day}` });
    } catch {
      // Without a picture the map is as it was: scenes may lack a colour, or be too large to look at.
    }
    this.#asking = null;
    if (this.#isOutdated) this.#soon();
  }

  /** @param {{ layer: any, address: string, credit: string } | null} next */
  #take(next) {
    if (this.#shown) {
      this.#shown.layer.remove();
      this.map.attributionControl.removeAttribution(this.#shown.credit);
      URL.revokeObjectURL(this.#shown.address);
    }
    this.#shown = next;
    next?.layer.addTo(this.map);
    if (next) this.map.attributionControl.addAttribution(next.credit);
  }
}
