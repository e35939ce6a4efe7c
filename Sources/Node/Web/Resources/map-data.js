/* global L */
// The scenes on the nodes' own disks: where they lie and when they were taken, before anybody searches.
import { h } from './dom.js';
import { ask } from './api.js';
import { count } from './new-choice.js';
import { unwrapped } from './new-cover.js';

/**
 * @typedef {object} OwnScene
 * @property {string} day
 * @property {number | undefined} cloud percent
 * @property {string} tile
 * @property {number[][][]} rings corners [longitude, latitude]
 */

/** Longitude, latitude, … as corners. */
function corners(flat) {
  const ring = [];
  for (let at = 0; at < flat.length; at += 2) ring.push([flat[at], flat[at + 1]]);
  return unwrapped(ring);
}

/** @returns {OwnScene} */
const sceneOf = ({ datetime, cloud_cover: cloud, tile, id, footprint }) => ({
  day: (datetime ?? '').slice(0, 10),
  cloud,
  tile: tile ?? id,
  rings: (footprint ?? []).map(corners),
});

const turned = ([longitude, latitude]) => [latitude, longitude];
const boundsOf = (rings) => L.latLngBounds(rings.flat().map(turned));

/** Outlines below those of a search, one for each place. */
export class OwnScenes {
  /** @type {OwnScene[]} */
  scenes = [];

  /** @param {L.Map} map */
  constructor(map) {
    this.map = map;
    this.shapes = L.featureGroup();
  }

  /** Asks the nodes for their scenes, and draws them. */
  async load() {
    const { scenes } = await ask('/scenes');
    this.scenes = scenes.map(sceneOf).filter(({ rings }) => rings.length);
    const places = new Map();
    for (const one of this.scenes) {
      const { tile } = one;
      places.set(tile, [...(places.get(tile) ?? []), one]);
    }
    for (const [tile, taken] of places) this.#draw(tile, taken);
  }

  /** @param {OwnScene[]} taken at one place */
  #draw(tile, taken) {
    // Parts of a swath differ from day to day: the largest one stands for all.
    const size = ({ rings }) => {
      const bounds = boundsOf(rings);
      return (bounds.getEast() - bounds.getWest()) * (bounds.getNorth() - bounds.getSouth());
    };
    const { rings } = taken.reduce((most, one) => (size(one) > size(most) ? one : most));
    const shape = L.polygon(
      rings.map((ring) => [ring.map(turned)]),
      { className: 'own-scenes' },
    );
    const days = taken.map(({ day }) => day).sort();
    const period = days[0] === days.at(-1) ? days[0] : `${days[0]} to ${days.at(-1)}`;
    const text = h('span', {}, h('b', {}, tile), h('br'), `${count(taken.length, 'scene')}, ${period}`);
    this.shapes.addLayer(shape.bindTooltip(text, { sticky: true }));
  }

  /** Shows them, or leaves the map to what a search found. */
  show(isShown) {
    if (isShown) this.shapes.addTo(this.map).bringToBack();
    else this.shapes.remove();
  }

  /**
   * Those that touch an area; all of them without one.
   * @param {import('./new-area.js').Box | null} box
   */
  within(box) {
    if (!box) return this.scenes;
    const east = box.east < box.west ? box.east + 360 : box.east;
    const area = L.latLngBounds([box.south, box.west], [box.north, east]);
    return this.scenes.filter(({ rings }) => area.intersects(boundsOf(rings)));
  }

  /** Moves the map to them. */
  look() {
    if (this.scenes.length)
      this.map.fitBounds(this.shapes.getBounds(), { padding: [40, 40], maxZoom: 9, animate: false });
  }
}
