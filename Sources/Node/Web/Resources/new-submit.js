// @ts-check
// Submits the request of the form, so that repeated attempts make only one job.
import { Failure } from './api.js';
import { say } from './dom.js';
import { inquire, randomID } from './inquiry.js';
import { sentence } from './job-words.js';
import { findName, scheduleWarnings } from './names.js';
import { withProbe } from './new-function.js';

/**
 * The last submission that the node has not confirmed.
 * @type {{ text: string, id: string, inputs: object } | undefined}
 */
let attempt;

/**
 * Asks the user before an existing name gets another request.
 * @param {string} name
 */
async function confirmName(name) {
  if (!(await findName(name)) || confirm(`The name “${name}” exists. Replace its request?`)) return;
  throw new Error(`${name} was not changed.`);
}

/**
 * Submits a job, and repeats the request while the cluster is too busy to confirm it.
 * @param {object} inputs
 * @param {HTMLElement} status shows the delay; the attempts end when it leaves the document
 * @param {import('./new-schedule.js').Schedule} [schedule]
 * @returns {Promise<string>} the id of the job
 */
export async function submit(inputs, status, schedule) {
  if (schedule) await confirmName(schedule.name);
  const waits = (/** @type {string} */ wait) => say(status, sentence(wait));
  const text = JSON.stringify([inputs, schedule]);
  if (attempt?.text !== text) attempt = { text, id: randomID(), inputs: await withProbe(inputs, waits) };
  const execution = { inputs: attempt.inputs, jobID: attempt.id, every: schedule?.every };
  const route = schedule ? `/names/${schedule.name}` : '/processes/mosaic/execution';
  for (;;) {
    try {
      /** @type {{ jobID: string, warnings?: string[], unconfirmed?: { message: string }[] }} */
      const { jobID, warnings = [], unconfirmed = [] } = await inquire(route, execution, waits);
      const notes = [...warnings, ...unconfirmed.map(({ message }) => message)];
      if (schedule) scheduleWarnings.set(schedule.name, notes);
      attempt = undefined;
      return jobID;
    } catch (error) {
      if (!(error instanceof Failure && error.isOpen && status.isConnected)) throw error;
      say(status, 'The cluster is busy. Still submitting the job…');
      await new Promise((done) => setTimeout(done, 1000));
    }
  }
}
