// Ten thousand entries on a map without a pause: on one canvas, near ones in a circle with their number.
/* global L */
import { kindOf } from './share-entries.js';
import { mercator } from './share-geometry.js';

/** Pixels: the cell whose entries are gathered, the reach of a finger, the least size of a shape. */
const cell = 64;
const reach = 22;
const smallestShape = 16;
/** Part of the map that is drawn around it, for the next drag. */
const margin = 0.25;

/**
 * What can be pressed on the map.
 * @typedef {{ x: number, y: number, radius: number, path?: Path2D,
 *   items: import('./share-entries.js').Item[] }} Mark
 */

const colourOf = (name) => getComputedStyle(document.documentElement).getPropertyValue(name).trim();

/** The entries on a map. */
export class Markers {
  /** @type {Mark[]} in pixels of the canvas */
  #marks = [];
  #items = [];
  #chosen = '';

  /** @param {L.Map} map */
  constructor(map) {
    this.map = map;
    const pane = map.createPane('entries');
    pane.style.zIndex = '450';
    pane.style.pointerEvents = 'none';
    this.canvas = L.DomUtil.create('canvas', '', pane);
    this.canvas.setAttribute('aria-hidden', 'true');
    map.on('moveend resize viewreset', () => this.draw());
    map.on('zoomstart', () => this.canvas.classList.add('away'));
    map.on('mousemove', (event) => {
      map.getContainer().classList.toggle('pointing', Boolean(this.at(event.containerPoint)));
    });
  }

  /** @param {import('./share-entries.js').Item[]} items */
  show(items) {
    this.#items = items;
    this.draw();
  }

  /** Marks one entry. @param {string} id */
  choose(id) {
    this.#chosen = id;
    this.draw();
  }

  /**
   * The mark at a point of the map.
   * @param {L.Point} point
   * @returns {Mark | null}
   */
  at(point) {
    const { x, y } = point.add(this.pad);
    let best = null;
    let nearest = reach - 9;
    for (const mark of this.#marks) {
      const away = Math.hypot(x - mark.x, y - mark.y) - mark.radius;
      if (away < nearest) [best, nearest] = [mark, away];
    }
    return best ?? this.#shapeAt(x, y);
  }

  /** The smallest shape at a point: it may lie within others. */
  #shapeAt(x, y) {
    const context = this.canvas.getContext('2d');
    context.lineWidth = reach;
    const size = ({ items: [{ bbox }] }) => (bbox[2] - bbox[0]) * (bbox[3] - bbox[1]);
    const holds = ({ path, items }) => {
      const isArea = kindOf(items[0].feature) === 'area';
      const place = [x * this.ratio, y * this.ratio];
      return (
        context.isPointInStroke(path, ...place) ||
        (isArea && context.isPointInPath(path, ...place, 'evenodd'))
      );
    };
    const shapes = this.#marks.filter((mark) => mark.path).sort((a, b) => size(a) - size(b));
    return shapes.find(holds) ?? null;
  }

  draw() {
    const { map, canvas } = this;
    const size = map.getSize();
    this.pad = size.multiplyBy(margin).round();
    const full = size.add(this.pad.multiplyBy(2));
    const ratio = Math.min(2, devicePixelRatio || 1);
    this.ratio = ratio;
    canvas.width = full.x * ratio;
    canvas.height = full.y * ratio;
    canvas.style.width = `${full.x}px`;
    canvas.style.height = `${full.y}px`;
    canvas.classList.remove('away');
    L.DomUtil.setPosition(canvas, map.containerPointToLayerPoint(this.pad.multiplyBy(-1)));
    const centre = map.getCenter();
    const view = {
      world: 256 * 2 ** map.getZoom(),
      middle: mercator([centre.lng, centre.lat]),
      half: full.divideBy(2),
    };
    const context = canvas.getContext('2d');
    context.scale(ratio, ratio);
    this.colours = Object.fromEntries(
      ['ink', 'raised', 'accent', 'warn', 'n0', 'n1'].map((name) => [name, colourOf(`--${name}`)]),
    );
    this.#marks = [];
    const groups = this.#gather(context, view, full);
    const chosen = groups.get(this.#chosen);
    groups.delete(this.#chosen);
    for (const group of groups.values()) this.#mark(context, group);
    if (chosen) this.#mark(context, chosen);
  }

  /** Draws shapes that are large enough, and gathers the rest by cells that are fixed to the globe. */
  #gather(context, { world, middle, half }, full) {
    const groups = new Map();
    for (const item of this.#items) {
      let dx = item.x - middle[0];
      const turn = Math.round(dx);
      dx -= turn;
      const x = dx * world + half.x;
      const y = (item.y - middle[1]) * world + half.y;
      const width = ((item.bbox[2] - item.bbox[0]) / 360) * world;
      const height = ((item.bbox[3] - item.bbox[1]) / 360) * world;
      const isShape = Math.max(width, height) > smallestShape;
      const [overX, overY] = isShape ? [width, height * 4] : [0, 0];
      const isNear = x >= -overX && y >= -overY && x <= full.x + overX && y <= full.y + overY;
      if (!isNear) continue;
      let path;
      if (isShape) {
        const place = ([lon, lat]) => {
          const [mx, my] = mercator([lon, lat]);
          return [(mx - turn - middle[0]) * world + half.x, (my - middle[1]) * world + half.y];
        };
        path = this.#outline(context, item, place);
      }
      const isAlone = isShape || item.id === this.#chosen;
      const key = isAlone
        ? item.id
        : Math.floor(((item.x - turn) * world) / cell) * 1e7 + Math.floor((item.y * world) / cell);
      const group = groups.get(key);
      if (group) {
        group.x += x;
        group.y += y;
        group.items.push(item);
      } else groups.set(key, { x, y, items: [item], path });
    }
    return groups;
  }

  #outline(context, item, place) {
    const isChosen = item.id === this.#chosen;
    const path = new Path2D();
    for (const line of linesOf(item.feature.geometry)) {
      line.forEach((position, index) => path[index ? 'lineTo' : 'moveTo'](...place(position)));
    }
    const colour = this.#colour(item);
    if (kindOf(item.feature) === 'area') {
      context.globalAlpha = isChosen ? 0.3 : 0.12;
      context.fillStyle = colour;
      context.fill(path, 'evenodd');
      context.globalAlpha = 1;
    }
    context.setLineDash(item.waits ? [6, 5] : []);
    context.lineWidth = isChosen ? 5 : 3;
    context.strokeStyle = colour;
    context.stroke(path);
    context.setLineDash([]);
    return path;
  }

  #colour({ feature, waits }) {
    return waits ? this.colours.warn : feature.properties.shared ? this.colours.n0 : this.colours.n1;
  }

  #mark(context, { x, y, items, path }) {
    const count = items.length;
    const isChosen = count === 1 && items[0].id === this.#chosen;
    const radius = count === 1 ? (isChosen ? 11 : 8) : 13 + Math.min(9, Math.log10(count) * 4);
    const mark = { x: x / count, y: y / count, radius, items, path };
    context.beginPath();
    context.arc(mark.x, mark.y, radius, 0, 7);
    context.fillStyle = count === 1 ? this.#colour(items[0]) : this.colours.raised;
    context.fill();
    context.lineWidth = isChosen ? 4 : 2.5;
    context.strokeStyle = count === 1 && !isChosen ? this.colours.raised : this.colours.ink;
    context.stroke();
    if (count > 1) {
      context.font = '600 13px system-ui, sans-serif';
      context.textAlign = 'center';
      context.textBaseline = 'middle';
      context.fillStyle = this.colours.ink;
      context.fillText(
        count < 1000 ? count : `${(count / 1000).toFixed(count < 10000 ? 1 : 0)}k`,
        mark.x,
        mark.y,
      );
    }
    this.#marks.push(mark);
  }
}

/** The lines of a geometry; points have none. */
function linesOf(geometry) {
  const { type, coordinates } = geometry ?? {};
  if (type === 'GeometryCollection') return geometry.geometries.flatMap(linesOf);
  if (type === 'LineString') return [coordinates];
  if (type === 'Polygon' || type === 'MultiLineString') return coordinates;
  return type === 'MultiPolygon' ? coordinates.flat() : [];
}
