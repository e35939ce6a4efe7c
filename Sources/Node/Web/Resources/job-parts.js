// Parts of the jobs' pages that have modules of their own. A place takes no room while it is empty, also when
// its module cannot be loaded: the rest of the page does without.
import { h } from './dom.js';
import { mayChange } from './session.js';

/**
 * What a part is told of a job's page.
 * @typedef {object} JobPage
 * @property {string} job the job's id
 * @property {(heard: (now: import('./job-feed.js').JobNow) => void) => void} watch calls back at once, and
 *   whenever the job stands otherwise, until the page is left
 */

const modules = {
  /** What happened to a job that has ended. */
  history: () => import('./job-history.js'),
  /** Where the time of a job went. */
  time: () => import('./job-time.js'),
  /** The button that deletes a job. */
  deletion: () => import('./job-delete.js'),
};
/** Modules that were asked for. */
const loaded = new Map();

function place(name, show) {
  const element = h('div', { class: `part ${name}` });
  if (!loaded.has(name)) {
    loaded.set(name, modules[name]());
    loaded.get(name).catch((error) => console.warn(`pages of jobs lack their ${name}: ${error.message}`));
  }
  loaded.get(name).then(
    (module) => show(module, element),
    () => {},
  );
  return element;
}

/**
 * A place on a job's page that `mount(place, page)` of a part's module fills.
 * @param {'history' | 'time'} name
 * @param {JobPage} page
 * @returns {HTMLElement}
 */
export const part = (name, page) => place(name, (module, element) => module.mount(element, page));

/**
 * A place for the button that deletes a job.
 * @param {{ jobID: string, title: string, state: string }} job as it stands when the button is pressed
 * @param {() => void} done called when the job is deleted
 * @returns {HTMLElement}
 */
export const deletion = (job, done) =>
  place('deletion', (module, element) => mayChange(job) && element.append(module.deleteButton(job, done)));
