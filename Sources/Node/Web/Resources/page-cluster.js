import { h, fill, called } from './dom.js';
import { onMembers } from './api.js';
import { memberRow } from './cluster-row.js';
import { showRoom } from './cluster-room.js';
import { countSteals, coverOfSteals, stealTable } from './cluster-steals.js';

/** @typedef {import('./cluster-row.js').Member} Member */

/**
 * Shows the nodes and what is wrong with the cluster, as the node behind the page sees it.
 * @param {HTMLElement} main
 * @returns {() => void} ends the page
 */
export function show(main) {
  const status = h('p', { class: 'soft small', role: 'status' });
  const warnings = h('div', { role: 'alert' });
  const body = h('tbody', {});
  const steals = h('div', { class: 'scroll' });
  const cover = h('p', { class: 'soft small' });
  const columns = ['Round trip', 'CPU', 'Network', 'Memory', 'Work', 'Stolen', 'Epoch', ''];
  const head = h(
    'tr',
    {},
    ['Node', 'State'].map((name) => h('th', {}, name)),
    columns.map((name) => h('th', { class: 'n' }, name)),
  );
  main.append(
    h('div', { class: 'head' }, h('h1', { class: 'grow' }, 'Cluster'), status),
    warnings,
    h(
      'section',
      { class: 'panel scroll', style: { padding: '4px 6px' } },
      h('table', { class: 'cards' }, h('thead', {}, head), body),
    ),
    h(
      'div',
      { class: 'two' },
      h('section', { class: 'panel' }, h('h2', {}, 'Who stole from whom'), steals, cover),
    ),
  );
  showRoom(main);
  return onMembers((cluster) => {
    status.textContent = summary(cluster);
    warn(warnings, cluster.warnings ?? []);
    const counts = countSteals(cluster.members);
    const old = new Map([...body.children].map((row) => [row.dataset.node, row]));
    fill(
      body,
      cluster.members.map((member) => memberRow(member, counts, old.get(member.node))),
    );
    fill(steals, stealTable(cluster.members, counts));
    fill(cover, coverOfSteals(cluster.members));
  });
}

/** @param {{node: string, members: Member[]}} cluster */
function summary({ node, members }) {
  const expected = members.filter((member) => member.state !== 'left');
  const alive = expected.filter((member) => member.state === 'alive');
  return `${alive.length} of ${expected.length} nodes alive, as ${called(node)} sees it`;
}

/**
 * Shows the sentences; the same ones are left alone, so that they are read out once.
 * @param {HTMLElement} element
 * @param {string[]} sentences
 */
function warn(element, sentences) {
  const shown = [...element.children].map((line) => line.textContent);
  if (JSON.stringify(shown) === JSON.stringify(sentences)) return;
  fill(
    element,
    sentences.map((sentence) =>
      h('p', { class: 'banner warn', style: { 'margin-bottom': '16px' } }, sentence),
    ),
  );
}
