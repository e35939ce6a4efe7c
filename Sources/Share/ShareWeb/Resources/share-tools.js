/* global L */
// The tools above the map: one at a time draws a shape, or asks the browser where it is.
import { say } from './dom.js';
import { BoxDrawing } from './new-drawing.js';
import { cornersOf, geometryOf, ShapeDrawing } from './share-drawing.js';

const refusals = {
  1: 'This browser may not share its position. Allow it in the settings for this page.',
  2: 'Your position is not available. Try again outdoors.',
  3: 'Finding your position took too long. Try again outdoors.',
};

/** The buttons *Point*, *Line*, *Area*, *Box* and *Position*. */
export class Tools {
  /**
   * @param {L.Map} map
   * @param {ReturnType<import('./share-layout.js').buildPage>} parts
   * @param {(geometry: object) => void} add takes a new shape
   */
  constructor(map, parts, add) {
    Object.assign(this, { map, parts, add });
    this.drawing = new ShapeDrawing(map, parts.hint, { changed: () => this.#show(), done: add });
    this.box = new BoxDrawing(map, parts.box, parts.hint, {
      sketch: (bounds) => this.#sketch(bounds),
      done: (bounds) => {
        this.#sketch(null);
        this.#endOfBox = Date.now();
        const take = this.takeBox ?? ((geometry) => add(geometry));
        this.takeBox = null;
        take(geometryOf('area', cornersOf(bounds)));
      },
    });
    for (const button of parts.tools) {
      const { tool } = button.dataset;
      button.addEventListener('click', (event) => {
        const isOn = this.drawing.kind === tool;
        this.stop();
        // A click without a pointer comes from a key.
        if (!isOn) this.drawing.begin(tool, event.detail === 0);
      });
    }
    const leave = () => {
      this.takeBox = null;
      if (this.drawing.kind) this.drawing.stop();
    };
    parts.box.addEventListener('click', leave, true);
    parts.here.addEventListener('click', () => this.locate());
    parts.finish.addEventListener('click', () => this.drawing.finish());
    parts.undo.addEventListener('click', () => this.drawing.undo());
  }

  #endOfBox = 0;

  /**
   * Takes a tap on the map, if a tool wants it.
   * @param {L.LatLng} place
   * @returns {boolean}
   */
  tap(place) {
    if (this.drawing.kind) {
      this.drawing.add(place);
      return true;
    }
    // The last corner of a box is also a click.
    return this.box.isOn || Date.now() - this.#endOfBox < 400;
  }

  stop() {
    if (this.drawing.kind) this.drawing.stop();
    if (this.box.isOn) this.box.turn(false);
    this.#sketch(null);
    this.takeBox = null;
  }

  /**
   * Has the reader draw the box that a picture fills.
   * @param {string} text what to do
   * @param {(geometry: object) => void} take
   */
  askForBox(text, take) {
    this.stop();
    this.box.turn(true);
    say(this.parts.hint, text);
    this.takeBox = take;
  }

  /** Adds a point where the browser is. */
  locate() {
    const { hint } = this.parts;
    this.stop();
    if (!isSecureContext || !navigator.geolocation) {
      say(
        hint,
        'Browsers share their position only with pages on https or localhost. Use Point and tap the map.',
      );
      return;
    }
    say(hint, 'Finding your position…');
    navigator.geolocation.getCurrentPosition(
      ({ coords }) => {
        const place = L.latLng(coords.latitude, coords.longitude);
        this.map.setView(place, Math.max(16, this.map.getZoom()), { animate: false });
        say(hint, `Accurate to ${Math.round(coords.accuracy)} m.`);
        this.add(geometryOf('point', [place]));
      },
      ({ code }) => say(hint, refusals[code] ?? refusals[2]),
      { enableHighAccuracy: true, timeout: 20000, maximumAge: 5000 },
    );
  }

  #sketch(bounds) {
    this.shape?.remove();
    this.shape = bounds && L.rectangle(bounds, { className: 'area', interactive: false }).addTo(this.map);
  }

  #show() {
    const { tools, finish, undo } = this.parts;
    const { kind, count, isWhole } = this.drawing ?? {};
    for (const button of tools) button.setAttribute('aria-pressed', String(button.dataset.tool === kind));
    const isLong = kind === 'line' || kind === 'area';
    finish.hidden = !isLong;
    finish.disabled = !isWhole;
    undo.hidden = !isLong || !count;
  }
}
