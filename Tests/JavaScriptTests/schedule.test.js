// @ts-check
// Date ranges that end now, and the copied request of a schedule.
import { deepEqual } from 'node:assert/strict';
import { test } from 'node:test';
import { command } from '../../Sources/Node/Web/Resources/new-copy.js';
import { datetimeOf, followingType, rangeFieldsOf } from '../../Sources/Node/Web/Resources/new-range.js';

test('the fields show a date range unchanged, or not at all', () => {
  const shown = ['P30D/now', '2024-07-01/now', '2024-07-01/..', '2024-07-01/2024-07-31'];
  const fields = [...shown, 'P6M/now', '2024-07-01T12:00:00Z/now'].map(rangeFieldsOf);
  const texts = fields.map((range) => range && datetimeOf(range));
  deepEqual(texts, [...shown, undefined, undefined]);
});

test('only a recent mosaic becomes a moving window', () => {
  const july = { dates: 'fixed', from: '2024-07-01', to: '2024-07-31', days: '' };
  deepEqual(followingType(july, false, Date.parse('2024-08-02')), 'last');
  deepEqual(followingType(july, true, Date.parse('2024-08-02')), 'since');
  deepEqual(followingType(july, false, Date.parse('2025-08-02')), 'since');
});

test('a command that reads its request as JSON has the schedule as flags', () => {
  const [line] = command({ indices: ['ndvi'] }, true, { name: 'kelp', every: '1w' }).split('\n');
  const program = 'arbutus submit --node http://node.example/portal';
  deepEqual(line, `${program} --name kelp --every 1w --request - <<'END'`);
});
