// @ts-check
// Tests what the headline of a job says during and after a takeover.
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { handoverText, newsOf, takeoversOf } from '../../Sources/Node/Web/Resources/job-takeover.js';

const idle = { coordinator: 'vm1', phase: 'running', note: '', count: 9, done: 3, running: 0 };
const alive = [{ node: 'vm1', state: 'alive' }];

test('a job whose coordinator is silent waits for a takeover', () => {
  const text = 'Waiting for another node to take over, because the coordinator vm1 does not answer.';
  equal(handoverText({ ...idle, running: 2 }, [{ node: 'vm1', state: 'suspect' }], Infinity), text);
  equal(handoverText(idle, [...alive, { node: 'vm2', state: 'dead' }], Infinity), '');
});

test('a new coordinator is taking over until tasks run, or the job has another reason to wait', () => {
  equal(handoverText(idle, alive, 1), 'Node vm1 is taking over the job.');
  equal(handoverText({ ...idle, running: 1 }, alive, 1), '');
  equal(handoverText({ ...idle, note: 'no node has enough memory' }, alive, 1), '');
  equal(handoverText(idle, alive, 60), '');
});

test('the news is in order of time, and later failures do not displace a takeover', () => {
  const events = [
    ['begin', 'Node vm1 coordinates the job'],
    ['member', 'Node vm1 is down'],
    ['begin', 'Node vm2 took over as coordinator'],
    ['phase', 'Rendering'],
    ...[3, 4, 5].map((number) => ['member', `Node vm${number} is down`]),
  ].map(([kind, text], time) => ({ kind, text, time, isBad: time > 0 }));
  const news = (/** @type {string} */ state, count = events.length) => {
    const known = events.slice(0, count);
    return newsOf({ state, events: known }, takeoversOf(known, [])).map(({ text }) => text);
  };
  const takeover = 'Node vm2 took over as coordinator from vm1';
  deepEqual(news('running', 1), []);
  deepEqual(news('running', 4), ['Node vm1 is down', takeover]);
  deepEqual(news('running'), [takeover, 'Node vm4 is down', 'Node vm5 is down']);
  deepEqual(news('complete'), [takeover]);
});

test('a page remembers a coordinator that left no history', () => {
  const events = [{ time: 1, kind: 'begin', text: 'Node vm2 coordinates the job', isBad: false }];
  equal(takeoversOf(events, ['vm1', 'vm2'])[0].text, 'Node vm2 took over as coordinator from vm1');
  for (const seen of [['vm2'], ['vm3'], ['vm2', 'vm3']]) deepEqual(takeoversOf(events, seen), []);
});
