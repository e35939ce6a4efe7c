// @ts-check
// Tests how tasks are painted, and how their steals are counted.
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { countSteals } from '../../Sources/Node/Web/Resources/cluster-steals.js';
import { paintArrow, paintTask } from '../../Sources/Node/Web/Resources/task-painting.js';

/** Returns a brush, and a list that records the colour and opacity of each fill and stroke. */
function recordingBrush() {
  /** @type {string[]} */
  const painted = [];
  /** @type {Record<string | symbol, unknown>} */
  const state = {
    fill: () => painted.push(`fill ${state.fillStyle} ${state.globalAlpha}`),
    stroke: () => painted.push(`stroke ${state.strokeStyle} ${state.globalAlpha}`),
  };
  const context = new Proxy(state, { get: (known, name) => known[name] ?? (() => {}) });
  const colour = (/** @type {string} */ node) => `of-${node}`;
  const brush = /** @type {any} */ ({ context, ink: 'ink', soft: 'soft', bad: 'bad', beat: 0.3, colour });
  return { brush, painted };
}

const path = [{ x: 0, y: 0 }, { x: 9, y: 0 }, { x: 9, y: 9 }, { x: 0, y: 9 }];

test('a task has the colour of its node, and a pattern for its state', () => {
  /**
   * @param {string} state
   * @param {string} [node]
   */
  const paint = (state, node) => {
    const { brush, painted } = recordingBrush();
    paintTask(brush, /** @type {any} */ ({ state, node, path }));
    return painted;
  };
  deepEqual(paint('done', 'a'), ['fill of-a 0.62', 'stroke of-a 0.9']);
  deepEqual(paint('running', 'b'), ['fill of-b 0.3', 'stroke of-b 0.9']);
  deepEqual(paint('waiting'), ['stroke soft 0.35']);
  deepEqual(paint('failed', 'a'), ['stroke bad 0.9', 'stroke bad 0.9']);
});

test('the arrow of a steal has the colour of the thief, and fades at its end', () => {
  const { brush, painted } = recordingBrush();
  const arrow = /** @type {any} */ ({ from: [{ path }], to: [{ path }], thief: 'b' });
  for (const age of [0.5, 1]) paintArrow(brush, arrow, age, false);
  deepEqual(painted, ['stroke ink 1', 'stroke of-b 1', 'stroke ink 0', 'stroke of-b 0']);
});

test('of two counts of the same steals, the higher one holds', () => {
  const members = /** @type {any[]} */ ([
    { facts: { steals: [{ victim: 'a', thief: 'b', count: 5 }, { victim: 'c', thief: 'b', count: 1 }] } },
    { facts: { steals: [{ victim: 'a', thief: 'b', count: 3 }, { victim: 'a', thief: 'c', count: 2 }] } },
    {},
  ]);
  const steals = countSteals(members);
  deepEqual([steals.between('a', 'b'), steals.between('b', 'a')], [5, 0]);
  deepEqual([steals.by('b'), steals.from('a'), steals.most], [6, 7, 5]);
  equal(countSteals([]).most, 0);
});
