// @ts-check
// The room below a map for the history of a pixel.
import { fill, h } from './dom.js';

export class Dock {
  /** @type {HTMLElement} */
  element = h('section', { class: 'dock', 'aria-label': 'Time series of the pixel', 'aria-live': 'polite', hidden: true });
  #timer = 0;

  /** @param {any} map of Leaflet */
  constructor(map) {
    this.map = map;
    map.getContainer().after(this.element);
    // A click on another pixel closes one popup and opens the next, and the map keeps its size.
    map.on('popupclose', () => {
      this.#timer = setTimeout(() => this.element.toggleAttribute('hidden', true));
    });
    map.on('popupopen', () => clearTimeout(this.#timer));
  }

  /** An empty place; an answer about the pixel before goes to one that nobody sees. */
  open() {
    const place = h('div', { class: 'time' }, h('p', { class: 'small soft' }, 'Loading the time series…'));
    fill(this.element, place).hidden = false;
    this.map.invalidateSize({ pan: false });
    return place;
  }
}
