// @ts-check
// The request that the form describes. The search, the preview and the job all derive from this one value.
import { collectionsIn } from './new-collections.js';
import { functionOf } from './new-function.js';
import { modelsOf } from './new-models.js';
import { asksFormula } from './new-question.js';
import { datetimeOf } from './new-range.js';
import { layersOf } from './new-result-layers.js';
import { tableRules } from './new-rules.js';

/**
 * @typedef {Record<string, any>} Inputs a request as the API takes it
 * @typedef {object} Draft
 * @property {Inputs} inputs may still lack the area or the zones
 * @property {string} question the type of result
 * @property {Inputs} further the part of the inputs that comes from *Other options (JSON)*
 */

/** The options that make a table, or that only tables have. */
const tableOptions = ['fields', 'field_layer', 'field_place', 'field_crs', 'inset', ...tableRules];

/**
 * @param {Inputs} inputs
 * @param {string[]} names
 * @returns {Inputs}
 */
const omit = (inputs, names) =>
  Object.fromEntries(
    Object.entries(inputs).filter(([name, value]) => value !== undefined && !names.includes(name)),
  );

/** @param {string} text */
function parseFurther(text) {
  try {
    return { ...JSON.parse(text || '{}') };
  } catch {
    throw new Error('Write the other options as JSON, such as {"inset": 10}.');
  }
}

/**
 * @param {(name: string) => string} text reads a field
 * @param {Inputs} further
 */
function sourceOf(text, further) {
  if (text('way') === 'paths') {
    const scenes = text('scenes')
      .split('\n')
      .map((line) => line.trim())
      .filter(Boolean);
    if (scenes.length) return { scenes, search: undefined };
    throw new Error('Enter at least one scene: the path of a SAFE folder, a folder of bands, or a raster.');
  }
  const cloud = Number(text('cloud'));
  const datetime = datetimeOf({
    dates: text('dates'),
    from: text('from'),
    to: text('to'),
    days: text('days'),
  });
  const collections = collectionsIn(text('collection'));
  const search = {
    stac: text('service'),
    collections: collections.length ? collections : undefined,
    max_cloud: cloud < 100 ? cloud : undefined,
    datetime,
  };
  return { search: omit({ ...search, ...further.search }, []) };
}

/**
 * @param {HTMLFormElement} form
 * @param {import('./new-place.js').Place} place
 * @param {import('./new-rules.js').Rules} rules
 * @returns {Draft}
 * @throws {Error} if a field cannot be read
 */
export function readDraft(form, place, rules) {
  const data = new FormData(form);
  const text = (/** @type {string} */ name) => String(data.get(name) ?? '').trim();
  const [question, further, box] = [text('question'), parseFurther(text('further')), place.area.value()];
  const isTable = question === 'table';
  const fields = (isTable && place.zones.value) || undefined;
  /** @type {Inputs} */
  const inputs = {
    indices: data.getAll('index').filter((name) => !asksFormula(form) || name === 'truecolor'),
    ...omit(rules.values(), isTable ? [] : tableRules),
    models: modelsOf(form),
    layers: layersOf(form),
    ...functionOf(String(data.get('python'))),
    // The zones decide the area of a table.
    bbox: box && !fields && !further.fields ? [box.west, box.south, box.east, box.north] : undefined,
    fields,
    clip: place.clip.value || undefined,
    ...further,
    ...sourceOf(text, further),
  };
  if (further.layers) inputs.layers = { ...layersOf(form), ...further.layers };
  if (asksFormula(form) && !inputs.expressions) throw new Error('Enter an expression.');
  if (!inputs.indices?.length && !inputs.expressions && !inputs.rgb && !inputs.lets) {
    throw new Error('Choose at least one index.');
  }
  return { inputs: omit(inputs, []), question, further };
}

/**
 * Returns the part of a draft that decides which scenes a search finds.
 * @param {Draft} draft
 * @param {number[]} bbox
 */
export function searchOf({ inputs, further }, bbox) {
  const { indices, expressions, lets, models, rgb, layers, search } = inputs;
  // With a margin, the found scenes keep the properties that a function may ask for.
  const margin = inputs.function ? 0 : undefined;
  return { bbox, indices, expressions, lets, models, rgb, margin, ...further, layers, search };
}

/**
 * Returns the request for the rasters of a draft. For a table, these are the rasters that it measures.
 * @param {Draft} draft
 * @param {boolean} isUnclipped whether the user needs to see the surroundings, to draw another polygon
 */
export const previewOf = ({ inputs }, isUnclipped) =>
  omit(inputs, ['title', ...tableOptions, ...(isUnclipped && inputs.clip ? ['clip', 'bbox'] : [])]);

/**
 * Returns why a draft cannot be started, or an empty text.
 * @param {Draft} draft
 */
export function obstacleOf({ inputs: { fields, by, columns, clip }, question }) {
  const isTable = Boolean(fields || by || columns);
  if (question === 'table' && !isTable) return 'Zonal statistics need zones. Draw them, or upload a file.';
  if (question !== 'table' && isTable) return 'The other options ask for a table. Choose Zonal statistics.';
  if (fields && clip)
    return 'Zonal statistics cannot be clipped. Remove either the zones or the clip polygons.';
  return '';
}
