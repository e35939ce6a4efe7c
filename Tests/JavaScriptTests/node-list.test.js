// @ts-check
// Tests how lists of nodes are summed, sorted and filtered.
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { chooseLanes } from '../../Sources/Node/Web/Resources/cluster-timeline.js';
import * as list from '../../Sources/Node/Web/Resources/node-list.js';

/** @typedef {import('../../Sources/Node/Web/Resources/cluster-row.js').Member} Member */

/**
 * @param {string} node
 * @param {Partial<Member>} [more]
 * @returns {Member}
 */
function member(node, more) {
  const usual = { why: 'reachable', since: 1, address: 'host:7480', epoch: 1, incarnation: 0, isSelf: false };
  return { node, state: 'alive', ...usual, ...more };
}

test('faults are trouble, and planned absences are not', () => {
  /** @type {[Partial<Member>, number][]} */
  const cases = [
    [{ state: 'dead' }, 3],
    [{ state: 'suspect' }, 2],
    [{ disks: { cache: 'ok', mosaics: 'hung' } }, 1],
    [{ hasRoom: false }, 1],
    [{ isConnected: false }, 1],
    [{ facts: { hungReads: [{}] } }, 1],
    [{ facts: {}, roundTrip: 0.6 }, 1],
    [{ facts: { memory: 3, memoryLimit: 2 } }, 1],
    [{ state: 'dead', hasShutDown: true, responsibilities: { resultsOffline: 1 } }, 1],
    [{ state: 'dead', hasShutDown: true }, 0],
    [{ state: 'dead', isGuest: true }, 0],
    [{ hasRoom: false, isDraining: true }, 0],
    [{ isConnected: false, isDialOnly: true }, 0],
    [{ state: 'unknown' }, 0],
  ];
  for (const [more, expected] of cases) equal(list.severity(member('vm', more)), expected, JSON.stringify(more));
});

test('ties are sorted by name, and unknown values come last in both directions', () => {
  const nodes = [{ node: 'vm10', cpu: 1 }, { node: 'vm1' }, { node: 'vm2', cpu: 1 }, { node: 'vm3', cpu: 0 }];
  const names = (/** @type {{ node: string }[]} */ all) => all.map(({ node }) => node).join(' ');
  equal(names(list.sorted(nodes, ({ cpu }) => cpu)), 'vm2 vm10 vm3 vm1');
  equal(names(list.sorted(nodes, ({ cpu }) => cpu, true)), 'vm3 vm2 vm10 vm1');
  equal(names(list.sorted(nodes, undefined, true)), 'vm10 vm3 vm2 vm1');
});

test('a filter needs all its words, in any case', () => {
  const text = list.searchText(member('vm1', { why: 'reachable; draining', facts: { version: '0.6.0' } }));
  const found = ['', ' VM1  drain', 'host 0.6', 'vm1 dead'].map((filter) => list.matches(text, filter));
  deepEqual(found, [true, true, true, false]);
});

test('totals leave out the last statistics of a dead node', () => {
  const facts = { slots: 4, running: 3, activity: { cpu: [1, 2], received: [] } };
  const all = list.totals([member('a', { facts }), member('b', { facts, state: 'dead' }), member('c')]);
  deepEqual([all.alive, all.troubled, all.slots, all.running, all.busyCores, all.received], [2, 1, 4, 3, 2, 0]);
});

test('removed nodes and absent guests are not counted as missing', () => {
  const gone = [member('a', { state: 'left' }), member('b', { state: 'dead', isGuest: true })];
  const expected = [member('c'), member('d', { isGuest: true }), member('e', { state: 'dead' })];
  equal(list.aliveText([...gone, ...expected]), '2 of 3 nodes alive');
});

test('only short reasons stay in the State column', () => {
  const [brief, rest] = ['no answer for 5 s', 'its machine is up, but the node is not running'];
  deepEqual(list.splitReasons(member('a', { state: 'dead', why: `${brief}; ${rest}` })), { brief, rest });
  deepEqual(list.splitReasons(member('a')), { brief: '', rest: '' });
});

test('a death keeps its lane when many nodes join', () => {
  const joins = Array.from({ length: 200 }, (_, number) => ({ node: `vm${number}`, kind: 'joined' }));
  const { nodes, isComplete } = chooseLanes([{ node: 'old', kind: 'died' }, ...joins]);
  deepEqual([nodes[0], nodes.length, isComplete], ['old', list.maxDetailed, false]);
});

test('a long list of names ends with a count', () => {
  equal(list.someOf(['a', 'b'], 2), 'a, b');
  equal(list.someOf(['a', 'b', 'c'], 2), 'a, b and 1 more');
});
