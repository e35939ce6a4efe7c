import { h, amount, duration, nodeName, called } from './dom.js';
import { send } from './api.js';
import { cpuUse, networkRates } from './cluster-activity.js';
import { factsOf, look, severity, slowness, splitReasons, stateOf } from './node-list.js';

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
 * @property {boolean} [isDraining]
 * @property {boolean} [isDialOnly]
 * @property {boolean} [isConnected]
 * @property {boolean} [hasRoom]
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
 * Returns a node's row in the table. A long explanation of its state gets a second row that spans the columns.
 * @param {Member} member
 * @param {import('./cluster-steals.js').Steals} steals
 * @param {HTMLElement} [old] the row that it replaces
 * @returns {HTMLElement[]}
 */
export function memberRows(member, steals, old) {
  const facts = factsOf(member);
  const { brief, rest } = splitReasons(member);
  const figure = (label, ...content) => h('td', { class: 'n', data: { label } }, ...content);
  const row = h(
    'tr',
    { class: look(member), data: { node: member.node, state: member.state } },
    h('td', {}, identity(member, facts)),
    h('td', { class: 'wide' }, condition(member, brief), member.state === 'alive' && drainButton(member, old)),
    h('td', { data: { label: 'Coordinator of' } }, coordinated(member.responsibilities)),
    h('td', { data: { label: 'Holds' } }, held(member.responsibilities)),
    figure('Tasks', facts ? work(facts, steals.by(member.node), steals.from(member.node)) : '–'),
    figure('CPU', cpuUse(facts), facts && load(facts)),
    figure('Network', networkRates(facts)),
    figure('Memory', facts ? memory(facts) : '–'),
    figure('Epoch', String(member.epoch), facts && h('div', { class: 'small soft' }, `v${facts.version}`)),
  );
  if (!rest) return [row];
  const text = h('div', { class: `small ${severity(member) === 1 ? 'troubled' : 'soft'}` }, rest);
  const cell = h('td', { class: 'wide', colSpan: row.cells.length - 1 }, text);
  return [row, h('tr', { class: `reason ${look(member)}` }, h('td', {}), cell)];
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

/** What state it is in, since when and why. */
function condition(member, reason) {
  const state = stateOf(member);
  const isSilent = ['suspect', 'unknown'].includes(member.state) || (member.state === 'dead' && !member.hasShutDown);
  const faults = diskFaults(member);
  return [
    h('span', { class: `chip ${look(member)}` }, state),
    ' ',
    !member.isSelf && !isSilent && h('span', { class: 'small soft num' }, `for ${duration(member.since)}`),
    faults.length > 0 && h('div', { class: 'disks' }, faults),
    reason && h('div', { class: 'small soft num' }, reason),
    h('div', { class: 'small soft' }, !slowness(member) && roundTrip(member)),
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
