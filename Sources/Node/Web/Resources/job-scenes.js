// The scenes of a job: when they were taken, how cloudy they are, and where they lie.
import { h, fill } from './dom.js';
import { ask } from './api.js';
import { count } from './job-words.js';

/**
 * @typedef {object} JobScene
 * @property {string} id
 * @property {string} [date] RFC 3339
 * @property {number} [cloudCover] percent
 * @property {number[]} outline longitude, latitude, … of its corners
 */

/** A list of all scenes of a continent would stall the browser. */
const maxListed = 1000;

const dayOf = (date) => new Date(date).toLocaleDateString([], { dateStyle: 'medium', timeZone: 'UTC' });

/** `<1 %`, `12 %`, or nothing where nobody knows. */
function clouds(scene) {
  if (scene.cloudCover === undefined) return '';
  const whole = Math.round(scene.cloudCover);
  return `${scene.cloudCover > 0 && whole === 0 ? '<1' : whole} % clouds`;
}

/** From the first to the last day of the scenes. */
function span(scenes) {
  const days = scenes.map((scene) => scene.date).filter(Boolean);
  if (!days.length) return '';
  const [first, last] = [dayOf(days[days.length - 1]), dayOf(days[0])];
  return first === last ? `, ${first}` : `, ${first} – ${last}`;
}

/**
 * A list of a job's scenes, the newest first. One under the pointer or the focus is marked on the map.
 * @param {string} job a job that has a plan
 * @param {(outlines: number[][]) => void} mark shows on the map where scenes lie
 * @returns {HTMLElement} it fills itself
 */
export function scenesOf(job, mark) {
  const element = h('section', { class: 'panel', hidden: true });
  const row = (scene) =>
    h(
      'li',
      {
        tabindex: '0',
        onpointerenter: () => mark([scene.outline]),
        onfocus: () => mark([scene.outline]),
        onblur: () => mark([]),
      },
      h('span', { class: 'num' }, scene.date ? dayOf(scene.date) : 'No date'),
      h('span', { class: 'soft num' }, clouds(scene)),
      h('span', { class: 'soft name', title: scene.id }, scene.id),
    );
  ask(`/jobs/${job}/scenes`)
    .then(({ scenes }) => {
      scenes.sort((a, b) => (b.date ?? '').localeCompare(a.date ?? ''));
      const rows = scenes.slice(0, maxListed).map(row);
      const rest = scenes.length - rows.length;
      if (rest) rows.push(h('li', { class: 'soft' }, `and ${count(rest, 'older scene')}`));
      const list = h('ul', { class: 'scenes', onpointerleave: () => mark([]) }, rows);
      fill(element, h('h2', {}, count(scenes.length, 'scene'), span(scenes)), list);
      element.hidden = scenes.length === 0;
    })
    .catch((error) => {
      fill(element, h('h2', {}, 'Scenes'), h('p', { class: 'soft small' }, error.message));
      element.hidden = false;
    });
  return element;
}
