// @ts-check
// Tests the stream of events that all tabs share, on a clock that the tests advance.
import { deepEqual, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { isAfter, LiveHub } from '../../Sources/Node/Web/Resources/live-hub.js';

/**
 * The streams that the hub has opened.
 * @type {Stream[]}
 */
let streams = [];

/** Replaces `EventSource`. The test sends the events. */
class Stream extends EventTarget {
  isClosed = false;

  /** @param {URL} url */
  constructor(url) {
    super();
    this.jobs = url.searchParams.getAll('job');
    streams.push(this);
  }

  close() {
    this.isClosed = true;
  }

  /**
   * @param {string} name
   * @param {object} data
   * @param {string} [lastEventId]
   */
  send(name, data, lastEventId) {
    this.dispatchEvent(new MessageEvent(name, { data: JSON.stringify(data), lastEventId }));
  }
}

/** Records what the hub tells a tab. */
class Tab {
  /** @type {any[]} */
  messages = [];

  /** @param {object} message */
  postMessage(message) {
    this.messages.push(message);
  }

  /**
   * Returns the values of one field in the messages that have it.
   * @param {string} name
   */
  told(name) {
    return this.messages.filter((message) => name in message).map((message) => message[name]);
  }
}

/**
 * Starts a hub with one tab. Its node answers no request.
 * @param {import('node:test').TestContext} context
 */
function start({ mock }) {
  streams = [];
  Object.assign(globalThis, { EventSource: Stream });
  mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  mock.method(globalThis, 'fetch', () => Promise.reject(new Error('no answer')));
  const [hub, tab] = [new LiveHub(), new Tab()];
  hub.join(tab);
  /**
   * Advances the clock, and lets the hub handle the failures of its requests.
   * @param {number} milliseconds
   */
  const advance = async (milliseconds) => {
    mock.timers.tick(milliseconds);
    await Promise.resolve();
  };
  return { hub, tab, advance };
}

test('events are ordered by their term, and then by their number', () => {
  ok(isAfter('1.10', '1.9') && isAfter('2.1', '1.9') && isAfter('1.1', undefined));
  ok(!isAfter('1.9', '1.9') && !isAfter('9.5', '10.1'));
});

test('tabs share one stream, and a late tab gets the members at once', (context) => {
  const { hub, tab } = start(context);
  streams[0].send('members', { node: 'a' });
  const late = new Tab();
  hub.join(late);
  deepEqual(streams.length, 1);
  for (const each of [tab, late]) deepEqual(each.told('members'), [{ node: 'a' }]);
});

test('the stream starts at the oldest event that a tab lacks, and no tab gets one twice', async (context) => {
  const { hub, tab, advance } = start(context);
  const behind = new Tab();
  hub.join(behind);
  hub.watch(tab, 1, { job: 'j', last: '1.2', names: ['task'] });
  hub.watch(behind, 1, { job: 'j', last: '1.1', names: ['task'] });
  await advance(20);
  deepEqual(streams.map(({ jobs, isClosed }) => [jobs, isClosed]), [[[], true], [['j:1.1'], false]]);
  for (const id of ['1.2', '1.3']) streams[1].send('task', { job: 'j' }, id);
  deepEqual([tab.told('id'), behind.told('id')], [['1.3'], ['1.2', '1.3']]);
  const late = new Tab();
  hub.join(late);
  hub.watch(late, 1, { job: 'j', last: '1.2', names: ['task'] });
  deepEqual(late.told('id'), ['1.3']);
});

test('a job that nobody watches leaves the stream after three seconds', async (context) => {
  const { hub, tab, advance } = start(context);
  hub.watch(tab, 1, { job: 'j', names: ['task'] });
  await advance(20);
  hub.forget(tab, 1);
  await advance(2999);
  deepEqual(streams.at(-1)?.jobs, ['j']);
  await advance(1);
  deepEqual(streams.at(-1)?.jobs, []);
});

test('a silent node is reported, and so is its return', async (context) => {
  const { tab, advance } = start(context);
  await advance(1899);
  deepEqual(tab.told('isUp'), []);
  await advance(1);
  streams[0].send('alive', {});
  deepEqual(tab.told('isUp'), [false, true]);
});

test('opening the stream again does not put off the news of a silent node', async (context) => {
  const { hub, tab, advance } = start(context);
  await advance(1000);
  hub.open();
  await advance(900);
  deepEqual(tab.told('isUp'), [false]);
});

test('a paused hub has no stream, and reports no silence', async (context) => {
  const { hub, tab, advance } = start(context);
  hub.isPaused = true;
  hub.open();
  await advance(60_000);
  deepEqual([streams.map(({ isClosed }) => isClosed), tab.messages], [[true], []]);
});
