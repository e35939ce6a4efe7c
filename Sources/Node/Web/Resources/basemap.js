// The map below everything: land, borders and names from the node; OpenStreetMap when a reader asks for it.
/* global L */
import { h, say } from './dom.js';
import { Borders, Coast } from './coast.js';
import { Finder } from './finder.js';
import { Names } from './map-names.js';

export { Mosaic, boundsOf } from './mosaic-layer.js';

/** Whether the reader pressed the button; a page that is loaded anew asks no other server by itself. */
let isStreets = false;

/** What lies below everything, drawn by the node or by OpenStreetMap. */
class Base {
  /** @param {L.Map} map */
  constructor(map) {
    this.map = map;
    this.note = h('span', { class: 'small', role: 'status' });
    this.button = h('button', { type: 'button', onclick: () => this.#turn() }, 'OpenStreetMap');
    this.lay();
  }

  #turn() {
    isStreets = !isStreets;
    this.lay();
  }

  /** Lays what the reader chose. */
  lay() {
    for (const layer of this.layers ?? []) layer.remove();
    this.layers = isStreets ? [this.#streets()] : this.#own();
    for (const [place, layer] of this.layers.entries()) {
      layer.setZIndex?.(place);
      layer.addTo(this.map);
    }
    this.button.setAttribute('aria-pressed', String(isStreets));
    this.button.title = isStreets ? 'Return to the built-in base map' : 'Load streets from openstreetmap.org';
    say(this.note, '');
  }

  #own() {
    const layers = [new Coast(), new Borders(), new Names()];
    this.#credit(layers[0], 'Coast: GSHHG', 'No coasts: the node lacks the package gmt-gshhg-low');
    this.#credit(layers[1], 'Borders: Natural Earth', 'No borders: the node lacks the package qgis-common');
    this.#credit(layers[2], 'Cities: GeoNames', 'No cities: the node lacks the package libtimezonemap-data');
    return layers;
  }

  /** Says whose data a layer shows, or which package would bring them. */
  async #credit(layer, source, lack) {
    const text = (await layer.isThere()) ? source : lack;
    if (!this.layers.includes(layer)) return;
    const credits = this.map.attributionControl;
    credits.addAttribution(text);
    layer.once('remove', () => credits.removeAttribution(text));
  }

  #streets() {
    const link = '<a href="https://www.openstreetmap.org/copyright">OpenStreetMap</a>';
    const tiles = L.tileLayer('https://tile.openstreetmap.org/{z}/{x}/{y}.png', {
      maxZoom: 19,
      attribution: `© ${link} contributors`,
    });
    tiles.once('tileerror', () => say(this.note, 'OpenStreetMap does not answer.'));
    return tiles.on('tileload', () => say(this.note, ''));
  }
}

/**
 * A map that can be removed in the middle of a movement. Leaflet ends what it has begun, a zoom for example, also
 * when the map is gone: the pane that it moves then has to stay, and nobody may hear of it.
 */
const RemovableMap =
  window.L &&
  L.Map.extend({
    remove() {
      const pane = this._mapPane;
      L.Map.prototype.remove.call(this);
      this.off();
      this._mapPane = pane;
      return this;
    },
  });

/** Puts the search and the button for OpenStreetMap beside those that zoom. */
function addBar(map, base) {
  const element = map.getContainer();
  // Places are looked for where the map is the page. There the list has to lie over what lies on the map.
  const isPage = element.classList.contains('whole');
  const finder = isPage && new Finder(map).element;
  const bar = h('div', { class: 'where' }, finder, base.button, base.note);
  if (isPage) {
    element.after(bar);
    return;
  }
  L.DomEvent.disableClickPropagation(bar);
  // Arrow keys would move the map.
  bar.addEventListener('keydown', (event) => event.stopPropagation());
  element.append(bar);
}

/**
 * A map in an element, with the whole world in view.
 * @param {HTMLElement} element
 * @param {L.MapOptions} [options]
 * @returns {L.Map}
 * @throws {Error} a sentence when Leaflet is not there
 */
export function makeMap(element, options = {}) {
  if (!window.L)
    throw new Error(
      'Leaflet is missing on this node. Install Debian’s libjs-leaflet or run scripts/setup, then restart the node.',
    );
  const map = new RemovableMap(element, {
    zoomControl: false,
    worldCopyJump: true,
    minZoom: 2,
    maxZoom: 19,
    zoomSnap: 0.5,
    ...options,
  });
  map.attributionControl.setPrefix(false);
  L.control.zoom({ position: 'topleft' }).addTo(map);
  L.control.scale({ imperial: false, position: 'bottomright' }).addTo(map);
  map.setView([30, 10], 2);
  const base = new Base(map);
  // The world is there at once, as a picture, until the map has painted it or shows another place.
  element.classList.add('first-map');
  const settle = () => element.classList.remove('first-map');
  base.layers[0].once('load', settle);
  map.once('movestart zoomstart resize', settle);
  addBar(map, base);
  // Leaflet gives the map the focus on each touch: only a keyboard needs to see that.
  element.addEventListener('pointerdown', () => element.classList.add('touched'), true);
  for (const name of ['keydown', 'blur'])
    element.addEventListener(name, () => element.classList.remove('touched'));
  const redraw = () => isStreets || base.lay();
  addEventListener('themechange', redraw);
  // A phone that is turned keeps the middle of its map, and a chart that opens below moves nothing.
  const resize = new ResizeObserver(() => map.invalidateSize({ pan: map.getSize().x !== element.clientWidth, animate: false }));
  resize.observe(element);
  map.on('unload', () => {
    removeEventListener('themechange', redraw);
    resize.disconnect();
  });
  return map;
}
