// @ts-check
// Grey hatching under a mosaic. Without it, nodata pixels show the base map, whose colours resemble values.
import { h } from './dom.js';

/** Leaflet, which has no types here. @type {any} */
const L = Reflect.get(window, 'L');

const tileSize = 256;

/**
 * @param {any} map of Leaflet
 * @param {any[][]} rings the footprint, as positions of Leaflet
 * @param {{ x: number, y: number, z: number }} place of the tile
 */
function drawTile(map, rings, { x, y, z }) {
  const tile = Object.assign(document.createElement('canvas'), { width: tileSize, height: tileSize });
  const context = tile.getContext('2d');
  if (!context) return tile;
  for (const ring of rings) {
    const points = ring.map((vertex) => map.project(vertex, z).subtract([x * tileSize, y * tileSize]));
    context.moveTo(points[0].x, points[0].y);
    for (const point of points) context.lineTo(point.x, point.y);
  }
  context.clip('evenodd');
  // The class nodata in app.css draws the same pattern in legends.
  Object.assign(context, { fillStyle: '#b4b4b4', strokeStyle: '#8c8c8c', lineWidth: 1.5 });
  context.fillRect(0, 0, tileSize, tileSize);
  context.beginPath();
  for (let offset = 0; offset <= 2 * tileSize; offset += 8) {
    context.moveTo(offset + 2, -2);
    context.lineTo(-2, offset + 2);
  }
  context.stroke();
  return tile;
}

/**
 * Adds the hatching to a map, above the base map and below true colour and mosaics.
 * @param {any} map of Leaflet
 * @param {{ type: string, coordinates: any[] }} footprint a GeoJSON polygon or multipolygon
 * @param {string} [pane]
 * @returns {any} the layer
 */
export function nodataLayer(map, { type, coordinates }, pane = 'tilePane') {
  const rings = L.GeoJSON.coordsToLatLngs(type === 'MultiPolygon' ? coordinates.flat() : coordinates, 1);
  const bounds = L.latLngBounds(rings.flat());
  const layer = L.gridLayer({ bounds, pane, zIndex: 3, className: 'nodata-layer' });
  layer.createTile = (/** @type {{ x: number, y: number, z: number }} */ place) => drawTile(map, rings, place);
  return layer.addTo(map);
}

/** Returns the entry for the hatching in a legend. */
export const nodataKey = () => h('div', { class: 'small soft nodata' }, h('i'), 'Nodata');
