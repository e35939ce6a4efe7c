// Places and boxes of GeoJSON geometries.

const mercatorX = (longitude) => longitude / 360 + 0.5;
const mercatorY = (latitude) => {
  const sine = Math.sin((Math.max(-85.05, Math.min(85.05, latitude)) * Math.PI) / 180);
  return 0.5 - Math.log((1 + sine) / (1 - sine)) / (4 * Math.PI);
};
/** A position in the Mercator square, whose sides are from 0 to 1. */
export const mercator = ([longitude, latitude]) => [mercatorX(longitude), mercatorY(latitude)];

/** Positions of a geometry, whatever its kind. */
export function positions(geometry) {
  if (!geometry) return [];
  if (geometry.type === 'GeometryCollection') return geometry.geometries.flatMap(positions);
  return geometry.type === 'Point'
    ? [geometry.coordinates]
    : geometry.coordinates.flat(
        { MultiPoint: 0, LineString: 0, Polygon: 1, MultiLineString: 1, MultiPolygon: 2 }[geometry.type],
      );
}

/** The box around a geometry. */
export function boxOf(geometry) {
  const box = [Infinity, Infinity, -Infinity, -Infinity];
  for (const [x, y] of positions(geometry)) {
    box[0] = Math.min(box[0], x);
    box[1] = Math.min(box[1], y);
    box[2] = Math.max(box[2], x);
    box[3] = Math.max(box[3], y);
  }
  return box[0] === Infinity ? null : box;
}

/** Whether two boxes touch, the second one perhaps a turn around the globe away. */
export function meets(box, other) {
  if (box[1] > other[3] || box[3] < other[1]) return false;
  const turn = Math.ceil((box[0] - other[2]) / 360) * 360;
  return other[0] + turn <= box[2];
}

/** Whether a geometry is a box whose sides follow the degrees. */
export function isBox(geometry) {
  if (geometry?.type !== 'Polygon' || geometry.coordinates.length !== 1) return false;
  const [ring] = geometry.coordinates;
  const values = (axis) => new Set(ring.map((place) => place[axis])).size;
  return ring.length === 5 && values(0) === 2 && values(1) === 2;
}
