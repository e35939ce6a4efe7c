// @ts-check
// Converts the request of a job to a draft of the form, for the button *Edit and run again*.
import { ask } from './api.js';
import { endsOf } from './period.js';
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
  if (field instanceof HTMLSelectElement) return [...field.options].some((option) => option.value === value) ? [value] : undefined;
  if (!(field instanceof HTMLInputElement)) return undefined;
  if (field.type === 'checkbox') return value ? [field.value] : [];
  if (field.name === 'bands') return [Object.entries(value).map((pair) => pair.join('=')).join(', ')];
  const text = [value].flat().join(', ');
  return text.includes('\n') ? undefined : [text];
}

/**
 * Returns the choice of the form's `question` field that fits a request, such as `table` or `series`.
 * @param {Record<string, any>} inputs
 * @returns {string}
 */
function questionOf({ indices, expressions, fields, each }) {
  if (fields) return 'table';
  const name = !indices.length && expressions.length === 1 && expressions[0].name;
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
 * Returns the form's values for the request of a job. Options for which the form has no field are written to
 * *Other options (JSON)*, so that no part of the request is lost.
 * @param {string} job
 * @param {HTMLFormElement} form
 * @returns {Promise<Record<string, string[]>>} the values, keyed by the names of the form's fields
 */
export async function draftOf(job, form) {
  const [{ inputs }, grid] = await Promise.all([ask(`/jobs/${job}/request`), ask(`/jobs/${job}/tasks`)]);
  if (inputs.function) throw new Error(functionNote);
  const { indices, expressions, lets, models, scenes, search, bbox = search && grid.bbox, ...options } = inputs;
  const question = questionOf(inputs);
  const isFormula = question === expressions[0]?.name;
  const offeredIndices = [...form.querySelectorAll('input')].filter(({ name }) => name === 'index').map(({ value }) => value);
  // A formula such as a trend is about one index, which the form preselects.
  const formulaIndex = offeredIndices.find((name) => expressions[0]?.formula.split(/\W/).includes(name)) ?? 'ndvi';
  /** @type {Record<string, string[]>} */
  const draft = {
    question: [question],
    filled: ['null'],
    index: indices.length || (!isFormula && (expressions.length || options.rgb || lets)) ? indices : [formulaIndex],
    expressions: [formulaLines(expressions).join('\n')],
    lets: [formulaLines(lets).join('\n')],
    models: [models ? JSON.stringify(models) : ''],
    // The field `way` chooses between searching for scenes and entering their paths.
    way: [search ? 'search' : 'paths'],
    scenes: [scenes.join('\n')],
  };
  for (const [index, side] of ['west', 'south', 'east', 'north'].entries()) draft[side] = [String(bbox?.[index] ?? '')];
  /** @type {Record<string, unknown>} */
  const otherOptions = {};
  if (!draft.index.every((name) => offeredIndices.includes(name))) otherOptions.indices = indices;
  if (search) {
    const { datetime, max_cloud: cloud = 100, ...rest } = search;
    const [from, to] = endsOf(datetime);
    Object.assign(draft, { from: [from], to: [to], cloud: [String(cloud)], service: [rest.stac] });
    if (!rest.stac.includes('/')) delete rest.stac;
    if (!rest.collections?.length) delete rest.collections;
    if (cloud % 5) rest.max_cloud = cloud;
    if (Object.keys(rest).length) otherOptions.search = rest;
    if (scenes.length) otherOptions.scenes = scenes;
  }
  for (const [name, value] of Object.entries(options)) {
    if (value === defaults[name]) continue;
    const texts = fieldTexts(form.elements.namedItem(name), value);
    const features = ['fields', 'clip'].includes(name) && featuresOf(value);
    if (features) draft[`${name}_drawn`] = [JSON.stringify(features)];
    else if (texts) draft[name] = texts;
    else otherOptions[name] = value;
  }
  // The field `further` is the text area *Other options (JSON)*.
  return { ...draft, further: [Object.keys(otherOptions).length ? JSON.stringify(otherOptions) : ''] };
}
