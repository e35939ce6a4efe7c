// @ts-check
// Tests how numbers, nodes and the states of jobs are written.
import { deepEqual, equal, match } from 'node:assert/strict';
import { test } from 'node:test';
import { stateOf } from '../../Sources/Node/Web/Resources/node-list.js';
import {
  amount, called, clock, duration, learn, named, range,
} from '../../Sources/Node/Web/Resources/dom.js';
import {
  count, day, doing, hasMosaic, sentence, standing, stateName,
} from '../../Sources/Node/Web/Resources/job-words.js';
import { formulaLines, ruleTexts } from '../../Sources/Node/Web/Resources/recipe.js';

test('an amount has three digits and a prefix', () => {
  deepEqual([1234, 56_780_000, 999e9, 5e15].map((bytes) => amount(bytes, 'B')), [
    '1.23 kB', '56.8 MB', '999 GB', '5000 TB',
  ]);
  for (const value of [0, -1, NaN, undefined]) equal(amount(value, 'B'), '–');
});

test('an amount that rounds up keeps three digits', () => {
  deepEqual([9_999, 99_990, 999_900].map((bytes) => amount(bytes, 'B')), ['10.0 kB', '100 kB', '1.00 MB']);
});

test('a duration has its two largest units', () => {
  deepEqual([-3, 59.4, 59.6, 61, 3661, 90_000, Infinity].map(duration), [
    '0 s', '59 s', '1 min', '1 min 1 s', '1 h 1 min', '1 d 1 h', '–',
  ]);
});

test('a longer estimate is rounded to five seconds', () => {
  deepEqual([undefined, [0.1, 1], [0.2, 12.4], [42, 123]].map(range), [
    '–', 'under 2 s', '1–12 s', '40 s – 2 min 5 s',
  ]);
});

test('a moment is given in seconds or as RFC 3339', () => {
  equal(clock(13 * 3600 + 5), '13:00:05');
  match(day(1_720_000_000), /^Jul 3, 2024, 9:46\sAM$/);
  equal(day('2024-07-03T09:46:40Z'), day(1_720_000_000));
});

test('a node is called by its name, with its id if another has that name too', () => {
  const [first, second, unnamed] = ['a', 'b', 'c'].map((digit) => digit.repeat(16));
  learn([{ node: first, facts: { name: 'vm1' } }, { node: unnamed }]);
  equal(named(`${first} lost ${unnamed}`), 'vm1 lost cccccc');
  learn([{ node: first }, { node: second, name: 'vm1' }]);
  deepEqual([first, second].map(called), ['vm1 aaaaaa', 'vm1 bbbbbb']);
});

test('a node that was shut down is not called dead', () => {
  const members = /** @type {any[]} */ ([{ state: 'dead' }, { state: 'dead', hasShutDown: true }]);
  deepEqual(members.map(stateOf), ['dead', 'shut down']);
});

test('a reason becomes a sentence', () => {
  deepEqual([' raise `memory` ', 'why?', ''].map(sentence), ['Raise memory.', 'Why?', '']);
  equal(sentence('leave out `by`'), 'Leave out “Group by class”.');
  equal(sentence('add `offset=-1000` or `png=false`'), 'Add “Offset: -1000” or “PNG image: off”.');
  equal(sentence('use `valid=0,100`'), 'Use {"valid":[0,100]} under “Other options”.');
  equal(sentence("use `indices='x = f(a, b)'`"), 'Use {"indices":["x = f(a, b)"]} under “Other options”.');
});

test('a noun agrees with its number', () => {
  deepEqual([0, 1, 1200].map((number) => count(number, 'task')), ['0 tasks', '1 task', '1,200 tasks']);
});

test('states and phases of a newer node are shown as they come', () => {
  deepEqual(['partial', 'paused'].map(stateName), ['Partial', 'paused']);
  equal(standing({ phase: 'uploading' }), 'uploading.');
});

test('a job with tasks left and none running waits for a node', () => {
  equal(doing({ phase: 'running', count: 4, done: 1, running: 0 }), 'Waiting for a free node');
  equal(doing({ phase: 'running', count: 4, done: 1, running: 1 }), 'Rendering the mosaic');
  equal(doing({ phase: 'running', count: 4, done: 4, running: 0 }), 'Rendering the mosaic');
});

test('the reason of a wait replaces the phase, and other reasons follow it', () => {
  equal(standing({ phase: 'running', cause: { code: 'waitingForRead' } }, 'a disk hangs'), 'A disk hangs.');
  equal(standing({ phase: 'planning' }, '3 of 9 scenes'), 'Reading the scene headers. 3 of 9 scenes.');
});

test('complete and partial jobs have a mosaic', () => {
  const states = ['running', 'complete', 'partial', 'failed', 'cancelled'];
  deepEqual(states.filter((state) => hasMosaic({ state })), ['complete', 'partial']);
});

test('formulas are written as the form takes them', () => {
  deepEqual(formulaLines([{ name: 'sr', formula: 'nir / red' }]), ['sr = nir / red']);
  deepEqual(formulaLines(), []);
});

test('the options of a job have the labels of the form', () => {
  const choices = { selections: [], periods: [{ name: 'date', title: 'day' }] };
  deepEqual(ruleTexts({ select: 'p10', each: 'date', margin: 1 }, choices), [
    'One result per day', 'Compositing method: p10', 'Chunk margin in pixels: 1',
  ]);
  deepEqual(ruleTexts({ select: 'first', margin: 0 }, choices), []);
  deepEqual(ruleTexts({ select: 'max', expressions: [{ name: 'x', formula: 'sen(ndvi)' }] }, choices), []);
});
