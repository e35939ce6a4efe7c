// @ts-check
// Tests the reading of a photo's position and date.
import { deepEqual } from 'node:assert/strict';
import { test } from 'node:test';
import { originOf } from '../../Sources/Share/ShareWeb/Resources/share-exif.js';

/**
 * Builds the start of a JPEG that was taken on 2024-07-15, at 47° 30′ and 15° 0′ 36″ unless told otherwise.
 * @param {{ isLittle?: boolean, letters?: string, angles?: number[] }} options
 */
function photo({ isLittle = true, letters = 'NE', angles = [47, 30, 0, 15, 0, 36] } = {}) {
  const tiff = new DataView(new ArrayBuffer(200));
  /**
   * @param {number} offset
   * @param {string} text
   */
  const write = (offset, text) => new Uint8Array(tiff.buffer).set(new TextEncoder().encode(text), offset);
  /**
   * @param {number} offset
   * @param {[tag: number, count: number, value: number | string][]} fields
   */
  const directory = (offset, fields) => {
    tiff.setUint16(offset, fields.length, isLittle);
    fields.forEach(([tag, count, value], number) => {
      const field = offset + 2 + 12 * number;
      tiff.setUint16(field, tag, isLittle);
      tiff.setUint32(field + 4, count, isLittle);
      if (typeof value === 'string') write(field + 8, value);
      else tiff.setUint32(field + 8, value, isLittle);
    });
  };
  write(0, isLittle ? 'II' : 'MM');
  tiff.setUint32(4, 8, isLittle);
  directory(8, [[0x8769, 1, 40], [0x8825, 1, 60]]);
  directory(40, [[0x9003, 20, 120]]);
  directory(60, [[1, 2, letters[0]], [2, 3, 140], [3, 2, letters[1]], [4, 3, 164]]);
  write(120, '2024:07:15 10:00:00');
  angles.forEach((value, number) => {
    tiff.setUint32(140 + 8 * number, 10 * value, isLittle);
    tiff.setUint32(144 + 8 * number, 10, isLittle);
  });
  // Another segment precedes that of Exif.
  const segments = [0xff, 0xd8, 0xff, 0xe0, 0, 4, 0, 0, 0xff, 0xe1, 0, 208];
  return new Blob([new Uint8Array(segments), 'Exif\0\0', tiff]);
}

const nothing = { geometry: null, date: null };

test('position and date are read in both byte orders', async () => {
  const expected = { geometry: { type: 'Point', coordinates: [15.01, 47.5] }, date: '2024-07-15' };
  for (const isLittle of [true, false]) deepEqual(await originOf(photo({ isLittle })), expected);
});

test('south and west are negative', async () => {
  const { geometry } = await originOf(photo({ letters: 'SW' }));
  deepEqual(geometry, { type: 'Point', coordinates: [-15.01, -47.5] });
});

test('zeros and angles beyond the globe are no position', async () => {
  for (const angles of [[0, 0, 0, 0, 0, 0], [91, 0, 0, 15, 0, 0]]) {
    deepEqual(await originOf(photo({ angles })), { geometry: null, date: '2024-07-15' });
  }
});

test('a truncated photo and another format say nothing', async () => {
  for (let size = 0; size < 200; size += 1) {
    deepEqual(await originOf(photo().slice(0, size)), nothing, `${size}`);
  }
  deepEqual(await originOf(new Blob(['GIF89a and the rest of an image'])), nothing);
});
