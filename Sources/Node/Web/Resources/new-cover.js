// How much of a box some footprints cover. Pure.

/** Rows and columns of the points that are looked at. */
const points = 40;

/**
 * The share of a box inside any of the rings, from 0 to 1.
 * @param {import('./new-area.js').Box} box
 * @param {number[][][]} rings corners [longitude, latitude], without jumps at 180°
 */
export function cover(box, rings) {
  const east = box.east < box.west ? box.east + 360 : box.east;
  let inside = 0;
  for (let row = 0; row < points; row += 1) {
    const latitude = box.south + ((row + 0.5) / points) * (box.north - box.south);
    for (let column = 0; column < points; column += 1) {
      const longitude = box.west + ((column + 0.5) / points) * (east - box.west);
      if (rings.some((ring) => isInside(longitude, latitude, ring))) inside += 1;
    }
  }
  return inside / (points * points);
}

/** Whether a ring is around a point, on whichever side of 180° either is written. */
function isInside(longitude, latitude, ring) {
  return [0, 360, -360].some((turn) => hasAround(longitude + turn, latitude, ring));
}

/** Counts how often a line to the east leaves the ring. */
function hasAround(x, y, ring) {
  let isAround = false;
  for (let here = 0, last = ring.length - 1; here < ring.length; last = here, here += 1) {
    const [x1, y1] = ring[here];
    const [x2, y2] = ring[last];
    if (y1 > y !== y2 > y && x < ((x2 - x1) * (y - y1)) / (y2 - y1) + x1) isAround = !isAround;
  }
  return isAround;
}

/**
 * A ring whose corners do not jump from one end of the map to the other.
 * @param {number[][]} ring
 */
export function unwrapped(ring) {
  const longitudes = ring.map(([longitude]) => longitude);
  const width = Math.max(...longitudes) - Math.min(...longitudes);
  if (width <= 180 || width >= 359.99) return ring;
  return ring.map(([longitude, latitude]) => [longitude < 0 ? longitude + 360 : longitude, latitude]);
}
