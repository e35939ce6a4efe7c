// @ts-check
// The part *Keep this up to date* of the form, which gives the result a name and a schedule.
import { h } from './dom.js';
import { intervalHint } from './names.js';
import { session } from './session.js';

/** @typedef {{ name: string, every: string }} Schedule */

export const defaultInterval = '1d';

export function scheduleFields() {
  const text = { autocomplete: 'off', autocapitalize: 'none', spellcheck: 'false' };
  const tick = h('input', { type: 'checkbox', name: 'scheduled' });
  const name = h('input', { ...text, name: 'result_name', placeholder: 'styria-ndvi', maxlength: '64' });
  const every = h('input', { ...text, name: 'interval', value: defaultInterval });
  const hint =
    'Each check uses all scenes that it finds, and computes a new version if they have changed. ' +
    'Dates in formulas stay fixed.';
  return h(
    'div',
    // The node of `arbutus view` is temporary.
    { class: 'schedule', hidden: Boolean(session.viewedJob) },
    h('label', { class: 'check' }, tick, 'Keep this up to date'),
    h(
      'div',
      { class: 'fields' },
      h('label', {}, 'Result name', name),
      h('label', {}, 'Check every', every),
      h('p', { class: 'small soft wide' }, `${intervalHint} ${hint}`),
    ),
  );
}

/**
 * @param {HTMLFormElement} form
 * @returns {Schedule | undefined}
 */
export function scheduleOf(form) {
  const data = new FormData(form);
  const [name, every] = ['result_name', 'interval'].map((field) => String(data.get(field)).trim());
  return data.has('scheduled') ? { name, every } : undefined;
}

/**
 * Returns the values of the fields that show a schedule.
 * @param {Schedule} [schedule]
 * @returns {Record<string, string[]>}
 */
export const scheduleValues = (schedule) =>
  schedule ? { scheduled: ['on'], result_name: [schedule.name], interval: [schedule.every] } : {};

/**
 * Throws if a schedule is incomplete, or if its name cannot be part of a URL. The node checks the rest.
 * @param {Schedule} schedule
 */
export function checkSchedule({ name, every }) {
  if (!/^[a-z][a-z\d_-]*$/.test(name)) {
    throw new Error('Enter a result name of lowercase letters, digits, - and _, with a letter first.');
  }
  if (!every) throw new Error(`Enter how often to check. ${intervalHint}`);
}
