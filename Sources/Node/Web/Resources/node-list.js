// @ts-check
// Decides which nodes have trouble, and sums, sorts and filters lists of nodes. It needs no document.
import { called } from './dom.js';

/** @typedef {import('./cluster-row.js').Member} Member */

/** Longer lists of nodes are shown in a compact form. */
export const maxDetailed = 12;
/** Longer texts would wrap in the State column. */
const maxReasonLength = 28;

const collator = new Intl.Collator([], { numeric: true });

/**
 * Compares nodes by name, with vm2 before vm10.
 * @param {{ node: string }} a
 * @param {{ node: string }} b
 */
export const byName = (a, b) => collator.compare(called(a.node), called(b.node));

/**
 * Returns the state of a node in words.
 * @param {Member} member
 */
export const stateOf = (member) => (member.hasShutDown ? 'shut down' : member.state);

/**
 * Returns the class of a node's colours. A node that was shut down is no cause for alarm, nor is a guest that
 * is gone.
 * @param {Member} member
 */
export const look = (member) =>
  member.hasShutDown || (member.isGuest && member.state !== 'alive') ? 'left' : member.state;

/**
 * Returns the statistics of a live node. Those of other nodes are out of date.
 * @param {Member} member
 */
export const factsOf = (member) => (member.state === 'alive' ? member.facts : undefined);

/**
 * Says that a node is slow or short of memory, or returns an empty text.
 * @param {Member} member
 */
export function slowness({ state, facts, roundTrip = 0 }) {
  if (state !== 'alive' || !facts) return '';
  if (roundTrip > 0.5) return `slow: it takes ${(roundTrip * 1000).toFixed(0)} ms to answer`;
  if (facts.memory > 1.05 * facts.memoryLimit) return 'it uses more memory than its limit';
  return '';
}

/**
 * Returns 3 for a dead node, 2 for a suspected one, 1 for other trouble, and 0 for none. `MemberListing` in
 * the program has the same rules, except for the round trip and the memory, which it does not show.
 * @param {Member} member
 */
export function severity(member) {
  if (look(member) === 'dead') return 3;
  if (look(member) === 'suspect') return 2;
  if (member.state !== 'alive') return member.responsibilities?.resultsOffline > 0 ? 1 : 0;
  const hasBadDisk = Object.values(member.disks ?? {}).some((state) => state !== 'ok');
  const isFull = member.hasRoom === false && !member.isDraining;
  // Two dial-only nodes are never connected, which is no fault.
  const isCutOff = member.isConnected === false && !member.isDialOnly;
  return hasBadDisk || isFull || isCutOff || member.facts?.hungReads?.length || slowness(member) ? 1 : 0;
}

/**
 * Returns the clauses that explain a node's state, without the obvious ones.
 * @param {Member} member
 */
export const reasons = (member) =>
  [...member.why.split('; '), slowness(member)].filter(
    (clause) => !['', stateOf(member), 'this node', 'reachable'].includes(clause),
  );

/**
 * Splits the reasons into those that fit into the State column, and the rest.
 * @param {Member} member
 */
export function splitReasons(member) {
  const all = reasons(member);
  const fitting = all.filter((_, index) => all.slice(0, index + 1).join('; ').length <= maxReasonLength);
  return { brief: fitting.join('; '), rest: all.slice(fitting.length).join('; ') };
}

/**
 * Returns whether a text contains all words of a filter.
 * @param {string} text
 * @param {string} filter
 */
export function matches(text, filter) {
  const words = filter.toLowerCase().split(/\s+/);
  return words.every((word) => text.toLowerCase().includes(word));
}

/**
 * Returns the text in which a filter searches.
 * @param {Member} member
 */
export function searchText(member) {
  const { node, address, facts } = member;
  return [called(node), node, address, stateOf(member), ...reasons(member), facts?.version].join(' ');
}

/**
 * Sorts nodes by a value, the largest first, and then by name. Unknown values come last in both directions.
 * @template {{ node: string }} T
 * @param {T[]} nodes
 * @param {(node: T) => number | undefined} [value] Without it, the nodes are sorted by name.
 */
export function sorted(nodes, value, isReversed = false) {
  const sign = isReversed ? -1 : 1;
  if (!value) return [...nodes].sort((a, b) => sign * byName(a, b));
  const key = (/** @type {T} */ node) => sign * (value(node) ?? -sign * Infinity);
  return [...nodes].sort((a, b) => key(b) - key(a) || byName(a, b));
}

/**
 * Returns whether a node counts as part of the cluster. Removed nodes and absent guests do not.
 * @param {Member} member
 */
const isExpected = ({ state, isGuest }) => state === 'alive' || (state !== 'left' && !isGuest);

/**
 * Sums the statistics of the live nodes that have reported any.
 * @param {Member[]} members
 */
export function totals(members) {
  const all = members.flatMap((member) => factsOf(member) ?? []);
  /** @param {(facts: Record<string, any>) => number | undefined} value */
  const sum = (value) => all.map(value).reduce((total = 0, one = 0) => total + one, 0) ?? 0;
  return {
    expected: members.filter(isExpected).length,
    alive: members.filter(({ state }) => state === 'alive').length,
    troubled: members.filter(severity).length,
    slots: sum((facts) => facts.slots),
    running: sum((facts) => facts.running),
    cores: sum((facts) => facts.cores),
    busyCores: sum((facts) => facts.activity?.cpu.at(-1)),
    received: sum((facts) => facts.activity?.received.at(-1)),
    memory: sum((facts) => facts.memory),
  };
}

/** @param {Member[]} members */
export function aliveText(members) {
  const { alive, expected } = totals(members);
  return `${alive} of ${expected} nodes alive`;
}

/**
 * Joins the first names of a list, and counts the others.
 * @param {string[]} names
 */
export function someOf(names, limit = 8) {
  const rest = names.length - limit;
  return names.slice(0, limit).join(', ') + (rest > 0 ? ` and ${rest} more` : '');
}
