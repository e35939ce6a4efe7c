// @ts-check
// Tests what the form says about the scenes that a search has found.
import { deepEqual, equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { choiceOf, cloudsOf, count, percent } from '../../Sources/Node/Web/Resources/new-choice.js';
import { cover, unwrapped } from '../../Sources/Node/Web/Resources/new-cover.js';
import { daysOf } from '../../Sources/Node/Web/Resources/new-timeline.js';

/**
 * @param {number} west
 * @param {number} east
 */
const strip = (west, east) => [[west, 0], [east, 0], [east, 10], [west, 10], [west, 0]];

test('a STAC item gives the day, tile, clouds and outer rings of a scene', () => {
  const properties = { datetime: '2024-07-10T10:00:00Z', 'grid:code': 'MGRS-33TWM', 'eo:cloud_cover': 12 };
  const geometry = { type: 'MultiPolygon', coordinates: [[strip(0, 5), strip(1, 2)], [strip(179, -179)]] };
  deepEqual(choiceOf({ id: 'a', collection: 'l2a', properties, geometry }, { id: 'a' }), {
    found: { id: 'a' },
    id: 'a',
    collection: 'l2a',
    day: '2024-07-10',
    tile: '33TWM',
    cloud: 12,
    rings: [strip(0, 5), strip(179, 181)],
  });
});

test('a scene may lack its date, tile and footprint', () => {
  const { day, tile, cloud, rings } = choiceOf({ properties: { datetime: null }, geometry: null }, {});
  deepEqual([day, tile, cloud, rings], ['No date', '', undefined, []]);
});

test('a few clouds are not shown as none', () => {
  deepEqual([0, 0.2, 12.5, undefined].map(percent), ['0 %', '<1 %', '13 %', '–']);
});

test('scenes without a cloud cover do not count in the mean', () => {
  equal(cloudsOf(/** @type {any[]} */ ([{ cloud: 10 }, {}, { cloud: 0 }])), 5);
  equal(cloudsOf(/** @type {any[]} */ ([{}])), undefined);
});

test('one scene has no plural', () => {
  deepEqual([1, 2].map((number) => count(number, 'scene')), ['1 scene', '2 scenes']);
});

test('the timeline has each dated day once, in order', () => {
  const scenes = [
    { day: '2024-07-15', cloud: 10 },
    { day: 'No date', cloud: 0 },
    { day: '2024-07-10', cloud: undefined },
    { day: '2024-07-15', cloud: 30 },
  ];
  deepEqual(daysOf(scenes), [
    { day: '2024-07-10', cloud: undefined, scenes: 1 },
    { day: '2024-07-15', cloud: 20, scenes: 2 },
  ]);
});

test('overlapping footprints cover a box only once', () => {
  const box = { west: 0, south: 0, east: 10, north: 10 };
  equal(cover(box, []), 0);
  equal(cover(box, [strip(-5, 5), strip(2.5, 7.5)]), 0.75);
  ok(Math.abs(cover(box, [[[0, 0], [10, 0], [0, 10]]]) - 0.5) < 0.02);
});

test('a box across 180° is covered from both sides', () => {
  const box = { west: 170, south: 0, east: -170, north: 10 };
  equal(cover(box, [strip(-180, -175)]), 0.25);
  equal(cover(box, [unwrapped(strip(175, -175))]), 0.5);
});

test('a footprint of the whole world is not taken to cross 180°', () => {
  deepEqual(unwrapped(strip(-180, 180)), strip(-180, 180));
});
