// @ts-check
// Tests the reading of the tables that zonal statistics give.
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { isDoubtful } from '../../Sources/Node/Web/Resources/series-plot.js';
import { Pivot } from '../../Sources/Node/Web/Resources/table-pivot.js';
import { numericColumns, ofClass, valuesOf } from '../../Sources/Node/Web/Resources/table-rows.js';
import { scaleOf } from '../../Sources/Node/Web/Resources/table-scale.js';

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

/**
 * Makes a table of the zones A, B and C, with one period for each year from 2001.
 * @param {string} name
 * @param {(number | '')[][]} means
 */
function yearly(name, means) {
  const lines = means.flatMap((row, year) =>
    row.map((mean, zone) => `${'ABC'[zone]},${2001 + year},${2001 + year},1,1,0,0,0,${mean}\n`),
  );
  return { name, groups: valuesOf(`${head},mean\n${lines.join('')}`) };
}

/** @param {Pivot} pivot */
const linesOf = (pivot) =>
  pivot.rows.map((row) => [row.name, ...pivot.columns.map((column) => pivot.cell(row, column).value)].join());

test('each zone has a row, and each output and period has a column', () => {
  const pivot = new Pivot([yearly('a', [[1, 2], [3, '']]), yearly('b', [[5, 6], [7, 8]])], 2, 'mean', 0);
  deepEqual(pivot.columns.map(({ output, title }) => output + title), ['a2001', 'a2002', 'b2001', 'b2002']);
  deepEqual([linesOf(pivot), pivot.isPartial], [['A,1,3,5,7', 'B,2,,6,8'], false]);
});

test('each class of a zone has a row', () => {
  const pivot = new Pivot([{ name: 'a', groups: valuesOf(byCrop, 'crop') }], 2, 'area', 0);
  deepEqual(linesOf(pivot), ['A,5', 'A,3', 'A,1', 'A,9']);
  deepEqual(pivot.rows.map(({ zone, key }) => `${zone}/${key}`), ['0/1', '0/2', '0/', '1/2']);
});

test('a long series is listed around the chosen period', () => {
  const tables = [yearly('a', Array.from({ length: 99 }, (_, year) => [year]))];
  for (const [period, first] of [[0, 0], [50, 38], [98, 75]]) {
    const { columns, isPartial } = new Pivot(tables, 1, 'mean', period);
    deepEqual([columns[0].period, columns.length, isPartial], [first, 24, true]);
  }
});

test('zones are sorted as numbers, and those without a value come last', () => {
  const pivot = new Pivot([yearly('a', [['', 10, 9]])], 3, 'mean', 0);
  const orders = [1, -1].map((sign) => pivot.sorted(pivot.columns[0], sign).map(({ name }) => name).join(''));
  deepEqual(orders, ['CBA', 'BCA']);
});

test('only a built-in index is green, and zero is the middle of signed values', () => {
  const indices = [{ name: 'ndvi', title: 'NDVI', low: -1, high: 1, colours: ['red', 'green'] }];
  const offers = { indices, colormaps: [{ name: 'diverging', colours: ['purple', 'white', 'orange'] }] };
  /** @type {(name: string, column: string, values: (number | undefined)[]) => string} */
  const scale = (name, column, values) => {
    const { low, high, colours } = scaleOf(name, column, values, offers);
    return [low, high, ...colours].join(' ');
  };
  equal(scale('change', 'mean', [-0.3, -0.04, undefined]), '-0.3 0.3 purple white orange');
  equal(scale('ndvi', 'mean', [0.5]), '-1 1 red green');
  equal(scale('ndvi', 'masked', [0.1, 0.9]), '0.1 0.9 white orange');
  equal(scale('rain', 'mean', [500, 500]), '0 500 white orange');
  equal(scale('rain', 'mean', [undefined]), '0 1 white orange');
});
