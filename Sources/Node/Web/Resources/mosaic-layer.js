// The pixels of a job's mosaic as a layer of a map.
/* global L */

/**
 * @param {number[]} bbox west, south, east and north in degrees
 * @returns {L.LatLngBounds}
 */
export const boundsOf = (bbox) => L.latLngBounds([bbox[1], bbox[0]], [bbox[3], bbox[2]]);

/** The mosaic of a job; `renew` puts a fresh one on top and takes the old one away when it is there. */
export class Mosaic {
  /**
   * @param {L.Map} map
   * @param {string} job
   * @param {number[]} [bbox] where the mosaic lies, so that no tiles beside it are asked for
   * @param {string} index
   * @param {number} [opacity]
   * @param {string} [pane]
   * @param {number} [height] above other mosaics of the pane
   */
  constructor(map, job, bbox, index, opacity = 1, pane = 'tilePane', height = 5) {
    Object.assign(this, { map, job, bbox, index, opacity, pane, height, number: 0, former: [] });
    this.renew();
  }

  renew() {
    this.number += 1;
    const query = new URLSearchParams({ index: this.index, ...this.colours, v: this.number });
    const address = `jobs/${this.job}/tiles/{z}/{x}/{y}.png?${query}`;
    if (this.layer) this.former.push(this.layer.off('load'));
    this.layer = L.tileLayer(address, {
      bounds: this.bbox && boundsOf(this.bbox),
      opacity: this.opacity,
      maxNativeZoom: 19,
      maxZoom: 19,
      zIndex: this.height,
      pane: this.pane,
    });
    this.layer.once('load', () => this.#dropFormer());
    this.layer.addTo(this.map);
    this.setFilter(this.filter ?? '');
  }

  /** @param {string} filter of CSS, for each tile */
  setFilter(filter) {
    this.filter = filter;
    this.layer.getContainer()?.style.setProperty('--image-filter', filter);
  }

  /**
   * @param {string} index
   * @param {{ range: string, colormap: string }} [colours] other ones than the job's
   */
  show(index, colours) {
    if (index === this.index && JSON.stringify(colours) === JSON.stringify(this.colours)) return;
    const isOther = index !== this.index;
    Object.assign(this, { index, colours });
    this.renew();
    // Another date must not show through while this one loads.
    if (isOther) this.#dropFormer();
  }

  #dropFormer() {
    for (const layer of this.former.splice(0)) layer.remove();
  }

  /** Resolves when the tiles in view have come and faded in. */
  async loaded() {
    do await new Promise((done) => setTimeout(done, 250));
    while (this.map.hasLayer(this.layer) && this.layer.isLoading());
  }

  /** @param {number} value from 0 to 1 */
  setOpacity(value) {
    this.opacity = value;
    this.layer.setOpacity(value);
  }

  remove() {
    this.#dropFormer();
    this.layer.remove();
  }
}
