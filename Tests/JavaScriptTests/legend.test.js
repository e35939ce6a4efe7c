// @ts-check
// Tests the names of layers, and the labels of their colour ramps.
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { needsLand } from '../../Sources/Node/Web/Resources/land-layer.js';
import {
  className, classRows, classTitle, figure, marksOf, nameOf, titleOf,
} from '../../Sources/Node/Web/Resources/legend.js';

const ndvi = { name: 'ndvi', title: 'NDVI', low: -1, high: 1, colours: ['#a50026', '#006837'] };

test('the name of a layer ends with its period', () => {
  equal(nameOf(ndvi), 'NDVI');
  const period = '2024-06-01_2024-06-10';
  equal(nameOf({ ...ndvi, name: `ndvi_${period}`, period }), 'NDVI 2024-06-01 to 2024-06-10');
});

test('a layer without a ramp is true colour, unless its bands were chosen', () => {
  equal(nameOf({ ...ndvi, name: 'truecolor', colours: [] }), 'True colour');
  equal(nameOf({ ...ndvi, name: 'rgb', colours: [] }), 'RGB');
});

test('a title prefers the caption, and adds the unit', () => {
  equal(titleOf(ndvi), 'NDVI');
  equal(titleOf({ ...ndvi, caption: 'Rain in July', unit: 'mm' }), 'Rain in July (mm)');
});

test('a value has four significant digits and a true minus sign', () => {
  deepEqual([0.1 + 0.2, -1.23456, 123456].map(figure), ['0.3', '−1.235', '123500']);
});

test('a ramp is labelled at its ends and its middle', () => {
  deepEqual(marksOf(ndvi), ['−1', '0', '1']);
  deepEqual(marksOf({ ...ndvi, kind: 'day', low: 1, high: 366 }), ['1 Jan', '3 Jul', '31 Dec']);
  deepEqual(marksOf({ ...ndvi, kind: 'year', low: 2020, high: 2023 }), ['2020', '', '2023']);
});

test('the ramp of a change says which end is a loss, if it spans zero', () => {
  deepEqual(marksOf({ ...ndvi, kind: 'difference' }), ['−1 loss', '0', '1 gain']);
  deepEqual(marksOf({ ...ndvi, kind: 'slope', isReversed: true }), ['−1 gain', '0', '1 loss']);
  deepEqual(marksOf({ ...ndvi, kind: 'difference', low: 0 }), ['0', '0.5', '1']);
});

test('classes and the answers to a condition have names', () => {
  const classes = [{ value: 2, name: 'maize', colour: '#fff' }, { value: 3, colour: '#000' }];
  deepEqual(classes.map(classTitle), ['2 maize', '3']);
  deepEqual([2, 4].map((value) => className({ ...ndvi, classes }, value)), ['maize', undefined]);
  deepEqual([0, 1].map((value) => className({ ...ndvi, kind: 'condition' }, value)), ['no', 'yes']);
});

test('changes and classes get the land behind them, but indices and series do not', () => {
  const layers = [{ kind: 'slope' }, { hasAreas: true }, {}, { kind: 'slope', period: '2024' }];
  deepEqual(layers.map((layer) => needsLand([layer])), [true, true, false, false]);
});

/** @type {(...both: Parameters<typeof classRows>) => string[]} */
const rowTexts = (index, areas) => classRows(index, areas).map(({ title, area }) => `${title}|${area}`);

test('a condition lists both answers, and the area in which its dates disagree', () => {
  const water = { ...ndvi, kind: 'condition', low: 0 };
  deepEqual(rowTexts(water), ['0 no|', '1 yes|']);
  deepEqual(rowTexts(water, { hectares: { 0: 3 }, isExact: false }), ['0 no|about 3 ha', '1 yes|about 0 ha']);
  const areas = { hectares: { 0: 3, 1: 2 }, otherHectares: 1, isExact: true };
  deepEqual(rowTexts(water, areas), ['0 no|3 ha', '1 yes|2 ha', 'partly: dates disagree|1 ha']);
});

test('a list of classes accounts for undeclared values and for those beyond its end', () => {
  const classes = [{ value: 2, name: 'maize', colour: '#fff' }];
  const areas = { hectares: { 2: 5, 7: 1 }, isExact: true };
  deepEqual(rowTexts({ ...ndvi, classes }, areas), ['2 maize|5 ha', '7|1 ha']);
  const hectares = Object.fromEntries(Array.from({ length: 300 }, (_, place) => [place - 1, 1]));
  const rows = rowTexts(ndvi, { hectares, isExact: true });
  deepEqual([rows.length, rows[0], rows.at(-1)], [256, '-1|1 ha', 'other values|45 ha']);
});
