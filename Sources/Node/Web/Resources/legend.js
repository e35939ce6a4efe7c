// What the colours of a mosaic mean.
import { ask } from './api.js';
import { fill, h } from './dom.js';

/**
 * An index of a job as `/jobs/ID/tasks` tells it.
 * @typedef {object} Index
 * @property {string} name also that of its files: `ndvi`, or `ndvi_2024-07`
 * @property {string} title
 * @property {string} [period] what it shows: a day, month, year, or the first and the last day
 * @property {number} low the value of the first colour
 * @property {number} high the value of the last colour
 * @property {string} [kind] what its numbers are, such as `day` or `slope`
 * @property {string} [unit]
 * @property {boolean} [isReversed] whether a change subtracts the later period from the earlier one
 * @property {string} [caption] what it shows, such as `NDVI, summer 2020 minus summer 2016`
 * @property {boolean} [hasAreas] whether the node counts the hectares of its values
 * @property {string} [colormap] the name of its colours
 * @property {{value: number, name?: string, colour: string}[]} [classes] those of a model
 * @property {string[]} colours empty for true colour, which shows the land and needs no key
 */

/** @param {Index} index */
export const isTrueColour = (index) => !index.colours.length;

/**
 * Returns the index with which a result opens. It is of the latest period, and an analysis rather than true colour.
 * @param {Index[]} indices
 */
export function firstShown(indices) {
  const latest = indices.filter(({ period }) => period === indices.at(-1).period);
  return (isTrueColour(latest[0]) && latest.find(({ kind }) => kind)) || latest[0];
}

/**
 * The name of an index without its period.
 * @param {Index} index
 */
export const outputOf = ({ name, period }) => (period ? name.slice(0, -period.length - 1) : name);

/** @param {string} name of an output */
export const outputTitle = (name) => (name === 'truecolor' ? 'True colour' : name.toUpperCase());

/**
 * `NDVI`, or `NDVI 2024-07` of a job that makes a mosaic for each period.
 * @param {Index} index
 */
export function nameOf(index) {
  const { period } = index;
  const own = outputOf(index);
  const title = isTrueColour(index) && !own.startsWith('rgb') ? 'True colour' : own.toUpperCase();
  return period ? `${title} ${period.replace('_', ' to ')}` : title;
}

/** A value for people, without the digits that computers add. */
export const figure = (value) => String(Number(value.toPrecision(4))).replace('-', '−');

/** A value of an index as its legend shows it: a day of the year as a date. */
function label(index, value) {
  if (index.kind === 'year') return Number.isInteger(value) ? String(value) : '';
  if (index.kind !== 'day') return figure(value);
  const date = new Date(Date.UTC(2023, 0, Math.min(365, Math.round(value))));
  return date.toLocaleDateString('en-GB', { day: 'numeric', month: 'short', timeZone: 'UTC' });
}

/** What the numbers of an index are. @param {Index} index */
export const titleOf = (index) => (index.caption ?? index.title) + (index.unit ? ` (${index.unit})` : '');

/** What the colours of a change mean; none where zero is not between its ends. @param {Index} index */
export const sensesOf = ({ kind, low, high, isReversed }) => {
  if (!['difference', 'slope'].includes(kind) || !(low < 0 && high > 0)) return [];
  return isReversed ? ['gain', '', 'loss'] : ['loss', '', 'gain'];
};

/** The values of its first, middle and last colour. @param {Index} index */
export const marksOf = (index) =>
  [index.low, (index.low + index.high) / 2, index.high].map((value, place) => `${label(index, value)} ${sensesOf(index)[place] ?? ''}`.trim());

/** What people call a colour map. */
export const colormapTitle = (name) => (name === 'rdylgn' ? 'red to green' : name);

/** The colours of an index from left to right. */
export const ramp = ({ colours }) =>
  h('div', { class: 'ramp', style: { background: `linear-gradient(to right, ${colours.join(', ')})` } });

/** `2 maize`. */
export const classTitle = (member) => [member.value, member.name ?? ''].join(' ').trim();

/**
 * What a value of an index is called, where it is a class or the answer to a condition.
 * @param {Index} index
 * @param {number} value
 */
export const className = ({ classes, kind }, value) =>
  kind === 'condition' ? ['no', 'yes'][value] : classes?.find((member) => member.value === value)?.name;

/**
 * Returns the colour that a colour map gives to a value.
 * @param {{ low: number, high: number, colours: string[] }} index
 * @param {number} value
 */
export function colourAt({ low, high, colours }, value) {
  const fraction = Math.min(1, Math.max(0, (value - low) / (high - low)));
  return colours[Math.round(fraction * (colours.length - 1))];
}

/**
 * An estimate gets three significant digits.
 * @param {number} hectares
 */
export function hectaresText(hectares, isEstimate = false) {
  const exact = { maximumFractionDigits: hectares < 1000 ? 2 : 0 };
  const text = hectares.toLocaleString([], isEstimate ? { maximumSignificantDigits: 3 } : exact);
  return `${isEstimate ? 'about ' : ''}${text} ha`;
}

/**
 * The response of `/jobs/ID/classes`.
 * @typedef {{ hectares: Record<string, number>, otherHectares?: number, isExact: boolean }} ClassAreas
 */

/** A list has a row for this many classes, and one more for the rest. */
const maxClasses = 255;

/**
 * Returns the rows of a list of classes. Their areas add up to the valid area of the result.
 * @param {Index} index
 * @param {ClassAreas} [areas]
 * @returns {{ value?: number, title: string, colour?: string, area: string }[]}
 */
export function classRows(index, areas) {
  const isCondition = index.kind === 'condition';
  const { hectares = {}, otherHectares = 0, isExact } = areas ?? {};
  const declared = index.classes?.map(({ value }) => value) ?? (isCondition ? [0, 1] : []);
  const found = Object.keys(hectares).map(Number).sort((a, b) => a - b);
  const values = [...new Set([...declared, ...found])];
  const text = (area = 0) => (areas ? hectaresText(area, !isExact) : '');
  const rows = values.slice(0, maxClasses).map((value) => ({
    value,
    title: classTitle({ value, name: className(index, value) }),
    colour: index.classes ? index.classes.find((one) => one.value === value)?.colour : colourAt(index, value),
    area: text(hectares[value]),
  }));
  const rest = values.slice(maxClasses).reduce((sum, value) => sum + (hectares[value] ?? 0), otherHectares);
  if (!rest) return rows;
  // The median of a condition is 0.5 where the condition holds on half of the dates.
  const other = isCondition
    ? { title: 'partly: dates disagree', colour: colourAt(index, 0.5) }
    : { title: 'other values' };
  return [...rows, { ...other, area: text(rest) }];
}

/** Answers about the areas of classes, by their paths. */
const areas = new Map();

/**
 * Returns the hectares of the classes in a finished result.
 * @param {string} job
 * @param {Index} index
 * @returns {Promise<ClassAreas>}
 */
export function classAreas(job, { name }) {
  const path = `/jobs/${job}/classes?index=${name}`;
  if (!areas.has(path)) {
    areas.set(path, ask(path));
    areas.get(path).catch(() => areas.delete(path));
  }
  return areas.get(path);
}

/**
 * The classes of an index with their colours, and their hectares once the job has ended.
 * @param {Index} index
 * @param {string} [job]
 */
export function classList(index, job) {
  const item = ({ title, colour = 'none', area }) =>
    h('li', {}, h('i', { style: { background: colour } }), title, h('span', { class: 'num soft' }, area && ` ${area}`));
  const list = h('ul', { class: 'classes' }, classRows(index).map(item));
  if (!job) return list;
  classAreas(job, index).then(
    (known) => fill(list, classRows(index, known).map(item)),
    (error) => list.append(h('li', { class: 'small soft', title: error.message }, 'The areas are not available.')),
  );
  return list;
}

/**
 * The title, the colours and the values of an index.
 * @param {Index} index
 * @param {string} [job] one that has ended
 * @returns {HTMLElement[]}
 */
export function legend(index, job) {
  if (isTrueColour(index)) return [h('div', { class: 'small' }, index.title)];
  if (index.classes) return [h('div', { class: 'small' }, index.title), classList(index, job)];
  return [
    h('div', { class: 'small' }, titleOf(index)),
    ramp(index),
    h(
      'div',
      { class: 'scale' },
      marksOf(index).map((text) => h('span', {}, text)),
    ),
    index.hasAreas && classList(index, job),
  ];
}
