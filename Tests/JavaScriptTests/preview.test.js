// @ts-check
// The order in which previews are requested and shown.
import { deepEqual } from 'node:assert/strict';
import { test } from 'node:test';
import { PreviewLoader } from '../../Sources/Node/Web/Resources/preview-loader.js';

/**
 * Returns a loader that never pauses, and the transcript of what it does.
 * @param {(view: Record<string, any>) => number | void} respond returns the status of an error, if any
 */
function recorded(respond = () => {}) {
  /** @type {string[]} */
  const log = [];
  const loader = new PreviewLoader({
    async send({ inputs, view }) {
      log.push(`send ${inputs.edit} ${view.coarse ? 'coarse' : 'sharp'}`);
      const status = respond(view);
      if (status) throw Object.assign(new Error(), { status });
      return /** @type {any} */ ({ scale: view.coarse ? 4 : 1, approximate: [] });
    },
    show: (_, { inputs }, isFinal) => log.push(`show ${inputs.edit}${isFinal ? ' final' : ''}`),
    fail: ({ status }) => log.push(`fail ${status}`),
    wait: async () => {},
  });
  return { loader, log };
}

const query = (/** @type {number} */ edit, view = {}) => ({ inputs: { edit }, view });

test('only the last of fifty quick edits is requested, first coarse and then sharp', async () => {
  const { loader, log } = recorded();
  await Promise.all(Array.from({ length: 50 }, (_, edit) => loader.load(query(edit), true)));
  deepEqual(log, ['send 49 coarse', 'show 49', 'send 49 sharp', 'show 49 final']);
});

test('the response to a cancelled request is not shown', async () => {
  const { loader, log } = recorded(() => void loader.cancel());
  await loader.load(query(1), true);
  deepEqual(log, ['send 1 coarse']);
});

test('a period that no longer exists gives way to the default', async () => {
  const { loader, log } = recorded(({ period }) => period && 400);
  await loader.load(query(1, { period: '2024-07' }), false);
  deepEqual(log, ['send 1 sharp', 'send 1 sharp', 'show 1 final']);
});

test('the sharp image is requested even if the coarse one has no scene in view', async () => {
  const { loader, log } = recorded(({ coarse }) => coarse && 404);
  await loader.load(query(1), true);
  deepEqual(log, ['send 1 coarse', 'send 1 sharp', 'show 1 final']);
});

test('a busy node gets four attempts', async () => {
  const { loader, log } = recorded(() => 503);
  await loader.load(query(1), false);
  deepEqual(log, [...Array(4).fill('send 1 sharp'), 'fail 503']);
});
