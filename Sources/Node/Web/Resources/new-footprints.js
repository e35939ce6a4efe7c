/* global L */
// Footprints of scenes on the map.
import { h } from './dom.js';

/** Where scenes lie: those that a search found, or those whose paths were typed. */
export class Footprints {
  /** @param {L.Map} map */
  constructor(map) {
    this.shapes = L.featureGroup().addTo(map);
  }

  /**
   * Draws a found scene.
   * @param {import('./new-choice.js').Choice} one
   * @param {(isMarked: boolean) => void} mark called when a pointer comes and goes
   */
  add(one, mark) {
    if (!one.rings.length) return;
    const corners = one.rings.map((ring) => [ring.map(([longitude, latitude]) => [latitude, longitude])]);
    one.shape = L.polygon(corners, { className: 'footprint' });
    one.shape.on('mouseover', () => mark(true));
    one.shape.on('mouseout', () => mark(false));
    one.shape.on('click', () => {
      one.row.scrollIntoView({ block: 'center' });
      one.tick.focus();
    });
    this.shapes.addLayer(one.shape);
  }

  /**
   * Draws typed scenes, and returns their bounds.
   * @param {{ id: string, outline: number[] }[]} scenes with longitude, latitude, …
   */
  outline(scenes) {
    this.clear();
    for (const { id, outline } of new Map(scenes.map((one) => [String(one.outline), one])).values()) {
      const corners = [];
      for (let at = 0; at < outline.length; at += 2) corners.push([outline[at + 1], outline[at]]);
      // A scene across 180° would otherwise be drawn around the world.
      const isNear = corners.every(([, longitude]) => Math.abs(longitude) > 150 && Math.abs(longitude) < 180);
      if (isNear && corners.some(([, longitude]) => longitude > 0))
        for (const corner of corners) if (corner[1] < 0) corner[1] += 360;
      const shape = L.polygon(corners, { className: 'footprint' });
      this.shapes.addLayer(shape.bindTooltip(h('span', {}, id)));
    }
    return this.shapes.getBounds();
  }

  clear() {
    this.shapes.clearLayers();
  }
}
