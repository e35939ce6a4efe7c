// The projection of web maps (EPSG:3857). Pure.

/**
 * How far south of the map's upper edge a latitude lies, in widths of the world.
 * @param {number} latitude
 */
export function southing(latitude) {
  const s = Math.sin((Math.max(-85.06, Math.min(85.06, latitude)) * Math.PI) / 180);
  return 0.5 - Math.log((1 + s) / (1 - s)) / (4 * Math.PI);
}
