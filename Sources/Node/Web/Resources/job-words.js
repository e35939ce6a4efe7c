// How a job stands, in words.
import { h, named } from './dom.js';
import { inFields } from './option-words.js';

const states = {
  running: 'Running',
  complete: 'Complete',
  partial: 'Partial',
  failed: 'Failed',
  cancelled: 'Cancelled',
};

/** What a running job does, or waits for. */
const phases = {
  accepted: 'Storing and queueing the job',
  planning: 'Reading the scene headers',
  running: 'Rendering the mosaic',
  waitingForRoom: 'Waiting for free disk space',
  waitingForInput: 'Waiting for a scene that cannot be read',
  waitingForEngine: 'Waiting for a node with the version that started this job',
  waitingForPlan: 'Waiting for a node that has the plan of this job',
  assembling: 'Writing the output files',
};

/** The state as a word, or what a newer node calls it. */
export const stateName = (state) => states[state] ?? state;

/**
 * A job's state as a small label.
 * @param {string} state
 * @returns {HTMLElement}
 */
export const chip = (state) => h('span', { class: `chip ${state}` }, stateName(state));

/**
 * Whether a job has tasks to render, but none of them runs.
 * @param {{ phase: string, count?: number, done?: number, running?: number }} now
 */
export const isIdle = ({ phase, count, done, running }) => phase === 'running' && count > done && running === 0;

/** What a running job does now, without a full stop. */
export const doing = (now) => (isIdle(now) ? 'Waiting for a free node' : (phases[now.phase] ?? now.phase));

/**
 * What a running job does or waits for, and why. The reason of a wait says it all.
 * @param {{ phase: string, count?: number, done?: number, running?: number, cause?: { code: string } }} now
 * @param {string} [reason]
 */
export function standing(now, reason = '') {
  const why = sentence(reason);
  const isEnough = /^(waiting|noMemory$|measuringArea$)/.test(now.cause?.code ?? '');
  return isEnough ? why : `${doing(now)}. ${why}`.trim();
}

/** Whether a job has made a mosaic. */
export const hasMosaic = (now) => ['complete', 'partial'].includes(now.state);

/** A number with its noun: `1 task`, `3 tasks`. */
export const count = (number, noun) => `${number.toLocaleString()} ${noun}${number === 1 ? '' : 's'}`;

/** A reason as a sentence: nodes write theirs with a small letter, without a full stop, and with ids. */
export function sentence(text) {
  const whole = named(inFields(text.trim()));
  if (!whole) return '';
  return `${whole[0].toUpperCase()}${whole.slice(1)}${/[.!?…]$/.test(whole) ? '' : '.'}`;
}

/**
 * A moment for people.
 * @param {string | number} moment as RFC 3339 writes it, or seconds since 1970
 */
export function day(moment) {
  const time = new Date(typeof moment === 'number' ? moment * 1000 : moment);
  return time.toLocaleString([], { dateStyle: 'medium', timeStyle: 'short' });
}
