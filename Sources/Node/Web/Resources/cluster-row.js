import { h, amount, duration, nodeName, called } from './dom.js';
import { send } from './api.js';
import { cpuUse, networkRates } from './cluster-activity.js';

/**
 * A node as `/members` describes it.
 * @typedef {object} Member
 * @property {string} node its id
 * @property {string} [name]
 * @property {'alive' | 'suspect' | 'dead' | 'left' | 'unknown'} state
 * @property {string} why
 * @property {number} since seconds in this state
 * @property {boolean} [hasShutDown]
 * @property {boolean} [isGuest]
 * @property {Record<string, string>} [disks] the state of each folder
 * @property {string} address
 * @property {number} epoch
 * @property {number} incarnation
 * @property {boolean} isSelf
 * @property {number} [roundTrip] seconds
 * @property {Record<string, any>} [facts] what it says of itself
 * @property {Record<string, any>} [responsibilities] what it coordinates and stores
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
    h('td', { class: 'wide' }, condition(member), member.state === 'alive' && drainButton(member, old)),
    h('td', { data: { label: 'Coordinator of' } }, coordinated(member.responsibilities)),
    h('td', { data: { label: 'Holds' } }, held(member.responsibilities)),
    figure('Tasks', facts ? work(facts, steals.by(member.node), steals.from(member.node)) : '–'),
    figure('CPU', cpuUse(facts), facts && load(facts)),
    figure('Network', networkRates(facts)),
    figure('Memory', facts ? memory(facts) : '–'),
    figure('Epoch', String(member.epoch), facts && h('div', { class: 'small soft' }, `v${facts.version}`)),
  );
}

const counted = (count, noun) => `${count} ${noun}${count === 1 ? '' : 's'}`;

/** Lists the running jobs that a node coordinates, and counts those that it could take over. */
function coordinated(responsibilities) {
  if (!responsibilities?.coordinates && !responsibilities?.recordReplicas) return '–';
  const { jobs, coordinates, recordReplicas, jobsAtRisk } = responsibilities;
  return [
    jobs.map(({ job, title }) =>
      h('a', { class: 'small job-link', href: `#/job/${job}`, title }, title || 'Untitled'),
    ),
    coordinates > jobs.length && h('div', { class: 'small' }, `and ${coordinates - jobs.length} more`),
    recordReplicas > 0 && h('div', { class: 'small soft' }, `standby for ${counted(recordReplicas, 'job')}`),
    jobsAtRisk > 0 && h('div', { class: 'small error' }, `needed by ${counted(jobsAtRisk, 'job')}`),
  ];
}

/** Counts the finished results that a node stores, and those that no other live node stores. */
function held(responsibilities) {
  if (!responsibilities?.resultReplicas) return '–';
  const { resultReplicas, resultsAtRisk, resultsOffline } = responsibilities;
  return [
    counted(resultReplicas, 'replica'),
    resultsAtRisk > 0 && h('div', { class: 'small error' }, `${resultsAtRisk} only here`),
    resultsOffline > 0 && h('div', { class: 'small error' }, `${resultsOffline} offline`),
  ];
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
  const isSilent = ['suspect', 'unknown'].includes(member.state) || (member.state === 'dead' && !member.hasShutDown);
  const isSaid = [state, 'this node', 'reachable'].includes(member.why);
  const trouble = slowness(member);
  const faults = diskFaults(member);
  return [
    h('span', { class: `chip ${look(member)}` }, state),
    ' ',
    !member.isSelf && !isSilent && h('span', { class: 'small soft num' }, `for ${duration(member.since)}`),
    faults.length > 0 && h('div', { class: 'disks' }, faults),
    !isSaid && h('div', { class: `small ${member.facts?.hungReads?.length ? 'error' : 'soft'}` }, member.why),
    trouble && h('div', { class: 'small error' }, trouble),
    h('div', { class: 'small soft' }, !trouble && roundTrip(member)),
  ];
}

/**
 * Returns a chip for each folder that is not ok.
 * @param {Member} member
 */
const diskFaults = (member) =>
  Object.entries(member.disks ?? {})
    .filter(([, state]) => state !== 'ok')
    .sort()
    .map(([folder, state]) => h('span', { class: `chip ${state === 'full' ? 'suspect' : 'failed'}` }, `${folder} ${state}`));

const roundTrip = (member) =>
  member.state === 'alive' && member.roundTrip ? `answers in ${(member.roundTrip * 1000).toFixed(1)} ms` : '';

function slowness({ state, facts, roundTrip }) {
  if (state !== 'alive' || !facts) return '';
  if (roundTrip > 0.5) return `slow: it takes ${(roundTrip * 1000).toFixed(0)} ms to answer`;
  if (facts.memory > 1.05 * facts.memoryLimit) return 'it uses more memory than its limit';
  return '';
}

const load = (facts) =>
  h('div', { class: 'small soft' }, `load ${facts.load.toFixed(1)} on ${counted(facts.cores, 'core')}`);
const memory = (facts) => [
  amount(facts.memory, 'B'),
  h('div', { class: 'small soft' }, `of ${amount(facts.memoryLimit, 'B')}`),
  meter(facts.memory / facts.memoryLimit),
];
const meter = (share) =>
  h(
    'div',
    { class: `meter ${share > 0.9 ? 'high' : ''}` },
    h('i', { style: { width: `${Math.min(100, share * 100)}%` } }),
  );

function work(facts, stolen, lost) {
  return [
    `${facts.running} of ${facts.slots} slots`,
    h('div', { class: 'small soft' }, `${facts.queued} queued`, h('br'), `stole ${stolen}, gave ${lost}`),
  ];
}

/** The button stays the same element while the row is drawn anew: a click may be under way. */
function drainButton(member, old) {
  const text = member.isDraining ? 'Cancel drain' : 'Drain';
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
