// A cross on a map for people without a pointer: arrow keys move it, Enter chooses the place below it.
import { h } from './dom.js';

/** Pixels that a key moves the cross. */
const step = 16;
/** The map moves when the cross comes closer to its edge than this, in pixels. */
const margin = 48;

const ways = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] };

/** The cross is there while the map has the focus from the keyboard. */
export class Cross {
  /**
   * @param {L.Map} map
   * @param {(place: L.LatLng) => void} chosen
   */
  constructor(map, chosen) {
    Object.assign(this, { map, chosen, place: null });
    this.mark = h('div', { class: 'cross', hidden: true, 'aria-hidden': 'true' });
    const element = map.getContainer();
    element.append(this.mark);
    element.setAttribute(
      'aria-description',
      'Arrow keys move the crosshair, by one pixel if you hold Shift. Enter shows the pixel under it. The keys + and - zoom.',
    );
    element.addEventListener('focus', () => {
      if (element.matches(':focus-visible:not(.touched, .drawing)')) this.#show();
    });
    for (const name of ['blur', 'pointerdown'])
      element.addEventListener(name, () => {
        this.mark.hidden = true;
      });
    element.addEventListener('keydown', (event) => this.#press(event));
    map.on('move zoomend resize', () => this.#draw());
  }

  #press(event) {
    if (event.target !== this.map.getContainer() || event.ctrlKey || event.altKey || event.metaKey) return;
    if (event.target.matches('.drawing')) return;
    const way = ways[event.key];
    if (!way && event.key !== 'Enter') return;
    event.preventDefault();
    // Leaflet would move the map.
    event.stopPropagation();
    this.#show();
    if (way) this.#move(way.map((part) => part * (event.shiftKey ? 1 : step)));
    else this.chosen(this.place);
  }

  /** Begins in the middle, also when the cross was left behind. */
  #show() {
    if (!this.place || !this.map.getBounds().contains(this.place)) this.place = this.map.getCenter();
    this.mark.hidden = false;
    this.#draw();
  }

  #move(way) {
    const { x, y } = this.map.getSize();
    const target = this.map.latLngToContainerPoint(this.place).add(way);
    const inside = [
      Math.max(margin, Math.min(x - margin, target.x)),
      Math.max(margin, Math.min(y - margin, target.y)),
    ];
    this.place = this.map.containerPointToLatLng(target);
    this.map.panBy(target.subtract(inside), { animate: false });
    this.#draw();
  }

  #draw() {
    if (this.mark.hidden) return;
    const { x, y } = this.map.latLngToContainerPoint(this.place);
    this.mark.style.transform = `translate(${x}px, ${y}px)`;
  }
}
