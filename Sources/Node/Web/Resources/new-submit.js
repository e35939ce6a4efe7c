// @ts-check
// Submits the request of the form, so that repeated attempts make only one job.
import { Failure, send } from './api.js';
import { say } from './dom.js';

/** Returns 32 hexadecimal digits. `crypto.randomUUID` is missing on pages without HTTPS. */
export const randomID = () =>
  [...crypto.getRandomValues(new Uint8Array(16))].map((byte) => byte.toString(16).padStart(2, '0')).join('');

/**
 * The last submission that the node has not confirmed.
 * @type {{ text: string, id: string } | undefined}
 */
let attempt;

/**
 * Submits a job, and repeats the request while the cluster is too busy to confirm it.
 * @param {object} inputs
 * @param {HTMLElement} status shows the delay; the attempts end when it leaves the document
 * @returns {Promise<string>} the id of the job
 */
export async function submit(inputs, status) {
  const text = JSON.stringify(inputs);
  if (attempt?.text !== text) attempt = { text, id: randomID() };
  const execution = { inputs, jobID: attempt.id };
  for (;;) {
    try {
      const { jobID } = await send('/processes/mosaic/execution', execution);
      attempt = undefined;
      return jobID;
    } catch (error) {
      if (!(error instanceof Failure && error.isOpen && status.isConnected)) throw error;
      say(status, 'The cluster is busy. Still submitting the job…');
      await new Promise((done) => setTimeout(done, 1000));
    }
  }
}
