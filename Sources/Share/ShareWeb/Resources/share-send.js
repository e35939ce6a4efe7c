// Sends one change of an entry, with its photos and files.
import { ask, send } from './api.js';

/**
 * What somebody did to an entry in this browser.
 * @typedef {object} Change
 * @property {string} id of the entry
 * @property {'save' | 'delete'} what
 * @property {object} feature as the page shows it; new photos have `upload`, the key of a transfer
 * @property {string[]} versions of the node's that it replaces; none for a new entry
 * @property {number} time when it was made, in milliseconds
 * @property {boolean} [isTried] the node may have it already: an answer can be lost
 * @property {object} [earlier] the feature that was tried before this edit
 * @property {string} [problem] why the node refused it
 */

/**
 * The digest of a file that an entry has.
 * @param {{ file?: string, href?: string }} file
 */
export const digest = ({ file, href }) => file ?? /files\/([0-9a-f]{64})/.exec(href ?? '')?.[1];

const match = (versions) => ({ 'If-Match': versions.map((version) => `"${version}"`).join(', ') });

const write = (path, method, body, versions) =>
  ask(path, {
    method,
    body: body && JSON.stringify(body),
    headers: { ...(body && { 'Content-Type': 'application/json' }), ...(versions && match(versions)) },
  });

/** The entry as the node takes it; files are uploaded first. */
async function written(change, upload) {
  const { name, note, date, creator, shared, keepPlace, photos, overlay } = change.feature.properties;
  const fileOf = (part) => (part.upload ? upload(part.upload) : digest(part));
  const properties = { name, note, date: date || undefined, creator, shared, keepPlace, photos: [] };
  for (const photo of photos ?? []) {
    properties.photos.push({ file: await fileOf(photo), name: photo.name });
  }
  if (overlay) properties.overlay = { file: await fileOf(overlay), corners: overlay.corners };
  return { type: 'Feature', id: change.id, geometry: change.feature.geometry, properties };
}

/** Whether the node has what was sent; a wrong no costs one more request. */
function isSame(known, sent) {
  const text = ({ properties, geometry }) =>
    JSON.stringify([
      ['name', 'note', 'creator', 'shared'].map((name) => properties[name]),
      sent.geometry && geometry.coordinates,
      properties.photos.length,
    ]);
  return text(known) === text(sent);
}

/** Deletes an entry; one that is gone already is no mistake. */
async function remove({ id, versions }) {
  try {
    const known = versions.length ? versions : [(await ask(`/entries/${id}`)).properties.version];
    return await write(`/entries/${id}`, 'DELETE', undefined, known);
  } catch (error) {
    if (error.status === 404 || error.status === 410) return null;
    throw error;
  }
}

/**
 * Sends a change. The same change sent twice is one.
 * @param {Change} change
 * @param {(key: string) => Promise<string>} upload gives the digest of a file that waits
 * @returns {Promise<object | null>} the entry as the node has it now; null when it is gone
 */
export async function sendChange(change, upload) {
  if (change.what === 'delete') {
    const left = await remove(change);
    return left?.type === 'Feature' ? left : null;
  }
  const feature = await written(change, upload);
  if (change.versions.length) {
    return write(`/entries/${change.id}`, 'PUT', feature, change.versions);
  }
  const added = await send('/entries', feature);
  // A node that had this id before leaves it as it was: then this is a change of that.
  if (isSame(added, feature)) return added;
  return write(`/entries/${change.id}`, 'PUT', feature, [added.properties.version]);
}

/**
 * Has the node read a file of entries.
 * @param {import('./share-upload.js').Transfer & { creator: string, shared: boolean }} transfer with `again`,
 *   entries that are on the map already are added, too
 * @param {Blob} blob
 * @returns {Promise<{ entries: object[], standing?: number, warnings: string[] }>} `standing`: how many were
 *   there and were not added
 */
export function sendImport({ name, creator, shared, again }, blob) {
  const query = new URLSearchParams({ name, creator, shared: String(shared) });
  if (again) query.set('again', 'true');
  return ask(`/entries/import?${query}`, {
    method: 'POST',
    body: blob,
    headers: { 'Content-Type': 'application/octet-stream' },
    signal: AbortSignal.timeout(300000),
  });
}
