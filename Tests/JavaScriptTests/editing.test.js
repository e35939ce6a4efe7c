// @ts-check
// Tests the editing of the form's draft.
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { usesMethod } from '../../Sources/Node/Web/Resources/compositing.js';
import { indentation } from '../../Sources/Node/Web/Resources/new-keyboard.js';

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
