// @ts-check
// Tests the order and the names of the mosaics on the map.
import { deepEqual, match } from 'node:assert/strict';
import { test } from 'node:test';
import { mosaicsOf, namesOf } from '../../Sources/Node/Web/Resources/map-list.js';

/**
 * @param {string} jobID
 * @param {object} [more]
 */
function job(jobID, more) {
  return { jobID, title: 'Alps', state: 'complete', finished: '2024-07-01T12:00:00Z', ...more };
}

/** @param {ReturnType<typeof job>[]} jobs */
const names = (...jobs) => [...namesOf(jobs).values()];

test('mosaics are listed from the newest, with the wanted job in any state', () => {
  const jobs = [
    job('undated', { finished: undefined }),
    job('old'),
    job('failed', { state: 'failed' }),
    job('new', { state: 'partial', finished: '2024-07-02T12:00:00Z' }),
    job('wanted', { state: 'running', finished: undefined, started: '2024-07-03T12:00:00Z' }),
  ];
  deepEqual(mosaicsOf(jobs, 'wanted').map(({ jobID }) => jobID), ['wanted', 'new', 'old', 'undated']);
});

test('equal titles are told apart by the days of their scenes', () => {
  const jobs = [job('a', { scenes: 'May' }), job('b', { scenes: 'June' }), job('c', { title: 'Jura' })];
  deepEqual(names(...jobs, job('d', { title: '' })), ['Alps, May', 'Alps, June', 'Jura', 'Untitled']);
});

test('mosaics of the same scenes are told apart by their times, and at last by their ids', () => {
  const later = job('b', { scenes: 'May', finished: '2024-07-01T12:00:01Z' });
  match(names(job('a', { scenes: 'May' }), later)[1], /^Alps, Created Jul 1, 2024, 12:00:01\sPM$/);
  deepEqual(names(job('0123456789'), job('abcdefabcd')), ['Alps, 012345', 'Alps, abcdef']);
});
