// @ts-check
// The links that start a new job from the request or the result of another.
import { h } from './dom.js';

/**
 * @param {string} job
 * @param {Record<string, unknown>} inputs its request
 */
export function resultActions(job, inputs) {
  const link = (/** @type {string} */ action, /** @type {string} */ text) =>
    h('a', { href: `#/new/${action}/${job}` }, text);
  const hasRasters = !inputs.fields && !inputs.by && !inputs.columns;
  return h(
    'div',
    { class: 'actions' },
    !inputs.function && link('again', 'Edit a copy'),
    hasRasters && [link('input', 'Use as input'), link('table', 'Statistics for polygons')],
  );
}
