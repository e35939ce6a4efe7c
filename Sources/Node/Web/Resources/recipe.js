// @ts-check
// How a result was made, and from whose scenes.
import { ask } from './api.js';
import { usesMethod } from './compositing.js';
import { findName } from './names.js';
import { resultActions } from './result-actions.js';
import { fill, h } from './dom.js';
import { itemOf } from './downloads.js';

/**
 * The lines `name = formula`.
 * @param {{ name: string, formula: string }[]} [expressions]
 */
export const formulaLines = (expressions = []) => expressions.map(({ name, formula }) => `${name} = ${formula}`);

/** @typedef {{ name: string, title: string }[]} Choices */

/**
 * Describes the options of a request in the words of the form.
 * @param {Record<string, any>} inputs
 * @param {{ selections: Choices, periods: Choices }} choices The response of `/indices`.
 * @returns {string[]}
 */
export function ruleTexts(inputs, choices) {
  const { margin, months, where, step, fill: gaps, each } = inputs;
  const select = usesMethod(inputs) && inputs.select;
  /** @type {(list: Choices, value: string) => string} */
  const titleIn = (list, value) => list.find(({ name }) => name === value)?.title ?? value;
  return [
    each && `One result per ${titleIn(choices.periods, each)}`,
    select && select !== 'first' && `Compositing method: ${titleIn(choices.selections, select)}`,
    months && `Months: ${months}`,
    where && `Observation filter: ${where}`,
    step && `Temporal resampling: ${titleIn(choices.periods, step)}`,
    gaps && `Gap filling: ${gaps}`,
    margin && `Chunk margin in pixels: ${margin}`,
  ].filter(Boolean);
}

/** Nodes return only a digest of a function, because its code may contain secrets. */
export const functionNote =
  'A job with a Python function cannot be edited here, because nodes do not disclose its code. ' +
  'Submit the code again in a new job.';

/**
 * The formulas and rules of a job, and the way back to the form. The element fills itself.
 * @param {string} job
 * @param {string} [reference] the name by which the job was opened
 * @returns {HTMLElement}
 */
export function recipe(job, reference = job) {
  const element = h('div', { class: 'recipe small' });
  Promise.all([ask(`/jobs/${job}/request`), ask('/indices'), findName(job)]).then(
    ([{ inputs }, choices, report]) => {
      const lines = [...inputs.indices, ...formulaLines(inputs.lets), ...formulaLines(inputs.expressions)];
      if (inputs.function) {
        const given = Object.entries(inputs.function_args ?? {}).map(([name, value]) => `${name}=${value}`);
        const outputs = inputs.function_probe?.outputs.map((/** @type {{ name: string }} */ { name }) => name) ?? [];
        lines.push(`${outputs.join(', ')} = ${inputs.function}(${['chunk', ...given].join(', ')})`);
      }
      // A line breaks between words, and never within a date.
      const words = (/** @type {string} */ line) => line.split(' ').map((word) => [h('span', {}, word), ' ']);
      fill(
        element,
        h('div', { class: 'lines' }, lines.filter((line) => line.includes('=')).map((line) => h('code', {}, words(line)))),
        h('p', { class: 'soft' }, ruleTexts(inputs, choices).join(' · ')),
        inputs.function
          ? h('p', { class: 'soft' }, `To see what the function printed, run arbutus log ${job.slice(0, 8)}. ${functionNote}`)
          : null,
        resultActions(reference, inputs, report),
      );
    },
    (error) => fill(element, `The request could not be loaded: ${error.message}`),
  );
  return element;
}

/**
 * By the names of products.
 * @type {[RegExp, string][]}
 */
const makers = [
  [/sentinel|hls|earthdaily/i, 'Contains modified Copernicus Sentinel data YEARS'],
  [/landsat|hls/i, 'Landsat: USGS'],
  [/modis|viirs|hls/i, 'Data: NASA'],
  [/planet|skysat|rapideye/i, 'Imagery: Planet Labs'],
  [/earthdaily/i, 'Imagery: EarthDaily'],
];

/**
 * Who made the scenes of a finished job; empty where nothing tells.
 * @param {string} job
 * @returns {Promise<string>}
 */
export async function creditOf(job) {
  /** @type {Record<string, any>} */
  const about = (await itemOf(job).catch(() => ({ properties: {} }))).properties;
  /** @type {{ product: string, title: string }[]} */
  const products = about['arbutus:read_as'] ?? [];
  const years = [about.start_datetime, about.end_datetime].map((time) => String(time ?? about.datetime).slice(0, 4));
  const credits = products.flatMap(({ product, title }) => {
    const known = makers.filter(([name]) => name.test(`${product} ${title}`)).map(([, text]) => text);
    return known.length || product === 'plain' ? known : [`Scenes: ${title}`];
  });
  return [...new Set(credits)].join(', ').replace(' YEARS', years[1] === '9999' ? '' : ` ${[...new Set(years)].join('–')}`);
}
