// Files that somebody chose or dropped: overlays, entries and photos, each by its kind.
import { originOf } from './share-exif.js';
import { keepFile } from './share-photos.js';
import { joinShapefiles } from './shapefile.js';
import { newID } from './share-store.js';

const kindsByEnding = {
  tif: 'overlay',
  tiff: 'overlay',
  png: 'picture',
  jpg: 'photo',
  jpeg: 'photo',
  geojson: 'entries',
  json: 'entries',
  csv: 'entries',
  txt: 'entries',
  kml: 'entries',
  kmz: 'entries',
  gpx: 'entries',
  gpkg: 'entries',
  shp: 'entries',
  zip: 'entries',
  'gpkg-wal': 'open',
  'gpkg-shm': 'open',
};

/** An entry that is not saved yet. */
export function newFeature(geometry, properties) {
  const today = new Date();
  const date = [today.getFullYear(), today.getMonth() + 1, today.getDate()]
    .map((part) => String(part).padStart(2, '0'))
    .join('-');
  const created = today.toISOString();
  const rest = { name: '', note: '', date, photos: [], created, updated: created };
  return { type: 'Feature', id: newID(), geometry, properties: { ...rest, ...properties } };
}

const titleOf = ({ name }) => name.replace(/\.[^.]+$/, '');

/**
 * Starts what each file needs.
 * @param {File[]} chosen
 * @param {{ creator: string, shared: boolean }} owner
 * @param {{ save: (feature: object) => Promise<void>, edit: (feature: object) => void, middle: () => object,
 *   askForBox: (text: string, take: (geometry: object) => void) => void }} page
 * @returns {Promise<string>} which files could not be taken, and why; empty when all were
 */
export async function takeFiles(chosen, owner, page) {
  const { files, problems } = await joinShapefiles(chosen);
  const photos = [];
  const origins = [];
  for (const file of files) {
    const kind = kindsByEnding[file.name.split('.').pop().toLowerCase()];
    if (!kind) problems.push(`${file.name} has an unknown format.`);
    else if (kind === 'open') {
      problems.push(`${file.name}: another program has the file open. Close it there, and upload it again.`);
    } else if (!file.size) problems.push(`${file.name} is empty.`);
    else if (kind === 'entries') await keepFile(file, 'import', owner);
    else if (kind === 'photo') {
      origins.push(await originOf(file));
      photos.push(await keepFile(file, 'photo'));
    } else if (kind === 'overlay') {
      const overlay = await keepFile(file, 'overlay');
      await page.save(newFeature(null, { ...owner, name: titleOf(file), overlay }));
    } else if (files.length > 1) {
      problems.push(`${file.name} is not georeferenced. Upload it separately, and draw its bounding box.`);
    } else {
      page.askForBox(`Draw the bounding box of ${file.name}.`, async (geometry) => {
        const [southWest, , northEast] = geometry.coordinates[0];
        const overlay = { ...(await keepFile(file, 'overlay')), corners: [southWest, northEast] };
        page.edit(newFeature(geometry, { ...owner, name: titleOf(file), overlay }));
      });
    }
  }
  if (photos.length) {
    // The first photo that knows its place tells where the entry stands.
    const { geometry, date } = origins.find((origin) => origin.geometry) ?? origins[0];
    const known = date ? { date } : {};
    page.edit(newFeature(geometry ?? page.middle(), { ...owner, ...known, photos }));
  }
  return problems.join(' ');
}
