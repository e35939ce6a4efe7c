// @ts-check
// The numbers of a preview: the area of each class or the mean, in the view and in each zone.
import { fill, h } from './dom.js';
import { className, colourAt, figure, hectaresText } from './legend.js';

/**
 * @typedef {object} Row
 * @property {string} name
 * @property {number} valid the fraction that has values
 * @property {number} hectares with values
 * @property {number} [mean]
 * @property {{ value: number, hectares: number }[]} [classes]
 * @property {boolean} isPartial whether the job would also measure pixels that are out of view
 *
 * @typedef {{ view: Row, zones: Row[], zoneCount: number, estimated: string[] }} Numbers
 * @typedef {import('./legend.js').Index} Index
 */

/** The options of a table that decide the outlines and names of its zones. */
const zoneOptions = ['fields', 'field_id', 'field_layer', 'field_place', 'field_crs', 'inset', 'radius'];
/** More rows would slow down each redraw. */
const maxZones = 100;

/**
 * Returns the part of a request that describes its zones. A colour image has no numbers.
 * @param {Record<string, any>} inputs
 */
export function zonesOf(inputs) {
  const isMeasured = inputs.fields && !inputs.rgb && !inputs.indices?.includes('truecolor');
  return Object.fromEntries(
    Object.entries(inputs).filter(([name]) => isMeasured && zoneOptions.includes(name)),
  );
}

/**
 * Returns the area of a bounding box on a sphere.
 * @param {number[]} bbox
 */
function hectaresOf(bbox) {
  const [west, south, east, north] = bbox.map((degrees) => (degrees * Math.PI) / 180);
  const width = east - west + (east < west ? 2 * Math.PI : 0);
  return (6371e3 ** 2 * width * (Math.sin(north) - Math.sin(south))) / 1e4;
}

/**
 * @param {Index} legend
 * @param {number} value
 */
function titleOf(legend, value) {
  const name = className(legend, value);
  if (legend.kind === 'condition') return name ?? `partly: ${figure(value)}`;
  return `${value} ${name ?? ''}`.trim();
}

/**
 * @param {string} title
 * @param {Row} row
 * @param {Index} legend
 * @param {boolean} isEstimate
 */
function section(title, { valid, hectares, mean, classes = [] }, legend, isEstimate) {
  const line = (/** @type {any} */ name, /** @type {string} */ text, data = {}) =>
    h('li', { data }, name, h('span', { class: 'num' }, ` ${text}`));
  const isCondition = legend.kind === 'condition';
  // The answer of a condition is the area of "yes", even if there is none.
  const listed =
    isCondition && !classes.some(({ value }) => value === 1)
      ? [...classes, { value: 1, hectares: 0 }]
      : classes;
  const areas = (isCondition ? [...listed].reverse() : listed).map(({ value, hectares }) => {
    const colour =
      legend.classes?.find((member) => member.value === value)?.colour ?? colourAt(legend, value);
    const swatch = h('i', isCondition && !value ? { class: 'clear' } : { style: { background: colour } });
    return line([swatch, titleOf(legend, value)], hectaresText(hectares, isEstimate), { value, hectares });
  });
  const lines =
    mean === undefined
      ? line('no values', '')
      : classes.length
        ? areas
        : [
            line('mean', `${isEstimate ? 'about ' : ''}${figure(mean)}`, { mean }),
            line('area', hectaresText(hectares, isEstimate)),
          ];
  const gaps = mean !== undefined && valid < 0.9995 && line('nodata', `${(100 * (1 - valid)).toFixed(1)} %`);
  return h('section', {}, h('h3', {}, title), h('ul', { class: 'classes' }, lines, gaps));
}

/**
 * @param {HTMLElement} element
 * @param {import('./preview-loader.js').Preview} preview
 * @param {Record<string, any>} inputs
 */
export function showNumbers(element, { numbers, legend, approximate }, inputs) {
  element.hidden = !numbers;
  if (!numbers) return;
  const { view, zones, zoneCount, estimated } = numbers;
  const isEstimate = approximate.length > 0;
  const place = inputs.clip ? 'In the polygons' : inputs.bbox && 'In the box';
  const title = !view.isPartial ? (place ?? 'In the scenes') : place ? `${place}, part in view` : 'In view';
  const listed = zones.slice(0, maxZones);
  const notes = [
    isEstimate && 'These numbers are estimates.',
    ...estimated,
    !inputs.clip &&
      inputs.bbox &&
      view.hectares > 1.05 * view.valid * hectaresOf(inputs.bbox) &&
      "The job's pixel grid covers more than the box. Clip to a polygon to measure an exact outline.",
    listed.length < zoneCount &&
      `${listed.length} of ${zoneCount} zones are listed. Move the map to see others.`,
  ];
  fill(
    element,
    listed.map((zone) =>
      section(
        zone.name + (zone.isPartial ? ', part in view' : ''),
        zone,
        legend,
        isEstimate || estimated.length > 0,
      ),
    ),
    // The pixels around a clip are nodata too, but are no gaps.
    section(title, inputs.clip ? { ...view, valid: 1 } : view, legend, isEstimate),
    notes.map((note) => note && h('p', { class: 'small soft' }, note)),
  );
}
