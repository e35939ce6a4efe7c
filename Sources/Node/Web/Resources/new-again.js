// @ts-check
// *Edit and run again*: the request of a job as a draft of the form.
import { ask } from './api.js';
import { endsOf } from './period.js';
import { formulaLines, functionNote } from './recipe.js';

/**
 * Values that the form shows as an empty field.
 * @type {Record<string, unknown>}
 */
const defaults = { mask: 'auto', mask_buffer: 0, clamp: 'zero', resampling: 'bilinear', on_error: 'partial' };

/**
 * What a field has to hold for a value; undefined where it cannot.
 * @param {Element | RadioNodeList | null} field
 * @param {any} value
 */
function textsFor(field, value) {
  if (field instanceof HTMLSelectElement) return [...field.options].some((one) => one.value === value) ? [value] : undefined;
  if (!(field instanceof HTMLInputElement)) return undefined;
  if (field.type === 'checkbox') return value ? [field.value] : [];
  if (field.name === 'bands') return [Object.entries(value).map((pair) => pair.join('=')).join(', ')];
  const text = [value].flat().join(', ');
  return text.includes('\n') ? undefined : [text];
}

/**
 * Which of the form's questions a request asks.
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
 * Polygons that the form can keep like drawn ones; undefined for a path or another CRS.
 * @param {string} [text]
 */
function featuresOf(text) {
  if (!text?.startsWith('{')) return undefined;
  const { features, crs } = JSON.parse(text);
  return crs ? undefined : features;
}

/**
 * What has no field in the form stands under *Other options (JSON)*, so that nothing of the request is lost.
 * @param {string} job
 * @param {HTMLFormElement} form
 * @returns {Promise<Record<string, string[]>>} values by the names of fields
 */
export async function draftOf(job, form) {
  const [{ inputs }, grid] = await Promise.all([ask(`/jobs/${job}/request`), ask(`/jobs/${job}/tasks`)]);
  if (inputs.function) throw new Error(functionNote);
  const { indices, expressions, lets, models, scenes, search, bbox = search && grid.bbox, ...rules } = inputs;
  const question = questionOf(inputs);
  const isFormula = question === expressions[0]?.name;
  const offered = [...form.querySelectorAll('input')].filter(({ name }) => name === 'index').map(({ value }) => value);
  const subject = offered.find((name) => expressions[0]?.formula.split(/\W/).includes(name)) ?? 'ndvi';
  /** @type {Record<string, string[]>} */
  const draft = {
    question: [question],
    filled: ['null'],
    index: indices.length || (!isFormula && (expressions.length || rules.rgb || lets)) ? indices : [subject],
    expressions: [formulaLines(expressions).join('\n')],
    lets: [formulaLines(lets).join('\n')],
    models: [models ? JSON.stringify(models) : ''],
    way: [search ? 'search' : 'paths'],
    scenes: [scenes.join('\n')],
  };
  for (const [place, side] of ['west', 'south', 'east', 'north'].entries()) draft[side] = [String(bbox?.[place] ?? '')];
  /** @type {Record<string, unknown>} */
  const further = {};
  if (!draft.index.every((name) => offered.includes(name))) further.indices = indices;
  if (search) {
    const { datetime, max_cloud: cloud = 100, ...rest } = search;
    const [from, to] = endsOf(datetime);
    Object.assign(draft, { from: [from], to: [to], cloud: [String(cloud)], service: [rest.stac] });
    if (!rest.stac.includes('/')) delete rest.stac;
    if (!rest.collections?.length) delete rest.collections;
    if (cloud % 5) rest.max_cloud = cloud;
    if (Object.keys(rest).length) further.search = rest;
    if (scenes.length) further.scenes = scenes;
  }
  for (const [name, value] of Object.entries(rules)) {
    if (value === defaults[name]) continue;
    const texts = textsFor(form.elements.namedItem(name), value);
    const features = ['fields', 'clip'].includes(name) && featuresOf(value);
    if (features) draft[`${name}_drawn`] = [JSON.stringify(features)];
    else if (texts) draft[name] = texts;
    else further[name] = value;
  }
  return { ...draft, further: [Object.keys(further).length ? JSON.stringify(further) : ''] };
}
