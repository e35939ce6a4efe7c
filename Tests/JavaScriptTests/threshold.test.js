// @ts-check
// How a threshold is found in formulas and edited, and which requests go with a preview.
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { withoutBrackets } from '../../Sources/Node/Web/Resources/new-formulas.js';
import {
  comparisonOf,
  withCondition,
  withThreshold,
} from '../../Sources/Node/Web/Resources/threshold-formula.js';

test('the threshold is the last comparison with a plain number outside brackets', () => {
  const found = (/** @type {string} */ formula) => {
    const { operand, operator, value, isAlone } = comparisonOf(formula) ?? {};
    return operand && [operand, operator, value, isAlone];
  };
  deepEqual(found('median(ndwi[2020]) - 0.1>=-1e-2'), ['median(ndwi[2020]) - 0.1', '>=', -0.01, true]);
  deepEqual(found('ndwi > 0 AND "B 8>1" < .2'), ['"B 8>1"', '<', 0.2, false]);
  deepEqual(found('not shore < 3 or a > b'), ['shore', '<', 3, false]);
  deepEqual(found('mean(ndwi > 0 and red < 1) > 0.5'), ['mean(ndwi > 0 and red < 1)', '>', 0.5, true]);
  for (const formula of ['mean(ndwi > 0)', 'nir > 2 * red', 'a == 1', '(a > 1) + (a > 2)'])
    equal(found(formula), undefined);
});

test('an edit changes one number of one line', () => {
  const text = 'wet = ndwi > 0.1\nwet2 =  ndwi>0.1 and  red < 0.1 where b';
  equal(withThreshold(text, 'wet', { value: -0.25 }), text.replace('> 0.1', '> -0.25'));
  equal(withThreshold(text, 'wet2', { operator: '>' }), text.replace('< 0.1', '> 0.1'));
});

test('a new condition compares the values that are shown', () => {
  /** @type {any} */
  const ndwi = {
    output: 'ndwi',
    outputs: ['ndwi'],
    legend: {},
    histogram: { low: -1, high: 1, usual: [-0.8, -0.3] },
  };
  equal(withCondition('', ndwi, 'median'), 'ndwi_high = median(ndwi) > 0');
  equal(withCondition('', { ...ndwi, outputs: ['ndwi_high'] }, 'newest'), 'ndwi_high2 = ndwi > 0');
  const change = { ...ndwi, output: 'd', isOverTime: true, legend: { kind: 'difference' } };
  equal(withCondition('d = x\n', change, 'median'), 'd = x\nd_low = d < -0.4');
});

test('the curve of a change reads all dates', () => {
  const formula = 'median(ndvi[2020-06/2020-08]) - median(ndvi[../2016])';
  const { expressions } = withoutBrackets({ expressions: [{ name: 'd', formula }] });
  deepEqual(expressions, [{ name: 'd', formula: 'median(ndvi) - median(ndvi)' }]);
});
