// @ts-check
// Tests the editing of the form's draft.
import { deepEqual } from 'node:assert/strict';
import { test } from 'node:test';
import { indentation } from '../../Sources/Node/Web/Resources/new-keyboard.js';

test('Tab goes to the next stop, or shifts the selected lines', () => {
  deepEqual(indentation('a\nbc', 3, 3, false), { from: 3, to: 3, text: '   ' });
  deepEqual(indentation('ab\n\nc\nd', 1, 6, false), { from: 0, to: 5, text: '    ab\n\n    c' });
  deepEqual(indentation('      a\n  b', 0, 9, true), { from: 0, to: 11, text: '  a\nb' });
});
