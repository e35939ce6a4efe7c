// @ts-check
// Shows the counters of a finished job, which `arbutus run` prints at its end.
import { ask } from './api.js';
import { amount, fill, h } from './dom.js';
import { count } from './job-words.js';

/**
 * @typedef {object} Summary
 * @property {number} tasks
 * @property {number} tasksReused
 * @property {number} tasksFailed
 * @property {number} bytesRead
 * @property {number} bytesWritten
 * @property {number} [assumedNodata]
 * @property {string[]} failures
 * @property {{ text: string }} [bottleneck]
 * @property {{ planningSeconds: number, renderingSeconds: number, assemblySeconds: number }} [usage]
 */

/** Advice on speed heads the page only if the job took at least this long. */
const longJobSeconds = 60;

/** @param {Summary['usage']} usage */
const secondsOf = (usage) =>
  usage ? usage.planningSeconds + usage.renderingSeconds + usage.assemblySeconds : 0;

/**
 * Fills a panel with the summary. The panel stays hidden for jobs of older releases, which have none.
 * @param {HTMLDetailsElement} panel
 * @param {HTMLElement} limit Gets the bottleneck of a long job. A short job has it in the panel.
 * @param {string | null} job The job's id, or null while it has no files.
 */
export async function showSummary(panel, limit, job) {
  /** @type {Summary | null} */
  const summary = job ? await ask(`/jobs/${job}/summary`).catch(() => null) : null;
  panel.hidden = !summary;
  const advice = summary?.bottleneck ? `${summary.bottleneck.text}.` : '';
  const isLong = secondsOf(summary?.usage) >= longJobSeconds;
  limit.textContent = isLong ? advice : '';
  limit.hidden = !limit.textContent;
  if (!summary) return;
  const lines = [
    `${count(summary.tasks, 'task')}, ${summary.tasksReused} reused, ${summary.tasksFailed} failed`,
    `${amount(summary.bytesRead, 'B')} read, ${amount(summary.bytesWritten, 'B')} written`,
    ...(summary.assumedNodata ? [`${count(summary.assumedNodata, 'sample')} assumed to be nodata`] : []),
    ...(advice && !isLong ? [advice] : []),
    ...summary.failures.slice(0, 10),
  ];
  panel.open = Boolean(summary.assumedNodata);
  fill(
    panel,
    h('summary', {}, 'Summary'),
    lines.map((line) => h('p', { class: 'small' }, line)),
  );
}
