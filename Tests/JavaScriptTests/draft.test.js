// @ts-check
// What the form derives from its draft: marks in formulas, the previewed output, dates and the link.
import { deepEqual, equal, throws } from 'node:assert/strict';
import { test } from 'node:test';
import { proposedRange } from '../../Sources/Node/Web/Resources/new-dates.js';
import { bracketsOf, editedOutput, locateMistake } from '../../Sources/Node/Web/Resources/new-formulas.js';
import { addressOf, linkOf, shareable, wordOf } from '../../Sources/Node/Web/Resources/new-link.js';
import { shifted } from '../../Sources/Node/Web/Resources/new-periods.js';
import { periodMedians } from '../../Sources/Node/Web/Resources/series-periods.js';

const withFormula = (/** @type {string} */ formula) => ({
  indices: ['ndvi'],
  expressions: [{ name: 'x', formula }],
});

test('a mistake is found in its own line', () => {
  const text = 'a = nir + red\nb =  nir +';
  deepEqual(locateMistake(text, 'cannot read expression "nir +" at character 6: expected a value'), [24, 24]);
  deepEqual(locateMistake(text, 'cannot read expression "nir + r…" at character 7: no'), [10, 13]);
  deepEqual(locateMistake('nir >= )', 'cannot read expression "nir >= )" at character 8: no'), [7, 8]);
  deepEqual(locateMistake('a = red + re', 'expression "a" has the unknown name "re"'), [10, 12]);
  deepEqual(locateMistake('a = 2 * ndvj', 'the nodes have no scene with ndvj in the area'), [8, 12]);
  equal(locateMistake(text, 'unknown CRS "EPSG:1"'), undefined);
});

test('the preview turns to the output that was edited', () => {
  equal(editedOutput(withFormula('red'), withFormula('nir'), 'ndvi'), 'x');
  equal(editedOutput(withFormula('red'), withFormula('red'), 'ndvi'), 'ndvi');
  equal(editedOutput(withFormula('red'), { indices: ['ndvi'] }, 'x'), undefined);
  const [before, after] = ['red', 'nir'].map((formula) => ({
    expressions: [...withFormula(formula).expressions, { name: 'low', formula: 'x < 0' }],
  }));
  equal(editedOutput(before, after, 'low'), 'low');
  equal(editedOutput(withFormula('a'), { ...withFormula('a'), rgb: ['a', 'b', 'c'] }, 'ndvi'), 'rgb');
});

test('the values before and after come from the periods of the formula', () => {
  const brackets = bracketsOf(withFormula('median(ndvi[2020/..]) - median(ndvi[2016-06/2016-08])'));
  const values = {
    '2016-06-01': 1,
    '2016-07-01': undefined,
    '2016-08-31': 2,
    '2016-09-01': 9,
    '2021-01-01': 4,
  };
  const rows = Object.entries(values).map(([day, value]) => ({ time: Date.parse(`${day}T10:00Z`), value }));
  deepEqual(periodMedians(rows, brackets), [
    { name: 'Before', median: 1.5, count: 2 },
    { name: 'After', median: 4, count: 1 },
  ]);
});

test('a period keeps its length when it is moved', () => {
  equal(shifted('2016-06/2016-08', 340), '2017-06/2017-08');
  equal(shifted('2016-01/2016-03', -35), '2015-12/2016-02');
  equal(shifted('2016-06-28/2016-06-30', 2.2), '2016-06-30/2016-07-02');
  equal(shifted('../2016', 700), '../2018');
});

test('the proposed dates end with the newest scene of the area', () => {
  const [days, now] = [['2016-07-01', '2020-07-01'], Date.parse('2024-07-01')];
  deepEqual(proposedRange(days, undefined, now), ['2020-04-02', '2020-07-01']);
  deepEqual(proposedRange(days, 3, now), days);
  deepEqual(proposedRange([], 1, now), ['2023-07-01', '2024-07-01']);
});

test('a link holds the draft, and may lack the view', () => {
  const link = { inputs: withFormula('nir / red % 2'), question: 'picture', without: ['hazy'] };
  for (const one of [link, { ...link, view: [47, 15, 12.5], shown: { output: 'x', range: [0, 2] } }]) {
    deepEqual(linkOf(wordOf(addressOf(shareable(one)))), one);
  }
});

test('a link says that it omits credentials, code or a long request', () => {
  const view = [47, 15, 12];
  const sent = (/** @type {object} */ inputs) => linkOf(wordOf(addressOf(shareable({ inputs, view }))));
  deepEqual(sent({ scenes: ['https://data.example/a.tif?sig=1'] }), { view, omitted: 'secret' });
  deepEqual(sent({ clip: 'x'.repeat(8000) }), { view, omitted: 'length' });
  const code = { function: 'methods.py:f', function_code: 'x'.repeat(8000), function_args: { key: 'a' } };
  deepEqual(sent({ each: 'year', ...code }), { inputs: { each: 'year' }, view, omitted: 'function' });
});

test('a damaged link is refused', () => {
  for (const text of ['{"inputs":{', 'null', '{"view":[1,"x",3]}', '{"layers":["../a"]}', '{"without":1}']) {
    throws(() => linkOf(`?draft=${text}`), /incomplete/);
  }
});
