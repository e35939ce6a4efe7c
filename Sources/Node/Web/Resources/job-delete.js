// Deleting a job with its mosaics, after a question: from its page and from the list of jobs.

import { h } from './dom.js';
import { send } from './api.js';

/**
 * A button that deletes a job once the reader has confirmed it.
 * @param {{jobID: string, title: string, state: string}} job
 * @param {() => void} done called when the job is deleted
 * @returns {HTMLButtonElement}
 */
export function deleteButton(job, done) {
  const name = job.title || 'Untitled';
  const button = h('button', { class: 'quiet danger delete', 'aria-label': `Delete ${name}` }, 'Delete');
  button.addEventListener('click', async () => {
    const isRunning = job.state === 'running';
    const question = isRunning
      ? `Cancel “${name}” and delete it on all nodes? This cannot be undone.`
      : `Delete “${name}” and its mosaics on all nodes? This cannot be undone.`;
    if (!confirm(question)) return;
    button.disabled = true;
    try {
      const deleted = await send(`/jobs/${job.jobID}/delete?forced=${isRunning}`);
      if (deleted.copy) alert(`“${name}” was deleted. Its copy at ${deleted.copy.address} was kept.`);
      if (deleted.unconfirmed) alert(`The job was deleted, but ${deleted.unconfirmed.map((node) => node.message).join('.\n')}.`);
      if (deleted.consequences) alert(`The job was deleted, and ${deleted.consequences.join('; ')}.`);
      done();
    } catch (error) {
      button.disabled = false;
      alert(error.message);
    }
  });
  return button;
}
