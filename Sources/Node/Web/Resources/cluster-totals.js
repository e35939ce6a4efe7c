// @ts-check
// Shows the totals of a large cluster.
import { amount, h } from './dom.js';
import { totals } from './node-list.js';

/** @param {import('./cluster-row.js').Member[]} members */
export function totalFigures(members) {
  const all = totals(members);
  const figures = {
    'Nodes alive': `${all.alive} of ${all.expected}`,
    'With trouble': h('span', { class: all.troubled ? 'troubled' : '' }, all.troubled),
    'Busy slots': `${all.running} of ${all.slots}`,
    'Busy cores': `${Math.round(all.busyCores)} of ${all.cores}`,
    'Network in': amount(all.received, 'B/s'),
    Memory: amount(all.memory, 'B'),
  };
  return Object.entries(figures).map(([name, value]) => h('div', {}, h('dt', {}, name), h('dd', {}, value)));
}
