// @ts-check
// Describes the size of one output of a finished job, and how much of it is valid.

/**
 * A file in the job's STAC item.
 * @typedef {object} Asset
 * @property {string} href
 * @property {{ 'raster:spatial_resolution'?: number, statistics?: { valid_percent?: number } }[]} [bands]
 */

/** @param {number} percent */
function validText(percent) {
  if (percent === 0) return 'all nodata';
  return `${percent < 1 ? 'less than 1' : Math.floor(percent)} % valid`;
}

/**
 * Returns a text such as `64 × 64 pixels of 10 m, 50 % valid`.
 * @param {{ properties: { 'proj:shape': number[] }, assets: Record<string, Asset> }} item
 * @param {string} output The name of the output, with its period if it has one: `ndvi_2024-07`.
 */
export function sizeOf(item, output) {
  const [rows, columns] = item.properties['proj:shape'];
  const file = Object.values(item.assets).find(({ href }) => href.split('/').pop() === `${output}.tif`);
  const metres = file?.bands?.[0]?.['raster:spatial_resolution'];
  const valid = file?.bands?.[0]?.statistics?.valid_percent;
  const parts = [`${columns.toLocaleString()} × ${rows.toLocaleString()} pixels`];
  if (metres) parts.push(` of ${Number(metres.toPrecision(3))} m`);
  if (valid !== undefined) parts.push(`, ${validText(valid)}`);
  return parts.join('');
}
