// @ts-check
// The scenes on the nodes' disks: their outlines on the map, and a list of their locations.
import { fill, h } from './dom.js';
import { ask } from './api.js';
import { count } from './new-choice.js';
import { unwrapped } from './new-cover.js';

/** Leaflet, which has no types here. @type {any} */
const L = Reflect.get(window, 'L');

/**
 * @typedef {object} NodeScene
 * @property {string} day
 * @property {number | undefined} cloud in percent
 * @property {string} location the tile, or else the coordinates of the centre
 * @property {number[][][]} rings vertices as latitude and longitude
 * @property {any} bounds of Leaflet
 */

/** @param {number[]} flat alternating longitudes and latitudes */
function ringOf(flat) {
  const ring = [];
  for (let at = 0; at < flat.length; at += 2) ring.push([flat[at], flat[at + 1]]);
  return unwrapped(ring).map(([longitude, latitude]) => [latitude, longitude]);
}

/**
 * @param {{ datetime?: string, cloud_cover?: number, tile?: string, footprint: number[][] }} scene
 * @returns {NodeScene}
 */
function sceneOf({ datetime, cloud_cover: cloud, tile, footprint }) {
  const rings = footprint.map(ringOf);
  const bounds = L.latLngBounds(rings.flat());
  const { lat, lng } = bounds.getCenter().wrap();
  const [north, east] = [lat, lng].map((degrees) => Math.abs(degrees).toFixed(2));
  const location = tile ?? `${north}° ${lat < 0 ? 'S' : 'N'} ${east}° ${lng < 0 ? 'W' : 'E'}`;
  return { day: (datetime ?? '').slice(0, 10), cloud, location, rings, bounds };
}

/** @param {any} bounds of Leaflet */
export const squareDegrees = (bounds) =>
  (bounds.getEast() - bounds.getWest()) * (bounds.getNorth() - bounds.getSouth());

export class NodeData {
  /** @type {NodeScene[]} */
  scenes = [];
  /** Whether the list has arrived, and the nodes have read all their folders. */
  isWhole = false;
  /** @type {HTMLDetailsElement} */
  element = h('details', { class: 'float data', hidden: true });
  shapes = L.featureGroup();

  /**
   * @param {any} map of Leaflet
   * @param {(bounds: any) => void} zoomTo
   */
  constructor(map, zoomTo) {
    this.map = map;
    this.zoomTo = zoomTo;
  }

  /** Lists the scenes. After a failure, the former list stays. */
  async load() {
    try {
      /** @type {{ scenes: Parameters<typeof sceneOf>[0][], isWhole: boolean }} */
      const { scenes, isWhole } = await ask('/scenes');
      this.isWhole = isWhole;
      this.scenes = scenes.filter(({ footprint }) => footprint?.length).map(sceneOf);
    } catch (error) {
      console.warn(`cannot list the scenes on the nodes: ${error}`);
      this.isWhole = false;
      return;
    }
    this.shapes.clearLayers();
    /** @type {Map<string, NodeScene[]>} */
    const groups = new Map(this.scenes.map(({ location }) => [location, []]));
    for (const scene of this.scenes) groups.get(scene.location)?.push(scene);
    const rows = [...groups.values()].sort((a, b) => b.length - a.length).map((group) => this.#add(group));
    fill(this.element, h('summary', {}, 'Data on the nodes'), h('ul', {}, rows)).hidden = !rows.length;
  }

  /**
   * Draws the scenes of one location, and returns their row of the list.
   * @param {NodeScene[]} scenes
   */
  #add(scenes) {
    // The covered part of a tile differs from day to day, so the largest footprint stands for all.
    const { rings, location, bounds } = scenes.reduce((largest, scene) =>
      squareDegrees(scene.bounds) > squareDegrees(largest.bounds) ? scene : largest,
    );
    const days = scenes
      .map(({ day }) => day)
      .filter(Boolean)
      .sort();
    const period = [...new Set([days[0], days.at(-1)])].join(' to ');
    const text = () =>
      h(
        'span',
        { class: 'small' },
        h('b', {}, location),
        ` ${count(scenes.length, 'scene').replace(' ', '\u00a0')}`,
        h('br'),
        period,
      );
    const shape = L.polygon(
      rings.map((ring) => [ring]),
      { className: 'own-scenes' },
    );
    this.shapes.addLayer(shape.bindTooltip(text(), { sticky: true }));
    // A dot at a vertex keeps a small series visible on a map of a continent.
    const dot = L.circleMarker(rings[0][0], { radius: 4, className: 'data-dot', bubblingMouseEvents: false });
    this.shapes.addLayer(dot.bindTooltip(text()).on('click', () => this.zoomTo(bounds)));
    const button = { type: 'button', class: 'link', 'aria-label': `Zoom to ${location}` };
    return h('li', {}, text(), h('button', { ...button, onclick: () => this.zoomTo(bounds) }, 'Zoom to'));
  }

  /** @param {boolean} isShown */
  showOutlines(isShown) {
    if (isShown) this.shapes.addTo(this.map).bringToBack();
    else this.shapes.remove();
  }

  /** @param {any} area bounds of Leaflet */
  within(area) {
    return this.scenes.filter(({ bounds }) => area.intersects(bounds));
  }
}
