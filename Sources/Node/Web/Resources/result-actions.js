// @ts-check
// The links that start a new job from the request or the result of another.
import { h } from './dom.js';
import { mayChange, session } from './session.js';

/**
 * @param {string} job an id or a name
 * @param {Record<string, unknown>} inputs its request
 * @param {import('./names.js').NameReport} [report] if the job is a version of a name
 */
export function resultActions(job, inputs, report) {
  const link = (/** @type {string} */ action, /** @type {string} */ text) =>
    h('a', { href: `#/new/${action}/${job}` }, text);
  const hasRasters = !inputs.fields && !inputs.by && !inputs.columns;
  const schedule = report?.every
    ? mayChange(report) && h('a', { href: `#/new/schedule/${report.name}` }, 'Edit the schedule')
    : !session.viewedJob && link('keep', 'Keep this up to date');
  return h(
    'div',
    { class: 'actions' },
    !inputs.function && link('again', 'Edit a copy'),
    hasRasters && [link('input', 'Use as input'), link('table', 'Statistics for polygons')],
    !inputs.function && schedule,
  );
}
