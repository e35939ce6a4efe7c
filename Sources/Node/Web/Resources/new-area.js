/* global L */
// The area of a new mosaic: drawn on the map, taken from its view, or typed. All of these stay in step.
import { say } from './dom.js';

/**
 * Degrees; `west` is greater than `east` where the box crosses 180°.
 * @typedef {{ west: number, south: number, east: number, north: number }} Box
 */

const limits = { north: 90, south: 90, west: 180, east: 180 };
const title = (side) => side[0].toUpperCase() + side.slice(1);

/** A longitude between −180 and 180. */
export function turned(degrees) {
  if (Math.abs(degrees) <= 180) return degrees;
  return ((((degrees + 180) % 360) + 360) % 360) - 180;
}

/**
 * Reads `-123.6`, `48,5` or `123.6° W`.
 * @param {string} text
 * @param {string} side
 * @returns {number} NaN for anything else
 */
export function degrees(text, side) {
  const match = /^([-−+]?\d+(?:[.,]\d*)?)\s*°?\s*([NSEW]?)$/i.exec(text.trim());
  if (!match) return NaN;
  const value = Number(match[1].replace('−', '-').replace(',', '.'));
  const letter = match[2].toUpperCase();
  if (letter && !(limits[side] === 90 ? 'NS' : 'WE').includes(letter)) return NaN;
  return letter && 'SW'.includes(letter) ? -Math.abs(value) : value;
}

/**
 * Reads four numbers as GeoJSON and the command line write a box: west, south, east, north.
 * @param {string} text such as `[14.9, 46.7, 15.4, 47.1]`
 * @returns {Box | null} null for anything else
 */
export function boxIn(text) {
  const numbers = text.match(/[-−+]?\d+(?:\.\d+)?/g)?.map((one) => Number(one.replace('−', '-')));
  if (numbers?.length !== 4) return null;
  const [west, south, east, north] = numbers;
  const box = { west, south, east, north };
  const isOnGlobe = Object.entries(box).every(([side, value]) => Math.abs(value) <= limits[side]);
  return isOnGlobe && south < north ? box : null;
}

/**
 * The box as Leaflet draws it: eastward past 180° where it crosses that.
 * @param {Box} box
 */
export function boundsOf(box) {
  return L.latLngBounds([box.south, box.west], [box.north, box.east < box.west ? box.east + 360 : box.east]);
}

/** The box on the map and in its four fields. */
export class AreaPicker {
  /** @type {Box | null} */
  box = null;

  /**
   * @param {L.Map} map
   * @param {Record<string, HTMLInputElement>} fields by side
   * @param {HTMLElement} complaint where errors of the fields stand
   * @param {(box: Box | null) => void} changed
   * @param {(bounds: L.LatLngBounds) => void} zoomTo
   */
  constructor(map, fields, complaint, changed, zoomTo) {
    Object.assign(this, { map, fields, complaint, changed, zoomTo });
    for (const field of Object.values(fields)) {
      field.addEventListener('change', () => this.#type());
      field.addEventListener('paste', (event) => this.#paste(event));
    }
  }

  /** Takes what the fields say, without a word about mistakes. */
  restore() {
    try {
      this.box = this.#typed();
    } catch {
      this.box = null;
    }
    this.#draw();
  }

  /**
   * Shows bounds that are still being drawn.
   * @param {L.LatLngBounds} bounds
   */
  sketch(bounds) {
    this.before ??= Object.entries(this.fields).map(([side, field]) => [side, field.value]);
    this.#write(bounds);
    this.restore();
  }

  get isSketching() {
    return Boolean(this.before);
  }

  /** Forgets bounds that were being drawn. */
  drop() {
    for (const [side, value] of this.before ?? []) this.fields[side].value = value;
    this.before = null;
    this.restore();
    this.changed(this.box);
  }

  /**
   * @param {L.LatLngBounds | null} bounds
   */
  set(bounds) {
    if (bounds) this.sketch(bounds);
    else this.#clear();
    this.before = null;
    this.#complain('');
    this.changed(this.box);
  }

  /**
   * The box for a request.
   * @returns {Box | null} null when nothing is given
   * @throws {Error} if a side is missing or invalid
   */
  value() {
    const box = this.#typed();
    const isEmpty = Object.values(this.fields).every((field) => !field.value.trim());
    if (!box && !isEmpty)
      throw new Error('Enter all four sides of the bounding box, or leave all four empty.');
    return box;
  }

  /** All four sides at once, in whichever field. */
  #paste(event) {
    const box = boxIn(event.clipboardData.getData('text'));
    if (!box) return;
    event.preventDefault();
    for (const [side, field] of Object.entries(this.fields)) field.value = box[side];
    this.#type();
  }

  #type() {
    try {
      this.box = this.#typed();
      this.#complain('');
    } catch (error) {
      this.box = null;
      this.#complain(error.message);
    }
    this.#draw();
    if (this.box) this.zoomTo(boundsOf(this.box));
    this.changed(this.box);
  }

  /** What the fields say; null while some are empty. */
  #typed() {
    const values = {};
    for (const [side, field] of Object.entries(this.fields)) {
      field.removeAttribute('aria-invalid');
      if (!field.value.trim()) continue;
      values[side] = degrees(field.value, side);
      if (Math.abs(values[side]) <= limits[side]) continue;
      field.setAttribute('aria-invalid', 'true');
      throw new Error(`${title(side)} must be a number of degrees from −${limits[side]} to ${limits[side]}.`);
    }
    if (Object.keys(values).length < 4) return null;
    const [south, north] = [Math.min(values.south, values.north), Math.max(values.south, values.north)];
    if (south === north || values.west === values.east) {
      throw new Error('The bounding box is empty, because two opposite sides are equal.');
    }
    return { west: values.west, south, east: values.east, north };
  }

  /** Four decimals are eleven metres; small boxes get more. */
  #write(bounds) {
    const isWorld = bounds.getEast() - bounds.getWest() >= 360;
    const sides = {
      north: Math.min(90, bounds.getNorth()),
      south: Math.max(-90, bounds.getSouth()),
      west: isWorld ? -180 : turned(bounds.getWest()),
      east: isWorld ? 180 : turned(bounds.getEast()),
    };
    const digits = bounds.getNorth() - bounds.getSouth() < 0.02 ? 5 : 4;
    for (const [side, value] of Object.entries(sides)) this.fields[side].value = value.toFixed(digits);
  }

  #clear() {
    for (const field of Object.values(this.fields)) {
      field.value = '';
      field.removeAttribute('aria-invalid');
    }
    this.box = null;
    this.#draw();
  }

  #complain(text) {
    say(this.complaint, text);
  }

  #draw() {
    this.shape?.remove();
    if (!this.box) return;
    this.shape = L.rectangle(boundsOf(this.box), { className: 'area', interactive: false }).addTo(this.map);
  }
}
