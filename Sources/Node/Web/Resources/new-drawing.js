/* global L */
// Draws a box on a map: by dragging a pointer or a finger, with a click or tap for each of two corners, or by
// keyboard with the middle of the map as the pointer.
import { say } from './dom.js';
import { drawByKeys } from './new-keys.js';

/** What to do for the first corner, and then for the second. */
const hints = {
  pointer: ['Drag across the area, or click two corners.', 'Click the opposite corner.'],
  touch: [
    'Drag a finger across the area, or tap two corners. Two fingers move the map.',
    'Tap the opposite corner.',
  ],
  keys: [
    'Arrow keys move the map. Enter sets a corner at the centre of the map.',
    'Arrow keys move the map. Enter sets the opposite corner.',
  ],
};

/** Pixels that a pointer, or a finger, may move within a click. */
const still = { mouse: 6, pen: 8, touch: 14 };

/**
 * @typedef {object} Callbacks
 * @property {(bounds: L.LatLngBounds) => void} sketch the box as it is so far
 * @property {(bounds: L.LatLngBounds) => void} done
 * @property {() => void} dropped there is no new box: the one before counts
 */

/** The tool behind the button *Draw a box*. */
export class BoxDrawing {
  /**
   * @param {L.Map} map
   * @param {HTMLButtonElement} button says whether the tool is on
   * @param {HTMLElement} hint
   * @param {Callbacks} callbacks
   */
  constructor(map, button, hint, callbacks) {
    Object.assign(this, { map, button, hint, callbacks, fingers: new Set() });
    const element = map.getContainer();
    button.addEventListener('click', (event) => this.turn(!this.isOn, BoxDrawing.#way(event)));
    map.on('move', () => {
      if (this.way === 'keys' && this.from) callbacks.sketch(L.latLngBounds(this.from, map.getCenter()));
    });
    element.addEventListener('pointerdown', (event) => this.#down(event), true);
    element.addEventListener('pointermove', (event) => this.#move(event), true);
    element.addEventListener('pointerup', (event) => this.#up(event), true);
    element.addEventListener('pointercancel', (event) => this.#lose(event), true);
    drawByKeys(this, (corner) => this.#set(corner));
  }

  /** A click without a pointer comes from a key. */
  static #way(event) {
    if (event.detail === 0) return 'keys';
    return matchMedia('(pointer: coarse)').matches ? 'touch' : 'pointer';
  }

  get isOn() {
    return this.button.getAttribute('aria-pressed') === 'true';
  }

  /**
   * @param {boolean} isOn
   * @param {'pointer' | 'touch' | 'keys'} [way] what draws
   */
  turn(isOn, way = 'pointer') {
    if (this.from) this.#drop();
    this.button.setAttribute('aria-pressed', String(isOn));
    const element = this.map.getContainer();
    element.classList.toggle('drawing', isOn);
    element.classList.toggle('aimed', isOn && way === 'keys');
    this.way = way;
    if (isOn && way === 'keys') element.focus();
    say(this.hint, isOn ? hints[way][0] : '');
    // Two fingers go on to move the map.
    for (const name of ['dragging', 'doubleClickZoom', 'boxZoom']) {
      if (isOn) this.map[name]?.disable();
      else this.map[name]?.enable();
    }
  }

  /** Sets the first corner, and marks it: a finger shows no box before it comes back. */
  #begin(corner) {
    this.from = corner;
    this.mark = L.circleMarker(corner, { radius: 5, className: 'area corner', interactive: false });
    this.mark.addTo(this.map);
  }

  #end(bounds) {
    this.#forget();
    this.turn(false);
    this.callbacks.done(bounds);
  }

  #drop() {
    this.#forget();
    this.callbacks.dropped();
  }

  #forget() {
    this.mark?.remove();
    Object.assign(this, { from: null, start: null, mark: null });
  }

  // MARK: Keys

  #set(corner) {
    if (!this.from) {
      this.way = 'keys';
      this.#begin(corner);
      say(this.hint, hints.keys[1]);
    } else if (!corner.equals(this.from)) {
      const bounds = L.latLngBounds(this.from, corner);
      this.#end(bounds);
      // The corner is in the middle of the map, and most of the box outside.
      this.map.fitBounds(bounds, { padding: [60, 60], animate: false });
    }
  }

  // MARK: Pointers

  #down(event) {
    if (!this.isOn || event.target.closest('.leaflet-control')) return;
    this.fingers.add(event.pointerId);
    if (this.fingers.size > 1) {
      // The second finger says that the first one moves the map.
      if (this.from) this.#drop();
      return;
    }
    event.preventDefault();
    event.stopPropagation();
    this.map.getContainer().setPointerCapture(event.pointerId);
    // The second click ends what the first one began.
    if (!this.from) {
      this.#begin(this.map.mouseEventToLatLng(event));
      this.start = [event.clientX, event.clientY];
    } else {
      this.start = null;
    }
  }

  #move(event) {
    if (this.isOn && this.from && this.way !== 'keys') this.callbacks.sketch(this.#bounds(event));
  }

  #up(event) {
    this.fingers.delete(event.pointerId);
    if (!this.isOn || !this.from) return;
    event.stopPropagation();
    const [x, y] = this.start ?? [Infinity, Infinity];
    const isClick = Math.hypot(event.clientX - x, event.clientY - y) < (still[event.pointerType] ?? 6);
    if (isClick) say(this.hint, hints[event.pointerType === 'touch' ? 'touch' : 'pointer'][1]);
    else this.#end(this.#bounds(event));
  }

  /** The browser took a finger for itself. */
  #lose(event) {
    this.fingers.delete(event.pointerId);
    if (this.isOn && this.from) this.#drop();
  }

  #bounds(event) {
    return L.latLngBounds(this.from, this.map.mouseEventToLatLng(event));
  }
}
