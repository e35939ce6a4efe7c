/* global L */
// Draws a point, a line or an area: a tap for each of its points, or Enter with the middle of the map as
// the pointer.
import { say } from './dom.js';

/** @typedef {'point' | 'line' | 'area'} ShapeKind */

const least = { point: 1, line: 2, area: 3 };
const hints = {
  point: ['Tap the place.', 'Use the arrow keys to move the map. Press Enter to choose its centre.'],
  line: [
    'Tap each point of the line.',
    'Use the arrow keys to move the map. Press Enter to add its centre to the line.',
  ],
  area: [
    'Tap each vertex of the area.',
    'Use the arrow keys to move the map. Press Enter to add its centre as a vertex.',
  ],
};

/**
 * A GeoJSON geometry; its first point lies between −180° and 180°, and the others beside it.
 * @param {ShapeKind} kind
 * @param {L.LatLng[]} points
 */
export function geometryOf(kind, points) {
  const turn = points[0].wrap().lng - points[0].lng;
  const places = points.map(({ lat, lng }) => [Number((lng + turn).toFixed(6)), Number(lat.toFixed(6))]);
  if (kind === 'point') return { type: 'Point', coordinates: places[0] };
  if (kind === 'line') return { type: 'LineString', coordinates: places };
  return { type: 'Polygon', coordinates: [[...places, places[0]]] };
}

/** The outline of a box as points. @param {L.LatLngBounds} bounds */
export const cornersOf = (bounds) => [
  bounds.getSouthWest(),
  bounds.getSouthEast(),
  bounds.getNorthEast(),
  bounds.getNorthWest(),
];

/** The tool that draws what is not a box. */
export class ShapeDrawing {
  /** @type {ShapeKind | null} what is drawn now */
  kind = null;
  /** @type {L.LatLng[]} */
  #points = [];

  /**
   * @param {L.Map} map
   * @param {HTMLElement} hint
   * @param {{ changed: () => void, done: (geometry: object) => void }} callbacks
   */
  constructor(map, hint, callbacks) {
    Object.assign(this, { map, hint, callbacks });
    const element = map.getContainer();
    element.addEventListener('keydown', (event) => {
      if (!this.kind || event.target !== element) return;
      if (event.key === 'Escape') this.stop();
      if (event.key === 'Backspace') this.undo();
      if (event.key !== 'Enter') return;
      event.preventDefault();
      this.add(map.getCenter());
    });
    map.on('dblclick', () => this.kind && this.finish());
  }

  /** Whether there are enough points for a shape. */
  get isWhole() {
    return this.kind !== null && this.#points.length >= least[this.kind];
  }

  get count() {
    return this.#points.length;
  }

  /**
   * @param {ShapeKind} kind
   * @param {boolean} hasKeys whether a keyboard draws
   */
  begin(kind, hasKeys) {
    this.stop();
    this.kind = kind;
    this.map.doubleClickZoom.disable();
    const element = this.map.getContainer();
    element.classList.add('placing');
    element.classList.toggle('aimed', hasKeys);
    if (hasKeys) element.focus();
    say(this.hint, hints[kind][Number(hasKeys)]);
    this.callbacks.changed();
  }

  stop() {
    this.kind = null;
    this.#points = [];
    this.map.doubleClickZoom.enable();
    this.map.getContainer().classList.remove('placing', 'aimed');
    say(this.hint, '');
    this.#draw();
    this.callbacks.changed();
  }

  /** Adds a point; one is enough for a point. @param {L.LatLng} point */
  add(point) {
    const last = this.#points.at(-1);
    // The second half of a double click.
    if (last && this.map.latLngToLayerPoint(last).distanceTo(this.map.latLngToLayerPoint(point)) < 3) return;
    this.#points.push(point);
    this.#draw();
    this.callbacks.changed();
    if (this.kind === 'point') this.finish();
  }

  undo() {
    this.#points.pop();
    this.#draw();
    this.callbacks.changed();
  }

  finish() {
    if (!this.isWhole) return;
    const geometry = geometryOf(this.kind, this.#points);
    this.stop();
    this.callbacks.done(geometry);
  }

  #draw() {
    this.shape?.remove();
    if (!this.#points.length) return;
    const style = { className: 'area', interactive: false };
    const outline = this.kind === 'area' ? L.polygon(this.#points, style) : L.polyline(this.#points, style);
    const dots = this.#points.map((point) => L.circleMarker(point, { ...style, radius: 6 }));
    this.shape = L.layerGroup([outline, ...dots]).addTo(this.map);
  }
}
