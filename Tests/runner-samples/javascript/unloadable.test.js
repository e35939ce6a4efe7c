// @ts-check
// A sample for Tests/PythonTests/test_runner.py, which fails on purpose while it is loaded.
import { test } from 'node:test';

JSON.parse('');

test('it never runs', () => {});
