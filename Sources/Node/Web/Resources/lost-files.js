// @ts-check
// Explains why the files of a finished job cannot be downloaded, and offers to compute them again.
import { setAddress } from './address.js';
import { ask, send } from './api.js';
import { called, h, say } from './dom.js';
import { someOf } from './node-list.js';
import { mayChange } from './session.js';

/**
 * Says which parts of a job's files are offline, and which nodes store them.
 * @param {{ parts: number, partsOffline: number, offline: { name: string, nodes: string[] }[] }} [storage]
 * @returns {string}
 */
function offlineText(storage) {
  const nodes = [...new Set(storage?.offline.flatMap((part) => part.nodes))].map(called).sort();
  const where = nodes.length ? ` They are stored on ${someOf(nodes)}.` : '';
  if (!storage || storage.partsOffline === storage.parts) {
    return `The files are offline.${where}`;
  }
  const names = storage.offline.slice(0, 5).map((part) => part.name);
  const rest = storage.partsOffline - names.length;
  if (rest > 0) names.push(names.length ? `${rest} more` : `${rest} of ${storage.parts} parts`);
  return `Some files are offline: ${names.join(', ')}.${where}`;
}

/**
 * Resuming a job without a reachable replica rebuilds its files, as in `arbutus fetch`.
 * @param {string} job
 * @returns {Promise<HTMLElement | undefined>} undefined if all files are reachable, or if the node cannot tell
 */
export async function offerRebuild(job) {
  const report = await ask(`/jobs/${job}`).catch(() => undefined);
  const isOffline = report?.holders?.length === 0 || report?.storage?.partsOffline > 0;
  if (!isOffline || !['complete', 'partial'].includes(report.state)) return undefined;
  const problem = h('p', { class: 'error', role: 'alert' });
  const rebuild = async () => {
    // The page may replace this notice before the node responds.
    const page = button.closest('main');
    button.disabled = true;
    try {
      await send(`/jobs/${job}/resume`, undefined);
      // The job page shows the progress. Loading it again also discards the tiles that failed.
      setAddress(page, `#/job/${job}`, 'reload');
    } catch (error) {
      say(problem, /** @type {Error} */ (error).message);
      button.disabled = false;
    }
  };
  const button = h('button', { type: 'button', class: 'small', onclick: rebuild }, 'Rebuild the files');
  const remedy = mayChange(report)
    ? 'Wait until their node or disk returns, or compute the files again from the scenes.'
    : 'The owner of the job or an administrator can rebuild the files.';
  const text = h('p', { class: 'small' }, `${offlineText(report.storage)} ${remedy}`);
  return h('div', { class: 'notice' }, text, mayChange(report) && button, problem);
}
