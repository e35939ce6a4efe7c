// @ts-check
// Tests the editing of the form's draft.
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { reach } from '../../Sources/Node/Web/Resources/api.js';
import { usesMethod } from '../../Sources/Node/Web/Resources/compositing.js';
import { DraftHistory } from '../../Sources/Node/Web/Resources/new-history.js';
import { indentation } from '../../Sources/Node/Web/Resources/new-keyboard.js';
import { directionOf } from '../../Sources/Node/Web/Resources/new-undo.js';
import { Recovery } from '../../Sources/Node/Web/Resources/recovery.js';

test('Tab goes to the next stop, or shifts the selected lines', () => {
  deepEqual(indentation('a\nbc', 3, 3, false), { from: 3, to: 3, text: '   ' });
  deepEqual(indentation('ab\n\nc\nd', 1, 6, false), { from: 0, to: 5, text: '    ab\n\n    c' });
  deepEqual(indentation('      a\n  b', 0, 9, true), { from: 0, to: 11, text: '  a\nb' });
});

test('a statistic over time replaces the compositing method', () => {
  const uses = (/** @type {string} */ formula, options = {}) =>
    usesMethod({ indices: [], expressions: [{ name: 'x', formula }], ...options });
  for (const formula of ['max(ndvi[2020]) - p10(ndvi)', 'mean(ndvi > 0.5)', 'max(min(red, nir))']) {
    equal(uses(formula), false, formula);
  }
  for (const formula of ['ndvi > 0.5', 'max(red, abs(nir))', 'max(ndvi) - area_mean(ndvi)']) {
    equal(uses(formula), true, formula);
  }
  const lets = [
    { name: 'rise', formula: 'peak - 1' },
    { name: 'peak', formula: 'max(ndvi)' },
  ];
  equal(uses('2 * rise', { lets }), false);
  equal(uses('2 * red', { lets }), true);
  equal(uses('sen(ndvi)', { step: 'year' }), true);
  equal(uses('sen(ndvi)', { indices: ['truecolor'] }), true);
});

test('a proposed value keeps the undone steps, and an edit drops them', () => {
  const steps = new DraftHistory();
  for (const text of 'abc') steps.add({ x: [text] });
  equal(steps.add({ x: ['c'], address: ['#/new/1'] }), false);
  deepEqual(steps.move(-1), { x: ['b'] });
  steps.amend({ x: ['B'] });
  equal(steps.canMove(1), true);
  steps.add({ x: ['d'] });
  equal(steps.canMove(1), false);
  steps.amend({ x: ['B'] });
  deepEqual([steps.move(-1), steps.move(-1)], [{ x: ['a'] }, undefined]);
});

test('the keys of undo work on German and Russian keyboards', () => {
  const held = { ctrlKey: true, metaKey: false, altKey: false, shiftKey: false };
  equal(directionOf({ ...held, key: 'z', code: 'KeyY' }), -1);
  equal(directionOf({ ...held, key: 'y', code: 'KeyZ' }), 1);
  equal(directionOf({ ...held, key: 'я', code: 'KeyZ' }), -1);
  equal(directionOf({ ...held, key: 'Z', code: 'KeyZ', shiftKey: true }), 1);
  equal(directionOf({ ...held, key: 'ż', code: 'KeyZ', altKey: true }), undefined);
});

test('attempts follow the return of the node, and slow down if it keeps failing', ({ mock }) => {
  mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  const closing = new AbortController();
  let attempts = 0;
  new Recovery(() => (attempts += 1), closing.signal);
  const flap = (/** @type {number} */ seconds) => {
    for (let second = 0; second < seconds; second += 1) {
      reach(false);
      reach(true);
      mock.timers.tick(1000);
    }
    return attempts;
  };
  mock.timers.tick(60000);
  equal(attempts, 0);
  equal(flap(1), 1);
  equal(flap(61), 9);
  closing.abort();
  equal(flap(60), 9);
});
