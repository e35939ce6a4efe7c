// @ts-check
// Tests what the data share derives from its entries.
import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { downloadAddress, kindOf, versionsOf } from '../../Sources/Share/ShareWeb/Resources/share-entries.js';
import { newFeature } from '../../Sources/Share/ShareWeb/Resources/share-files.js';
import { mosaicAddress } from '../../Sources/Share/ShareWeb/Resources/share-form.js';
import { dayOf } from '../../Sources/Share/ShareWeb/Resources/share-list.js';
import { filesOf } from '../../Sources/Share/ShareWeb/Resources/share-outbox.js';
import { digest } from '../../Sources/Share/ShareWeb/Resources/share-send.js';

/**
 * @param {object} properties
 * @param {object} [geometry]
 * @returns {any}
 */
const entry = (properties, geometry) => ({ properties, geometry });

test('the kind of an entry follows from its geometry, unless it states one', () => {
  const types = ['MultiPolygon', 'LineString', 'MultiPoint'];
  deepEqual(types.map((type) => kindOf(entry({}, { type }))), ['area', 'line', 'point']);
  equal(kindOf(entry({ kind: 'area' }, { type: 'Point' })), 'area');
  equal(kindOf(entry({ overlay: {} }, { type: 'Polygon' })), 'overlay');
});

test('an entry has the versions of its conflicting changes too', () => {
  deepEqual(versionsOf(entry({ version: 'a', others: [entry({ version: 'b' })] })), ['a', 'b']);
  deepEqual(versionsOf(entry({})), []);
});

test('a download has the filters of the list', () => {
  const filter = { whose: 'mine', me: 'Ada L', q: 'a&b', kind: 'area', from: '2024-07-01' };
  const address = downloadAddress('kml', /** @type {any} */ ({ ...filter, box: [1, 2, 3, 4.5] }));
  const url = new URL(address, 'http://node.example');
  equal(url.pathname, '/entries/export');
  deepEqual(Object.fromEntries(url.searchParams), {
    format: 'kml',
    creator: 'Ada L',
    q: 'a&b',
    kind: 'area',
    datetime: '2024-07-01/..',
    bbox: '1.000000,2.000000,3.000000,4.500000',
  });
  const shared = /** @type {any} */ ({ whose: 'shared' });
  equal(downloadAddress('csv', shared), 'entries/export?format=csv&shared=true');
});

test('a new entry has a random UUID and the date of today', (context) => {
  context.mock.timers.enable({ apis: ['Date'] });
  context.mock.timers.tick(Date.parse('2024-07-05T10:00:00Z'));
  const [first, second] = /** @type {any[]} */ ([1, 2].map(() => newFeature(null, { name: 'Beech' })));
  match(first.id, /^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/);
  ok(first.id !== second.id);
  const { name, date, created } = first.properties;
  deepEqual([name, date, created], ['Beech', '2024-07-05', '2024-07-05T10:00:00.000Z']);
});

test('only an entry with an extent leads to a new mosaic', () => {
  const line = { type: 'LineString', coordinates: [[3, 2], [1, 4]] };
  equal(mosaicAddress(entry({}, line)), '#/new/1.00000,2.00000,3.00000,4.00000');
  equal(mosaicAddress(entry({}, { type: 'Point', coordinates: [1, 2] })), null);
});

test('a date is shown as it was written, whatever its time zone', () => {
  deepEqual(['2024-07-05T23:30:00-10:00', ''].map(dayOf), ['Jul 5, 2024', '']);
});

test('a change takes along the files that still have to be uploaded', () => {
  const feature = entry({ photos: [{ upload: 'a' }, { file: 'stored' }], overlay: { upload: 'b' } });
  const earlier = entry({ photos: [{ upload: 'c' }] });
  deepEqual(filesOf(/** @type {any} */ ({ feature, earlier })), ['a', 'b', 'c']);
  deepEqual(filesOf(), []);
});

test('the digest of a file is found in its link', () => {
  const hash = 'ab'.repeat(32);
  const parts = /** @type {any[]} */ ([{ file: hash }, { href: `entries/files/${hash}?size=1` }, {}]);
  deepEqual(parts.map(digest), [hash, hash, undefined]);
});
