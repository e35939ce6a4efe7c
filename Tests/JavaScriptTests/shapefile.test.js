// @ts-check
// Tests that the files of a Shapefile become one ZIP archive.
import { deepEqual, equal } from 'node:assert/strict';
import { test } from 'node:test';
import { joinShapefiles } from '../../Sources/Node/Web/Resources/shapefile.js';

/** @param {string[]} names */
const choose = (...names) => joinShapefiles(names.map((name) => new File(['123456789'], name)));

/**
 * Reads the name, CRC-32 and content of each file through the archive's directory.
 * @param {File} archive
 */
async function unpack(archive) {
  const view = new DataView(await archive.arrayBuffer());
  const end = view.byteLength - 22;
  equal(view.getUint32(end, true), 0x06054b50);
  const files = [];
  let entry = view.getUint32(end + 16, true);
  for (let left = view.getUint16(end + 10, true); left > 0; left -= 1) {
    const [nameLength, header] = [view.getUint16(entry + 28, true), view.getUint32(entry + 42, true)];
    deepEqual([view.getUint32(entry, true), view.getUint32(header, true)], [0x02014b50, 0x04034b50]);
    const name = await archive.slice(entry + 46, entry + 46 + nameLength).text();
    const start = header + 30 + nameLength;
    const content = await archive.slice(start, start + view.getUint32(entry + 20, true)).text();
    files.push([name, view.getUint32(entry + 16, true), content]);
    entry += 46 + nameLength;
  }
  equal(entry, end);
  return files;
}

test('an archive has the parts of its Shapefile with their checksums', async () => {
  const { files, problems } = await choose('Mühle.shp', 'mühle.DBF', 'Mühle.shp.xml', 'Mühle.qix');
  deepEqual(problems, []);
  deepEqual(files.map(({ name, type }) => [name, type]), [['Mühle.shp', 'application/zip']]);
  // This is the standard check value of CRC-32.
  deepEqual(await unpack(files[0]), [
    ['Mühle.shp', 0xcbf43926, '123456789'],
    ['mühle.DBF', 0xcbf43926, '123456789'],
  ]);
});

test('each Shapefile gets its own archive, and other files pass', async () => {
  const { files } = await choose('a.shp', 'b.shp', 'b.prj', 'track.xml', 'photo.jpg');
  deepEqual(files.map(({ name }) => name), ['track.xml', 'photo.jpg', 'a.shp', 'b.shp']);
  deepEqual((await unpack(files[3])).map(([name]) => name), ['b.shp', 'b.prj']);
});

test('parts without their main file are reported', async () => {
  deepEqual(await choose('a.dbf', 'a.shx'), {
    files: [],
    problems: ['a.dbf, a.shx: select the .shp file of the same name, too.'],
  });
});
