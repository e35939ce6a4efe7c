// @ts-check
// Where the form completes a name, and what it offers as collections and layers.
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { datesText } from '../../Sources/Node/Web/Resources/new-collections.js';
import { matching, wordAt } from '../../Sources/Node/Web/Resources/new-completion.js';
import { layerOutputs } from '../../Sources/Node/Web/Resources/new-result-layers.js';

/** @param {string} marked a text with | at the caret */
function word(marked, isDefining = true) {
  const text = marked.replace('|', '');
  const place = wordAt(text, marked.indexOf('|'), isDefining);
  return place && text.slice(...place);
}

test('the whole word at the caret is replaced, on any line', () => {
  equal(word('a = red\nb = mean(nd|vx) + 1'), 'ndvx');
  equal(word('a = mean(ndvi[2024]) - me|'), 'me');
  equal(word('a = 2 * |red'), '');
  equal(word('nd|', false), 'nd');
});

test('new names, numbers, periods and quoted names are not completed', () => {
  for (const text of ['a = red\nnd|', 'nd| = red', 'a = 1e|', 'a = 1.e|', 'a = red[s|', 'a = "500 m|']) {
    equal(word(text), undefined, text);
  }
});

test('names that begin with the text come before those with a later word that does', () => {
  const names = ['area_mean', 'mean', 'geomedian', 'Median_2020'].map((name) => ({ name, about: '' }));
  deepEqual(
    matching(names, 'ME').map(({ name }) => name),
    ['mean', 'Median_2020', 'area_mean'],
  );
});

test('the dates of a collection may be open at either end', () => {
  const [from, to] = ['2020-01-01', '2021-12-31'];
  deepEqual(
    [{ from, to }, { from }, { to }, { from, to: from }, {}].map((ends) => datesText({ id: 'a', ...ends })),
    ['2020-01-01 to 2021-12-31', 'since 2020-01-01', 'until 2021-12-31', '2020-01-01', ''],
  );
});

test('a layer is one raster with values, or a series of months of the year', () => {
  const raster = (/** @type {string} */ output, period = '', colours = ['#000000']) => ({
    name: period ? `${output}_${period}` : output,
    ...{ title: '', period, low: 0, high: 1, colours },
  });
  deepEqual(layerOutputs([raster('truecolor', '', []), raster('ndvi', '2024-07')]), ['ndvi_2024-07']);
  deepEqual(layerOutputs([raster('ndvi', 'month-07')]), ['ndvi', 'ndvi_month-07']);
});
