/* global L */
// Draws a polygon on a map: a click, tap or Enter for each corner, and the last corner again to end.
import { say } from './dom.js';
import { drawByKeys } from './new-keys.js';

const hints = {
  pointer: 'Click each vertex. Click the last vertex again to finish, or press Escape to cancel.',
  keys: 'Arrow keys move the map. Enter adds a vertex at its centre. Press Enter twice to finish.',
};

/** Pixels between two clicks that mean the same corner, and that a pointer may move within a click. */
const near = 10;

/** The tool behind the buttons *Draw a zone* and *Draw a polygon*. */
export class OutlineDrawing {
  #corners = [];
  #shape = null;
  #start = null;

  /**
   * @param {L.Map} map
   * @param {HTMLButtonElement} button says whether the tool is on
   * @param {HTMLElement} hint
   * @param {(corners: L.LatLng[]) => void} done
   */
  constructor(map, button, hint, done) {
    Object.assign(this, { map, button, hint, done });
    const element = map.getContainer();
    button.addEventListener('click', (event) => this.turn(!this.isOn, event.detail === 0));
    element.addEventListener('pointerdown', (event) => {
      this.#start = [event.clientX, event.clientY];
    });
    element.addEventListener('click', (event) => this.#click(event), true);
    drawByKeys(this, (corner) => this.#add(corner));
  }

  get isOn() {
    return this.button.getAttribute('aria-pressed') === 'true';
  }

  /**
   * @param {boolean} isOn
   * @param {boolean} [byKeys]
   */
  turn(isOn, byKeys = false) {
    if (isOn === this.isOn) return;
    this.#corners = [];
    this.#shape?.remove();
    this.#shape = null;
    this.button.setAttribute('aria-pressed', String(isOn));
    const element = this.map.getContainer();
    element.classList.toggle('drawing', isOn);
    element.classList.toggle('aimed', isOn && byKeys);
    if (isOn && byKeys) element.focus();
    // On a phone the map may be above what is seen.
    if (isOn) element.scrollIntoView({ block: 'nearest' });
    say(this.hint, isOn ? hints[byKeys ? 'keys' : 'pointer'] : '');
    // The second click of the last corner is half of a double click.
    if (isOn) this.map.doubleClickZoom.disable();
    else setTimeout(() => this.map.doubleClickZoom.enable(), 500);
  }

  #click(event) {
    if (!this.isOn || event.target.closest('.leaflet-control')) return;
    event.stopPropagation();
    const [x, y] = this.#start ?? [event.clientX, event.clientY];
    if (Math.hypot(event.clientX - x, event.clientY - y) <= near)
      this.#add(this.map.mouseEventToLatLng(event));
  }

  /** Whether two corners look the same on the map. */
  #areNear(a, b) {
    return this.map.latLngToContainerPoint(a).distanceTo(this.map.latLngToContainerPoint(b)) <= near;
  }

  #add(corner) {
    const corners = this.#corners;
    const isLast = corners.length > 0 && this.#areNear(corners[corners.length - 1], corner);
    const isFirst = corners.length > 2 && this.#areNear(corners[0], corner);
    if (!isLast && !isFirst) {
      corners.push(corner);
      this.#shape ??= L.polygon([], { className: 'area', interactive: false }).addTo(this.map);
      this.#shape.setLatLngs(corners);
    } else if (corners.length > 2) {
      this.turn(false);
      this.done(corners);
    }
  }
}
