// @ts-check
// Tests periods, and the two that are proposed for a change.
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { halves, sameSeasons } from '../../Sources/Node/Web/Resources/new-periods.js';
import { endsOf } from '../../Sources/Node/Web/Resources/period.js';

test('a year or a month lasts from its first to its last day', () => {
  deepEqual(endsOf('2024'), ['2024-01-01', '2024-12-31']);
  deepEqual(endsOf('2024-02'), ['2024-02-01', '2024-02-29']);
  deepEqual(endsOf(' 2023-06/2024 '), ['2023-06-01', '2024-12-31']);
});

test('a period loses its times of day, and an open end is empty', () => {
  deepEqual(endsOf('2024-07-01T10:00:00Z/2024-07-15T23:59:59Z'), ['2024-07-01', '2024-07-15']);
  deepEqual(endsOf('../2024-07-15'), ['', '2024-07-15']);
  deepEqual(endsOf('2024-07/..'), ['2024-07-01', '']);
  deepEqual(endsOf(), ['', '']);
});

test('the halves of a period are equally long and do not overlap', () => {
  deepEqual(halves('2024-07-01', '2024-07-10'), ['2024-07-01/2024-07-05', '2024-07-06/2024-07-10']);
  deepEqual(halves('2024-07-01', '2024-07-03'), ['2024-07-01/2024-07-01', '2024-07-03/2024-07-03']);
  deepEqual(halves('', '2024-07-03'), ['FIRST/LAST', '2024-07-03']);
});

test('a change compares the first and the last summer of its hemisphere', () => {
  const days = ['2020-01-10', '2020-07-10', '2021-07-10', '2022-01-10', '2022-07-10'];
  deepEqual(sameSeasons(days, false), ['2020-06/2020-08', '2022-06/2022-08']);
  deepEqual(sameSeasons(days, true), ['2019-12/2020-02', '2021-12/2022-02']);
});

test('without summers, a change compares the nearest season that is seen twice', () => {
  deepEqual(sameSeasons(['2020-10-01', '2021-10-01'], false), ['2020-08/2020-10', '2021-08/2021-10']);
  equal(sameSeasons(['2020-06-01', '2020-08-01'], false), undefined);
  equal(sameSeasons([], false), undefined);
});

test('a summer that the search cuts, or that has scenes in one month only, is passed over', () => {
  const later = ['2021-06/2021-08', '2022-06/2022-08'];
  deepEqual(sameSeasons(['2020-08-20', '2021-07-10', '2022-07-10'], false, ['2020-08-01', '']), later);
  const days = ['2020-07-01', '2021-06-01', '2021-07-01', '2022-06-01', '2022-08-01'];
  deepEqual(sameSeasons(days, false), later);
});
