// @ts-check
// What the form has learned about the scenes whose paths were entered: their location and their dates.
import { send } from './api.js';
import { Footprints } from './new-footprints.js';

export class EnteredScenes {
  /** @type {import('./new-dates.js').Dated[]} */
  scenes = [];
  north = 0;
  /** Whether the map has been moved to the scenes. */
  isLocated = true;
  /**
   * Resolves when all dates are known.
   * @type {Promise<void> | undefined}
   */
  dating;
  isDating = false;
  #paths = '';

  /**
   * @param {import('./new-place.js').Place} place
   * @param {() => void} changed
   */
  constructor(place, changed) {
    this.place = place;
    this.changed = changed;
    this.footprints = new Footprints(place.map);
  }

  /**
   * Forgets what is known if the paths have changed.
   * @param {string} paths
   * @param {boolean} isLocated whether the map stays where it is
   */
  follow(paths, isLocated = !paths) {
    if (paths === this.#paths) return;
    this.#paths = paths;
    Object.assign(this, { scenes: [], north: 0, isLocated, dating: undefined, isDating: false });
    this.footprints.clear();
  }

  /**
   * Moves the map to the scenes, once.
   * @param {any} bounds of Leaflet
   */
  locate(bounds) {
    if (this.isLocated) return;
    this.isLocated = true;
    if (!this.place.isDrawing) this.place.reveal(bounds);
    this.changed();
  }

  /** Lets the next update read the dates again, if they are still unknown. */
  retry() {
    if (!this.isDating && !this.scenes.length) this.dating = undefined;
  }

  /** @param {import('./new-estimate.js').Answer} estimate */
  learn({ scenes, bbox }) {
    // A request with periods or months reads only some of the scenes.
    if (!this.#paths || scenes.length <= this.scenes.length) return;
    this.scenes = scenes.map(({ date, cloudCover }) => ({
      day: date?.slice(0, 10) ?? '',
      cloud: cloudCover,
    }));
    this.north = bbox?.[3] ?? 0;
    const bounds = this.footprints.outline(scenes);
    if (bounds.isValid()) this.locate(bounds);
    this.changed();
  }

  /**
   * Reads all dates, from which the form proposes the formula of a change or a trend.
   * @param {Record<string, any>} inputs a request without formulas
   */
  date(inputs) {
    if (this.dating) return;
    const paths = this.#paths;
    this.isDating = true;
    this.dating = send('/processes/mosaic/estimate', { inputs })
      // The preview and the estimate report what is wrong with the scenes.
      .catch(() => undefined)
      .then((estimate) => {
        if (paths !== this.#paths) return;
        this.isDating = false;
        if (estimate) this.learn(estimate);
        this.changed();
      });
  }
}
