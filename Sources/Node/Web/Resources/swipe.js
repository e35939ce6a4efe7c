// A line on a map that can be dragged: one picture to the left of it, another to the right.
import { h } from './dom.js';

/** Half the width of the knob in pixels: the middle of the knob is the line. */
const knob = 22;

/** The swipe between two panes of a map. It lies in a pane of its own, below popups. */
export class Swipe {
  isOn = false;

  /** @param {L.Map} map */
  constructor(map) {
    this.map = map;
    this.labels = [h('span', {}), h('span', {})];
    this.line = h('div', { class: 'swipe-line', 'aria-hidden': 'true' }, this.labels);
    this.range = h('input', {
      type: 'range',
      class: 'swipe',
      min: '0',
      max: '1',
      step: '0.005',
      value: '0.5',
      'aria-label': 'Divider between the two images',
      oninput: () => this.#cut(),
      onchange: () => map.fire('swipeend'),
    });
    // The map would take the drag as its own.
    for (const name of ['pointerdown', 'mousedown', 'touchstart', 'click', 'dblclick', 'keydown']) {
      this.range.addEventListener(name, (event) => event.stopPropagation(), { passive: true });
    }
    map.createPane('swipe').style.zIndex = '640';
    this.box = h('div', { class: 'swipe-box' }, this.line, this.range);
    map.on('move zoomend resize', () => this.#cut());
  }

  /** How far the line is from the left edge of the map, in pixels. */
  get x() {
    return knob + Number(this.range.value) * (this.map.getSize().x - 2 * knob);
  }

  /**
   * Cuts two panes at the line.
   * @param {HTMLElement} left
   * @param {HTMLElement} right
   */
  begin(left, right) {
    this.end();
    Object.assign(this, { left, right, isOn: true });
    this.map.getPane('swipe').append(this.box);
    this.#cut();
  }

  /** Puts the line at a share of the width. */
  move(share) {
    this.range.value = String(share);
    this.#cut();
  }

  /** Shows both panes whole again. */
  end() {
    if (!this.isOn) return;
    this.isOn = false;
    for (const pane of [this.left, this.right]) pane.style.clipPath = '';
    this.box.remove();
  }

  #cut() {
    if (!this.isOn) return;
    const size = this.map.getSize();
    this.line.style.left = `${this.x}px`;
    const start = this.map.containerPointToLayerPoint([0, 0]);
    const end = this.map.containerPointToLayerPoint([size.x, size.y]);
    // The pane moves with the map, and the line does not.
    Object.assign(this.box.style, {
      transform: `translate(${start.x}px, ${start.y}px)`,
      width: `${size.x}px`,
      height: `${size.y}px`,
    });
    const x = start.x + this.x;
    const box = (west, east) =>
      `polygon(${west}px ${start.y}px, ${east}px ${start.y}px, ${east}px ${end.y}px, ${west}px ${end.y}px)`;
    this.left.style.clipPath = box(start.x, x);
    this.right.style.clipPath = box(x, end.x);
  }
}
