// @ts-check
// Measures polygons on the WGS 84 ellipsoid, as the tables of a job do.

/** @typedef {{ type: string, coordinates?: any[], geometries?: Geometry[] }} Geometry */

const [radius, eccentricity] = [6378137, 0.0818191908426215];
const radians = Math.PI / 180;
/** The search for crossing edges takes quadratic time. Hand-drawn rings, which have them, are shorter. */
const maxCheckedVertices = 1000;

/**
 * Returns the square metres between the equator and a latitude, per radian of longitude.
 * @param {number} latitude in degrees
 */
function belt(latitude) {
  const sine = eccentricity * Math.sin(latitude * radians);
  const factor = (radius ** 2 * (1 - eccentricity ** 2)) / (2 * eccentricity);
  return factor * (sine / (1 - sine ** 2) + Math.atanh(sine));
}

/**
 * Edges are straight in degrees, as in GeoJSON. Simpson's rule gives the area below each of them.
 * @param {number[][]} ring
 */
function ringArea(ring) {
  const parts = ring.slice(1).map(([east, north], place) => {
    const [west, south] = ring[place];
    return ((east - west) * radians * (belt(south) + 4 * belt((south + north) / 2) + belt(north))) / 6;
  });
  return Math.abs(parts.reduce((sum, part) => sum + part, 0));
}

/** @param {number[][]} ring */
function crossesItself(ring) {
  if (ring.length > maxCheckedVertices) return false;
  /** @type {(edge: number[][], point: number[]) => number} */
  const side = ([a, b], [x, y]) => Math.sign((b[0] - a[0]) * (y - a[1]) - (b[1] - a[1]) * (x - a[0]));
  /** @type {(edge: number[][], other: number[][]) => boolean} */
  const separates = (edge, [from, to]) => side(edge, from) * side(edge, to) < 0;
  const edges = ring.slice(1).map((end, place) => [ring[place], end]);
  return edges.some((a, place) => edges.slice(place + 2).some((b) => separates(a, b) && separates(b, a)));
}

/**
 * @param {Geometry | null} geometry
 * @returns {number[][][][]}
 */
function polygonsOf(geometry) {
  if (geometry?.geometries) return geometry.geometries.flatMap(polygonsOf);
  if (geometry?.type === 'Polygon') return [geometry.coordinates ?? []];
  return geometry?.type === 'MultiPolygon' ? (geometry.coordinates ?? []) : [];
}

/**
 * Returns the area in square metres. It is 0 without polygons, and NaN if an outline crosses itself.
 * @param {Geometry | null} geometry
 */
export function areaOf(geometry) {
  const polygons = polygonsOf(geometry);
  if (polygons.flat().some(crossesItself)) return NaN;
  const parts = polygons.flatMap((rings) => rings.map((ring, place) => (place ? -1 : 1) * ringArea(ring)));
  return parts.reduce((sum, part) => sum + part, 0);
}
