// @ts-check
// Tests the projection of web maps, and the geometries of entries.
import { deepEqual, equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { areaOf } from '../../Sources/Share/ShareWeb/Resources/share-area.js';
import { southing } from '../../Sources/Node/Web/Resources/mercator.js';
import { geometryOf } from '../../Sources/Share/ShareWeb/Resources/share-drawing.js';
import {
  boxOf, isBox, meets, mercator, positions,
} from '../../Sources/Share/ShareWeb/Resources/share-geometry.js';

const ring = [[1, 2], [3, 2], [3, 5], [1, 5], [1, 2]];

/**
 * Returns a position with the one method of Leaflet's that a drawing needs.
 * @param {number[]} position
 */
const latLng = ([lng, lat]) => ({ lng, lat, wrap: () => ({ lng: ((lng + 540) % 360) - 180 }) });

test('latitudes are projected as in EPSG:3857', () => {
  // PROJ gives this northing for 45°, and the world is 40,075,016.686 m wide.
  const expected = 0.5 - 5_621_521.486 / 40_075_016.686;
  ok(Math.abs(southing(45) - expected) < 1e-9);
  ok(Math.abs(mercator([90, 45])[1] - expected) < 1e-9);
  deepEqual([southing(0), mercator([90, 0])], [0.5, [0.75, 0.5]]);
});

test('the poles lie at the edges of the map', () => {
  ok(Math.abs(southing(90)) < 1e-3 && Math.abs(southing(-90) - 1) < 1e-3);
  ok(Math.abs(mercator([0, 90])[1]) < 1e-3);
});

test('every type of geometry gives its positions', () => {
  const nested = {
    MultiPoint: ring,
    LineString: ring,
    MultiLineString: [ring],
    Polygon: [ring],
    MultiPolygon: [[ring]],
  };
  for (const [type, coordinates] of Object.entries(nested)) {
    deepEqual(positions({ type, coordinates }), ring, type);
  }
  deepEqual(positions(null), []);
});

test('a bounding box spans all parts of a collection', () => {
  const geometries = [{ type: 'Point', coordinates: [-4, 3] }, { type: 'Polygon', coordinates: [ring] }];
  deepEqual(boxOf({ type: 'GeometryCollection', geometries }), [-4, 2, 3, 5]);
  equal(boxOf({ type: 'GeometryCollection', geometries: [] }), null);
});

test('boxes meet at their edges, and around the globe', () => {
  const meeting = [[10, 10, 20, 20], [365, 0, 366, 1], [-356, 0, -355, 1], [-180, -90, 180, 90]];
  for (const box of meeting) ok(meets([0, 0, 10, 10], box), `${box}`);
  for (const box of [[11, 0, 20, 10], [0, 11, 10, 20], [350, 0, 359, 1]]) {
    ok(!meets([0, 0, 10, 10], box), `${box}`);
  }
});

test('only an upright rectangle without holes is a box', () => {
  const diamond = [[0, 1], [1, 0], [2, 1], [1, 2], [0, 1]];
  const polygons = [[ring], [diamond], [ring, ring]];
  deepEqual(polygons.map((coordinates) => isBox({ type: 'Polygon', coordinates })), [true, false, false]);
  ok(!isBox({ type: 'LineString', coordinates: ring }) && !isBox(null));
});

test('a drawn area is closed, and its positions have six decimals', () => {
  const points = [[1.23456789, 0], [2, 0], [2, 1]].map(latLng);
  deepEqual(geometryOf('area', points), {
    type: 'Polygon',
    coordinates: [[[1.234568, 0], [2, 0], [2, 1], [1.234568, 0]]],
  });
});

test('a drawing on a copy of the world is moved back as a whole', () => {
  deepEqual(geometryOf('point', [latLng([370, 5])]), { type: 'Point', coordinates: [10, 5] });
  deepEqual(geometryOf('line', [[-181, 0], [-179, 0]].map(latLng)), {
    type: 'LineString',
    coordinates: [[179, 0], [181, 0]],
  });
});

test('an area is measured on the ellipsoid, without its holes, in either direction', () => {
  /** @type {(west: number, south: number, side: number) => number[][]} */
  const square = (west, south, side) =>
    [[0, 0], [1, 0], [1, 1], [0, 1], [0, 0]].map(([x, y]) => [west + x * side, south + y * side]);
  /** @type {(type: string, coordinates: any[]) => string} */
  const hectares = (type, coordinates) => (areaOf({ type, coordinates }) / 1e4).toFixed(3);
  const [outer, hole] = [square(15, 47, 0.01), square(15.002, 47.002, 0.005)];
  const bowTie = [0, 1, 3, 2, 0].map((vertex) => outer[vertex]);
  const polygons = [[outer], [outer, hole], [outer, [...hole].reverse()], [square(179.995, -47.01, 0.01)]];
  // The expected values are those of GeographicLib.
  deepEqual(polygons.map((rings) => hectares('Polygon', rings)), ['84.544', '63.408', '63.408', '84.544']);
  deepEqual(hectares('MultiPolygon', [[outer], [square(16, 47, 0.01).reverse()]]), '169.089');
  deepEqual([hectares('Polygon', [bowTie]), hectares('Point', [15, 47])], ['NaN', '0.000']);
});
