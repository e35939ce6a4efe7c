// @ts-check
// The cluster page: whether a node may fail now, what each node does, and what has happened to the nodes.
import { h, fill, called, clock, scrollFrame, styles } from './dom.js';
import { cluster, onMembers, onReach } from './api.js';
import { showRoom } from './cluster-room.js';
import { countSteals, coverOfSteals, stealTable } from './cluster-steals.js';
import { MemberTable } from './cluster-table.js';
import { Timeline } from './cluster-timeline.js';
import { totalFigures } from './cluster-totals.js';
import { aliveText, maxDetailed } from './node-list.js';

/** @typedef {import('./cluster-row.js').Member} Member */

/**
 * The response of `/members`, with the time at which it arrived.
 * @typedef {object} Cluster
 * @property {string} node
 * @property {Member[]} members
 * @property {number} heard Milliseconds since 1970.
 * @property {string[]} [warnings]
 * @property {string[]} [notes] About dial-only nodes and one-way links, which work.
 * @property {{ canLoseNode: boolean, text: string }} [resilience]
 * @property {number} [lastEvent]
 */

/**
 * Shows the cluster as the node behind the page sees it.
 * @param {HTMLElement} main
 * @returns {Promise<() => void>} a function that ends the page
 */
export async function show(main) {
  await styles('cluster.css');
  const status = h('p', { class: 'soft small', role: 'status' });
  const answer = h('p', { class: 'resilience', 'aria-live': 'polite' });
  const warnings = h('div', { class: 'messages', role: 'alert' });
  const notes = h('div', { class: 'messages' });
  const totals = h('dl', { class: 'figures totals' });
  const timeline = new Timeline();
  const steals = scrollFrame('Work stealing');
  const cover = h('p', { class: 'soft small' });
  const table = new MemberTable();
  main.append(
    h('div', { class: 'head' }, h('h1', { class: 'grow' }, 'Cluster'), status),
    totals,
    answer,
    warnings,
    notes,
    timeline.element,
    table.element,
    h('div', { class: 'two' }, h('section', { class: 'panel' }, h('h2', {}, 'Work stealing'), steals, cover)),
  );
  showRoom(main);
  let isUp = true;
  /** @param {Cluster} known */
  const draw = (known) => {
    if (!known.members.length) return;
    status.textContent = summary(known, isUp);
    showAnswer(answer, known, isUp);
    showMessages(warnings, isUp ? (known.warnings ?? []) : [], 'banner warn');
    showMessages(notes, isUp ? (known.notes ?? []) : [], 'small soft');
    const counts = countSteals(known.members);
    const isLarge = known.members.length > maxDetailed;
    fill(totals, isLarge && isUp && totalFigures(known.members));
    table.show(isUp ? known.members : known.members.map(unknown), counts);
    const [upper, lower] = isLarge ? [table, timeline] : [timeline, table];
    if (upper.element.nextElementSibling !== lower.element) upper.element.after(lower.element);
    fill(steals, stealTable(known.members, counts));
    fill(cover, coverOfSteals(known.members));
    if (isUp) timeline.update(known);
  };
  const stopReach = onReach((/** @type {boolean} */ value) => {
    isUp = value;
    draw(cluster);
  });
  const stopMembers = onMembers(draw);
  return () => {
    stopReach();
    stopMembers();
  };
}

/**
 * Describes a member while the page's node does not answer, when nothing current is known about it.
 * @param {Member} member
 * @returns {Member}
 */
function unknown(member) {
  const why = `last seen: ${member.hasShutDown ? 'shut down' : member.state}`;
  return { ...member, state: 'unknown', why, hasShutDown: false, responsibilities: undefined };
}

/**
 * @param {Cluster} known
 * @param {boolean} isUp
 */
function summary({ node, members, heard }, isUp) {
  if (!isUp) return `No news from ${called(node)} since ${clock(heard / 1000)}`;
  return `${aliveText(members)}, as ${called(node)} sees it`;
}

/**
 * Answers "can I lose a node now?". An unchanged answer is left alone, so that screen readers say it once.
 * @param {HTMLElement} element
 * @param {Cluster} known
 * @param {boolean} isUp
 */
function showAnswer(element, { node, resilience }, isUp) {
  if (!resilience) return;
  const text = isUp ? resilience.text : `Unknown, because ${called(node)} does not answer.`;
  if (element.dataset.text === text) return;
  element.dataset.text = text;
  element.dataset.answer = isUp ? (resilience.canLoseNode ? 'yes' : 'no') : 'unknown';
  const scenes = 'A job that reads scenes from the disk of a failed node waits for that node.';
  fill(
    element,
    h('b', {}, 'Can I lose a node now? '),
    text,
    isUp && resilience.canLoseNode && h('span', { class: 'small soft' }, scenes),
  );
}

/**
 * Shows warnings or notes. Unchanged ones are left alone, so that screen readers say them once.
 * @param {HTMLElement} element
 * @param {string[]} sentences
 * @param {string} look the class of each paragraph
 */
function showMessages(element, sentences, look) {
  const shown = [...element.children].map((line) => line.textContent);
  if (JSON.stringify(shown) === JSON.stringify(sentences)) return;
  // A long list scrolls, so the keyboard must be able to reach it.
  element.tabIndex = sentences.length ? 0 : -1;
  fill(
    element,
    sentences.map((sentence) => h('p', { class: look, style: { 'margin-bottom': '16px' } }, sentence)),
  );
}
