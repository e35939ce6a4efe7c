// What happened to a job, as it is remembered after its end.
import { h, fill, clock } from './dom.js';
import { follow } from './job-story.js';

const day = (seconds) => new Date(seconds * 1000).toLocaleDateString([], { dateStyle: 'medium' });

/** When the job began and ended. */
function span({ begin, end }) {
  if (!begin) return '';
  const start = `${day(begin)}, ${clock(begin)}`;
  return end
    ? `${start} to ${day(end) === day(begin) ? '' : `${day(end)}, `}${clock(end)}`
    : `Since ${start}`;
}

/**
 * Fills a place with a job's history, the earliest event first.
 * @param {HTMLElement} place
 * @param {import('./job-parts.js').JobPage} page
 */
export function mount(place, page) {
  const when = h('p', { class: 'soft small' });
  const list = h('ol', { class: 'log', tabindex: '0', 'aria-label': 'History' });
  fill(place, h('section', { class: 'panel' }, h('h2', {}, 'History'), when, list));
  let shown = '';
  follow(place, page, (story) => {
    const text = JSON.stringify(story.events);
    if (text === shown) return;
    shown = text;
    fill(when, span(story));
    const line = ({ time, text, isBad }) =>
      h('li', { class: isBad ? 'bad' : '' }, h('time', {}, clock(time)), h('span', {}, text));
    const none = h('li', { class: 'soft' }, 'No running node has the history of this job.');
    fill(list, story.events.length ? story.events.map(line) : none);
  });
}
