// @ts-check
// Tests the names of layers, and the labels of their colour ramps.
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { needsLand } from '../../Sources/Node/Web/Resources/land-layer.js';
import {
  className, classTitle, figure, marksOf, nameOf, titleOf,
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
