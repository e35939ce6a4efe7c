// @ts-check
// Fills the form from a request: that of a link, a copy of a job's, or one that reads the result of a job.
import { ask } from './api.js';
import { isTrueColour, outputOf } from './legend.js';
import { findName } from './names.js';
import { rgbFieldsOf } from './new-false-colour.js';
import { isQuestion } from './new-question.js';
import { rangeFieldsOf } from './new-range.js';
import { defaultInterval } from './new-schedule.js';
import { formulaLines, functionNote } from './recipe.js';

/**
 * The default values of options, which the form shows as empty fields.
 * @type {Record<string, unknown>}
 */
const defaults = { mask: 'auto', mask_buffer: 0, clamp: 'zero', resampling: 'bilinear', on_error: 'partial' };

/**
 * Returns the texts that make a form field show a value, or undefined if the field cannot show it.
 * @param {Element | RadioNodeList | null} field
 * @param {any} value
 */
function fieldTexts(field, value) {
  if (field instanceof HTMLSelectElement)
    return [...field.options].some((option) => option.value === value) ? [value] : undefined;
  if (field instanceof HTMLTextAreaElement) return field.name === 'where' ? [value] : undefined;
  if (!(field instanceof HTMLInputElement) || field.type === 'hidden') return undefined;
  if (field.type === 'checkbox') return value ? [field.value] : [];
  if (field.name === 'bands')
    return [
      Object.entries(value)
        .map((pair) => pair.join('='))
        .join(', '),
    ];
  const text = [value].flat().join(', ');
  return text.includes('\n') ? undefined : [text];
}

/**
 * Returns the choice of the form's `question` field that fits a request, such as `table` or `series`.
 * @param {Record<string, any>} inputs
 * @returns {string}
 */
function questionOf({ indices = [], expressions = [], fields, by, columns, each }) {
  if (fields || by || columns) return 'table';
  const hasIndex = indices.some((/** @type {string} */ index) => index !== 'truecolor');
  const name = !hasIndex && expressions.length === 1 && expressions[0].name;
  if (['change', 'trend', 'often'].includes(name)) return name;
  return each ? 'series' : 'picture';
}

/**
 * Returns the features of a GeoJSON text, which the form treats like polygons that the user has drawn.
 * Returns undefined for a file path, and for GeoJSON that names a CRS.
 * @param {string} [text]
 */
function featuresOf(text) {
  if (!text?.startsWith('{')) return undefined;
  const { features, crs } = JSON.parse(text);
  return crs ? undefined : features;
}

/**
 * @typedef {object} Source
 * @property {Record<string, any>} inputs
 * @property {number[]} [bbox]
 * @property {import('./new-schedule.js').Schedule} [schedule]
 */

/**
 * Returns the request of a schedule, with its relative dates.
 * @param {string} name
 * @returns {Promise<Source>}
 */
async function scheduledRequest(name) {
  const [{ inputs }, { every }, { bbox }] = await Promise.all([
    ask(`/names/${name}/request`),
    ask(`/names/${name}`),
    // A schedule whose jobs have failed or were deleted has no extent.
    ask(`/jobs/${name}/tasks`).catch(() => ({})),
  ]);
  return { inputs: { bbox: inputs.search && bbox, ...inputs }, bbox, schedule: { name, every } };
}

/**
 * Returns a request that derives from a job, and the extent of the job's result.
 * @param {string} job
 * @param {string} action `again` copies the request, `input` reads the result, and `table` measures it;
 *   `keep` copies the request for a new schedule, and `schedule` edits an existing one
 * @returns {Promise<Source>}
 */
export async function requestFrom(job, action) {
  if (action === 'schedule') return scheduledRequest(job);
  if (action === 'keep') {
    const [copy, report] = await Promise.all([requestFrom(job, 'again'), findName(job)]);
    return { ...copy, schedule: { name: report?.name ?? '', every: defaultInterval } };
  }
  const [{ inputs }, grid] = await Promise.all([ask(`/jobs/${job}/request`), ask(`/jobs/${job}/tasks`)]);
  /** @type {{ bbox?: number[], state: string, indices: import('./legend.js').Index[] }} */
  const { bbox, state, indices } = grid;
  if (action === 'again') return { inputs: { bbox: inputs.search && bbox, ...inputs }, bbox };
  if (!indices.length) throw new Error('This job has no rasters yet. Try again when it has finished.');
  const values = indices.filter((index) => !isTrueColour(index));
  const names = values.length ? [...new Set(values.map(outputOf))] : ['red', 'green', 'blue'];
  const hasClasses = action === 'table' && names.length === 1 && values[0].hasAreas;
  const derived = {
    scenes: [`job:${job}${state === 'partial' ? '+partial' : ''}`],
    indices: names,
    ...(indices.some(({ period }) => period) && { each: inputs.each ?? 'date' }),
    ...(hasClasses && { by: names[0] }),
  };
  return { inputs: derived, bbox };
}

/**
 * Returns the form's values for a request. Options for which the form has no field are written to
 * *Other options (JSON)*, so that no part of the request is lost.
 * @param {Record<string, any>} inputs
 * @param {HTMLFormElement} form
 * @param {string} type of result; if it names none, the type follows from the request
 * @returns {Record<string, string[]>} the values, keyed by the names of the form's fields
 */
export function fieldsOf(inputs, form, type) {
  if (inputs.function) throw new Error(functionNote);
  const { indices = [], expressions = [], lets, models, scenes = [], search, bbox, ...options } = inputs;
  const question = isQuestion(type) ? type : questionOf(inputs);
  const isFormula = ['change', 'trend', 'often'].includes(question);
  const hasOutput = indices.length || expressions.length || options.rgb || lets;
  const [, ranking, guide] = /^(max:|min:)([^,]+)$/.exec(options.select) ?? [];
  options.select = ranking ?? options.select ?? 'first';
  const [offeredIndices, classes] = ['index', 'class'].map((group) =>
    [...form.querySelectorAll('input')].filter(({ name }) => name === group).map(({ value }) => value),
  );
  // A formula such as a trend is about one index, which the form preselects.
  const formulaIndex =
    offeredIndices.find((name) => expressions[0]?.formula.split(/\W/).includes(name)) ?? 'ndvi';
  /** @type {Record<string, string[]>} */
  const draft = {
    question: [question],
    filled: ['null'],
    proposed: [search ? '' : '/'],
    index: hasOutput && !isFormula ? indices : [...indices, formulaIndex],
    guide: [guide ?? 'ndvi'],
    expressions: [formulaLines(expressions).join('\n')],
    lets: [formulaLines(lets).join('\n')],
    models: [models ? JSON.stringify(models) : ''],
    // The field `way` chooses between searching for scenes and entering their paths.
    way: [search ? 'search' : 'paths'],
    scenes: [scenes.join('\n')],
  };
  for (const [index, side] of ['west', 'south', 'east', 'north'].entries())
    draft[side] = [String(bbox?.[index] ?? '')];
  /** @type {Record<string, unknown>} */
  const otherOptions = {};
  if (search) {
    const { datetime, max_cloud: cloud = 100, ...rest } = search;
    const range = rangeFieldsOf(datetime);
    for (const [name, value] of Object.entries(range ?? {})) draft[name] = [value];
    if (!range) rest.datetime = datetime;
    Object.assign(draft, { cloud: [String(cloud)], service: [rest.stac] });
    if (!rest.stac.includes('/')) delete rest.stac;
    // The field of the collection belongs to the chosen catalogue, which is never a URL.
    if (!rest.stac) draft.collection = [rest.collections?.join(', ') ?? ''];
    if (!rest.stac || !rest.collections?.length) delete rest.collections;
    if (cloud % 5) rest.max_cloud = cloud;
    if (Object.keys(rest).length) otherOptions.search = rest;
    if (scenes.length) otherOptions.scenes = scenes;
  }
  for (const [name, value] of Object.entries(options)) {
    if (value === defaults[name]) continue;
    const texts = fieldTexts(form.elements.namedItem(name), value);
    const features = ['fields', 'clip'].includes(name) && featuresOf(value);
    if (name === 'rgb') Object.assign(draft, rgbFieldsOf(value));
    else if (name === 'layers') draft.layers = [JSON.stringify({ ...value })];
    else if (features) draft[`${name}_drawn`] = [JSON.stringify(features)];
    else if (name === 'mask' && Array.isArray(value) && value.every((code) => classes.includes(String(code))))
      Object.assign(draft, { mask: ['own'], class: value.map(String) });
    else if (texts) draft[name] = texts;
    else otherOptions[name] = value;
  }
  // The field `further` is the text area *Other options (JSON)*.
  return { ...draft, further: [Object.keys(otherOptions).length ? JSON.stringify(otherOptions) : ''] };
}
