// @ts-check
// Tests the reading of the tables that zonal statistics give.
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { isDoubtful } from '../../Sources/Node/Web/Resources/series-plot.js';
import { numericColumns, ofClass, valuesOf } from '../../Sources/Node/Web/Resources/table-rows.js';

const head = 'field,from,to,area,valid,masked,no_data,no_scene';
const july = '2024-07-01,2024-07-03';
const byCrop = [
  `${head},crop,crop_name,mean`,
  `A,${july},5,1,0,0,0,1,maize,0.5`,
  `A,${july},3,1,0,0,0,2,,0.25`,
  `A,${july},1,1,0,0,0,,,0.125`,
  `A,${july},9,1,0,0,0,2,,0.75`,
  '',
].join('\n');

test('a row has its field, its area and the middle of its period', () => {
  const [[{ field, area, time, reason }]] = valuesOf(`${head},mean\r\nA,${july},2.5,1,0,0,0,0.5\r\n`);
  deepEqual([field, area, time, reason], ['A', 2.5, Date.parse('2024-07-02'), 'valid']);
  deepEqual(valuesOf(''), []);
});

test('a quoted cell may contain commas, quotes and line breaks', () => {
  const [[row]] = valuesOf(`${head},mean\n"Mill, ""old""\npart",${july},1,1,0,0,0,0.5\n`);
  equal(row.field, 'Mill, "old"\npart');
});

test('a row without a value says what most of its field is', () => {
  const rows = ['0.7,0.3,0', '0.1,0.9,0', '0,0,1', '0,0,0'].map((shares) => `A,${july},1,0,${shares},\n`);
  deepEqual(valuesOf(`${head},mean\n${rows.join('')}`).map(([row]) => row.reason), [
    'masked', 'nodata', 'outside', 'unknown',
  ]);
});

test('the last row may end with an empty cell and no line break', () => {
  equal(valuesOf(`${head},mean\nA,${july},1,0,1,0,0,`).length, 1);
});

test('the classes of a field stay together, also if the next field has the same name', () => {
  deepEqual(valuesOf(byCrop, 'crop').map((rows) => rows.map(({ title }) => title)), [
    ['1 maize', '2', 'Unclassified'],
    ['2'],
  ]);
});

test('a class has no value in a field that lacks it', () => {
  const rows = /** @type {any[]} */ (ofClass(valuesOf(byCrop, 'crop'), '1', 'mean'));
  deepEqual(rows.map(({ value, reason }) => [value, reason]), [[0.5, 'valid'], [undefined, 'absent']]);
});

test('the columns that identify a row are not offered as values', () => {
  deepEqual(numericColumns(valuesOf(byCrop, 'crop'), 'crop'), [...head.split(',').slice(3), 'mean']);
});

test('a value is doubtful if less than half of its field was clear', () => {
  const rows = /** @type {any[]} */ ([{ value: 0, share: 0.49 }, { value: 1, share: 0.5 }, { share: 0 }]);
  deepEqual(rows.map(isDoubtful), [true, false, false]);
});
