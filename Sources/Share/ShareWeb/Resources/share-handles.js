/* global L */
// The shape of an entry while it is edited: each of its points can be dragged.
import { isBox, positions } from './share-geometry.js';

/** Shapes with more points, such as recorded tracks, are shown only. */
const most = 200;

/** A geometry that a reader moves on the map. */
export class Handles {
  /**
   * @param {L.Map} map
   * @param {object} geometry GeoJSON
   * @param {boolean} isMovable whether there are handles
   * @param {(geometry: object) => void} changed
   */
  constructor(map, geometry, isMovable, changed) {
    Object.assign(this, { map, isMovable, changed });
    this.layer = L.layerGroup().addTo(map);
    this.show(geometry);
  }

  /** @param {object} geometry */
  show(geometry) {
    this.geometry = structuredClone(geometry);
    this.layer.clearLayers();
    if (!geometry) return;
    this.outline = L.layerGroup().addTo(this.layer);
    this.#draw();
    const places = new Map(positions(this.geometry).map((place) => [place.join(), place]));
    if (this.isMovable && places.size <= most) for (const place of places.values()) this.#addHandle(place);
  }

  /** Whether a tap on the map may move it. */
  get isPoint() {
    return this.geometry?.type === 'Point';
  }

  remove() {
    this.layer.remove();
  }

  #addHandle(place) {
    const handle = L.marker([place[1], place[0]], {
      draggable: true,
      autoPan: true,
      keyboard: false,
      icon: L.divIcon({ className: this.isPoint ? 'handle pin' : 'handle', iconSize: [44, 44], html: false }),
    });
    // The end of a ring is its beginning; a box stays one.
    const all = positions(this.geometry);
    const isSame = (one) => one[0] === place[0] && one[1] === place[1];
    const moves = isBox(this.geometry) ? (one, axis) => one[axis] === place[axis] : isSame;
    const [alongX, alongY] = [0, 1].map((axis) => all.filter((one) => moves(one, axis)));
    handle.on('drag', () => {
      const { lat, lng } = handle.getLatLng();
      for (const one of alongX) one[0] = Number(lng.toFixed(6));
      for (const one of alongY) one[1] = Number(lat.toFixed(6));
      this.#draw();
    });
    handle.on('dragend', () => {
      this.changed(structuredClone(this.geometry));
      this.show(this.geometry);
    });
    handle.addTo(this.layer);
  }

  #draw() {
    this.outline.clearLayers();
    if (this.isPoint) return;
    const style = () => ({ className: 'area', interactive: false });
    L.geoJSON(this.geometry, {
      style,
      interactive: false,
      pointToLayer: (_, place) => L.circleMarker(place),
    }).addTo(this.outline);
  }
}
