// @ts-check
// Tests that only the displayed page can change the URL.
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { acceptAddress, setAddress } from '../../Sources/Node/Web/Resources/address.js';

const attached = /** @type {Element} */ ({ isConnected: true });

/** Displays a page at `#/map`, and returns a list that records the calls to the browser. */
function openMap() {
  /** @type {string[]} */
  const calls = [];
  const url = Object.assign(new URL('http://node.example/#/map'), { reload: () => calls.push('reload') });
  /** @param {string} name */
  const recorder = (name) => (/** @type {string[]} */ ...values) => {
    calls.push(name);
    url.hash = values[2];
  };
  const history = { replaceState: recorder('replace'), pushState: recorder('push') };
  Object.assign(globalThis, { location: url, history });
  acceptAddress();
  return calls;
}

test('a page can replace its address again and again', () => {
  const calls = openMap();
  setAddress(attached, '#/map/a', 'replace');
  setAddress(attached, '#/map/b', 'replace');
  deepEqual([location.hash, calls], ['#/map/b', ['replace', 'replace']]);
});

test('a page cannot overwrite the address of a link that was just followed', () => {
  openMap();
  location.hash = '#/new';
  setAddress(attached, '#/map/a', 'replace');
  equal(location.hash, '#/new');
  acceptAddress();
  setAddress(attached, '#/new/a', 'replace');
  equal(location.hash, '#/new/a');
});

test('a page that has opened another one changes nothing more', () => {
  openMap();
  setAddress(attached, '#/jobs', 'open');
  setAddress(attached, '#/map/a', 'replace');
  equal(location.hash, '#/jobs');
});

test('a page that has left the document changes nothing', () => {
  openMap();
  setAddress(/** @type {Element} */ ({ isConnected: false }), '#/jobs', 'open');
  setAddress(null, '#/jobs', 'open');
  equal(location.hash, '#/map');
});

test('a reload follows a new entry in the history', () => {
  const calls = openMap();
  setAddress(attached, '#/jobs', 'reload');
  deepEqual([location.hash, calls], ['#/jobs', ['push', 'reload']]);
});
