import { h, amount, duration, nodeName, called } from './dom.js';
import { send } from './api.js';
import { cpuUse, networkRates } from './cluster-activity.js';

/**
 * A node as `/members` describes it.
 * @typedef {object} Member
 * @property {string} node its id
 * @property {string} [name]
 * @property {'alive' | 'suspect' | 'dead' | 'left'} state
 * @property {string} why
 * @property {number} since seconds in this state
 * @property {boolean} [hasShutDown]
 * @property {boolean} [isGuest]
 * @property {string} address
 * @property {number} epoch
 * @property {number} incarnation
 * @property {boolean} isSelf
 * @property {number} [roundTrip] seconds
 * @property {Record<string, any>} [facts] what it says of itself
 */

/**
 * A node's row in the table.
 * @param {Member} member
 * @param {import('./cluster-steals.js').Steals} steals
 * @param {HTMLElement} [old] the row that it replaces
 * @returns {HTMLElement}
 */
export function memberRow(member, steals, old) {
  const facts = member.state === 'alive' ? member.facts : undefined;
  const figure = (label, ...content) => h('td', { class: 'n', data: { label } }, ...content);
  return h(
    'tr',
    { class: look(member), data: { node: member.node, state: member.state } },
    h('td', {}, identity(member, facts)),
    h('td', { class: 'wide' }, condition(member)),
    figure('Round trip', facts && member.roundTrip ? `${(member.roundTrip * 1000).toFixed(1)} ms` : '–'),
    figure('CPU', cpuUse(facts), facts && load(facts)),
    figure('Network', networkRates(facts)),
    figure('Memory', facts ? memory(facts) : '–'),
    figure('Work', facts ? work(facts) : '–'),
    figure('Stolen', `${steals.by(member.node)} in`, h('div', {}, `${steals.from(member.node)} out`)),
    figure(
      'Epoch',
      `${member.epoch}.${member.incarnation}`,
      facts && h('div', { class: 'small soft' }, `v${facts.version}`),
    ),
    h('td', { class: 'n wide' }, member.state === 'alive' && drainButton(member, old)),
  );
}

function identity(member, facts) {
  return [
    nodeName(member.node),
    member.isSelf && h('span', { class: 'soft small' }, ' this node'),
    h('div', { class: 'small soft mono' }, member.address, h('br'), member.node),
    facts?.pages &&
      !member.isSelf &&
      h('a', { class: 'small', href: `${facts.pages}/#/cluster` }, 'its page'),
  ];
}

/** The class of its colours: a node that was shut down is no cause for alarm, nor is a guest that is gone. */
const look = (member) =>
  member.hasShutDown || (member.isGuest && member.state !== 'alive') ? 'left' : member.state;

/** The state of a node in words. @param {Member} member */
export const stateOf = (member) => (member.hasShutDown ? 'shut down' : member.state);

/** What state it is in, since when and why. */
function condition(member) {
  const state = stateOf(member);
  const isSilent = member.state === 'suspect' || (member.state === 'dead' && !member.hasShutDown);
  const isSaid = [state, 'this node', 'reachable'].includes(member.why);
  const trouble = slowness(member);
  return [
    h('span', { class: `chip ${look(member)}` }, state),
    ' ',
    !member.isSelf && !isSilent && h('span', { class: 'small soft num' }, `for ${duration(member.since)}`),
    !isSaid && h('div', { class: `small ${member.facts?.hungReads?.length ? 'error' : 'soft'}` }, member.why),
    trouble && h('div', { class: 'small error' }, trouble),
  ];
}

function slowness({ state, facts, roundTrip }) {
  if (state !== 'alive' || !facts) return '';
  if (roundTrip > 0.5) return `slow: it takes ${(roundTrip * 1000).toFixed(0)} ms to answer`;
  if (facts.memory > 1.05 * facts.memoryLimit) return 'it uses more memory than its limit';
  return '';
}

const load = (facts) => h('div', { class: 'small soft' }, `load ${facts.load.toFixed(2)} / ${facts.cores}`);
const memory = (facts) => [
  `${amount(facts.memory, 'B')} / ${amount(facts.memoryLimit, 'B')}`,
  meter(facts.memory / facts.memoryLimit),
];
const meter = (share) =>
  h(
    'div',
    { class: `meter ${share > 0.9 ? 'high' : ''}` },
    h('i', { style: { width: `${Math.min(100, share * 100)}%` } }),
  );

function work(facts) {
  return [
    `${facts.running} of ${facts.slots} slots`,
    h('div', { class: 'small soft' }, `${facts.queued} queued`, h('br'), `leads ${facts.coordinates}`),
  ];
}

/** The button stays the same element while the row is drawn anew: a click may be under way. */
function drainButton(member, old) {
  const text = member.isDraining ? 'Call off' : 'Drain';
  const kept = old?.querySelector('button');
  if (kept?.textContent === text) return kept;
  const consequence = member.isDraining
    ? 'It takes work again and stays in'
    : 'It finishes its running tasks, moves the rest to other nodes and leaves';
  const button = h('button', { class: 'quiet needs-admin', title: `${consequence} the cluster` }, text);
  button.addEventListener('click', async () => {
    const question = `Drain node ${called(member.node)}? ${consequence} the cluster.`;
    if (!member.isDraining && !confirm(question)) return;
    button.disabled = true;
    try {
      await send(`/members/${member.node}/drain`, undefined, member.isDraining ? 'DELETE' : 'POST');
    } catch (error) {
      button.disabled = false;
      button.title = error.message;
      alert(error.message);
    }
  });
  return button;
}
