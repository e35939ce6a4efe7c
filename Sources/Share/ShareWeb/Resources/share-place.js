// The place of an entry in degrees, for those who know it: of a point, or the four sides of a box.
import { h } from './dom.js';
import { degrees } from './new-area.js';
import { boxOf, isBox } from './share-geometry.js';

/** Fields by name: a title, and the side whose degrees they take. */
const ofPoint = { latitude: ['Latitude', 'north'], longitude: ['Longitude', 'east'] };
const ofBox = {
  north: ['North', 'north'],
  west: ['West', 'west'],
  south: ['South', 'south'],
  east: ['East', 'east'],
};

/** The polygon of a box. @param {number[]} box west, south, east, north */
const polygonOf = ([west, south, east, north]) => ({
  type: 'Polygon',
  coordinates: [
    [
      [west, south],
      [east, south],
      [east, north],
      [west, north],
      [west, south],
    ],
  ],
});

/** Fields for a point or a box; there are none for other shapes. */
export class PlaceFields {
  /**
   * @param {object | null} geometry
   * @param {() => void} changed called after something was typed
   */
  constructor(geometry, changed) {
    this.isPoint = geometry?.type === 'Point';
    this.names = this.isPoint ? ofPoint : isBox(geometry) ? ofBox : {};
    /** @type {Record<string, HTMLInputElement>} */
    this.fields = {};
    const labels = Object.entries(this.names).map(([name, [title]]) => {
      this.fields[name] = h('input', { autocomplete: 'off', onchange: changed });
      return h('label', {}, title, this.fields[name]);
    });
    this.element = h('div', { class: 'fields' }, labels);
    this.write(geometry);
  }

  /** @param {object | null} geometry */
  write(geometry) {
    const [west, south, east, north] = boxOf(geometry) ?? [];
    const values = { latitude: south, longitude: west, north, west, south, east };
    for (const [name, field] of Object.entries(this.fields)) field.value = String(values[name]);
  }

  /**
   * What the fields say.
   * @returns {object | null} a geometry; null when there are no fields
   * @throws {Error} a sentence for the reader
   */
  read() {
    const values = {};
    for (const [name, [title, side]] of Object.entries(this.names)) {
      const limit = side === 'north' || side === 'south' ? 90 : 180;
      values[name] = degrees(this.fields[name].value, side);
      // A box across the date line goes on beyond 180°.
      if (!(Math.abs(values[name]) <= (name === 'east' ? 2 * limit : limit))) {
        throw new Error(`${title} must be a number of degrees from −${limit} to ${limit}.`);
      }
    }
    const { latitude, longitude, north, west, south, east } = values;
    if (this.isPoint) return { type: 'Point', coordinates: [longitude, latitude] };
    if (north === undefined) return null;
    if (north <= south || west === east) throw new Error('The area is empty. Check the order of the bounding box coordinates.');
    return polygonOf([west, south, east < west ? east + 360 : east, north]);
  }
}
