// @ts-check
// Samples for Tests/PythonTests/test_runner.py. One of them fails on purpose.
import { equal } from 'node:assert/strict';
import { test } from 'node:test';

test('it passes (in 1.5 ways)', () => equal(1 + 1, 2));

test('it fails', () => equal(1 + 1, 3));

test('it is skipped', (context) => context.skip('it lacks something'));
