// What the ticked scenes are together: how many, and how much of the area they cover.
import { h, fill } from './dom.js';
import { count } from './new-choice.js';
import { cover } from './new-cover.js';

/**
 * @param {HTMLElement} element
 * @param {import('./new-choice.js').Choice[]} choices
 * @param {import('./new-choice.js').Choice[]} ticked
 * @param {import('./new-area.js').Box} box
 * @param {(isWanted: boolean) => void} want ticks all scenes, or none
 */
export function summarise(element, choices, ticked, box, want) {
  const rings = new Map(ticked.flatMap((one) => one.rings).map((ring) => [String(ring), ring]));
  const share = cover(box, [...rings.values()]);
  const shown = share > 0.995 && share < 1 ? 99 : Math.round(share * 100);
  const days = new Set(ticked.map((one) => one.day)).size;
  const all = count(choices.length, 'scene');
  const text = ticked.length ? `${ticked.length} of ${all}, ${count(days, 'date')}` : 'No scene is selected';
  const button = (name, isWanted) =>
    h('button', { type: 'button', class: 'quiet small', onclick: () => want(isWanted) }, name);
  const had = element.contains(document.activeElement) && document.activeElement.textContent;
  fill(
    element,
    h(
      'div',
      { class: 'row' },
      h('b', { class: 'grow', role: 'status' }, text),
      button('All', true),
      button('None', false),
    ),
    h(
      'div',
      { class: 'cover', title: 'Fraction of the area that the selected scenes cover' },
      h('div', { class: 'bar' }, h('i', { style: { 'flex-basis': `${share * 100}%` } })),
      h('span', { class: 'small soft' }, `${shown} % of the area covered`),
    ),
  );
  // The buttons are new ones.
  if (had) [...element.querySelectorAll('button')].find((one) => one.textContent === had)?.focus();
}
