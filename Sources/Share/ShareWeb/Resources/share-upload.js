// Sends files in pieces (tus 1.0), so that a broken connection costs one piece and not the file.
import { Failure, read, reply } from './api.js';

/**
 * A file on its way. Kept in the browser, so that a later visit can continue.
 * @typedef {object} Transfer
 * @property {string} key
 * @property {string} name
 * @property {string} type
 * @property {number} size
 * @property {'photo' | 'overlay' | 'import'} purpose
 * @property {string} [location] where the node takes it
 * @property {number} sent bytes
 * @property {number} time when it was chosen, in milliseconds
 * @property {string} [file] its digest, when the node has all of it
 * @property {boolean} [isTried] an import was sent, and its answer did not come yet
 * @property {string} [problem]
 */

const version = { 'Tus-Resumable': '1.0.0' };
const smallest = 2 ** 19;
const largest = 2 ** 23;

/** Text as the header `Upload-Metadata` has it. */
function encoded(text) {
  return btoa(String.fromCharCode(...new TextEncoder().encode(text)));
}

async function begin(transfer) {
  const answer = await reply('/uploads', {
    method: 'POST',
    headers: {
      ...version,
      'Upload-Length': String(transfer.size),
      'Upload-Metadata': `filename ${encoded(transfer.name)},filetype ${encoded(transfer.type)}`,
    },
  });
  if (!answer.ok) await read(answer);
  const { pathname } = new URL(answer.headers.get('Location'), location.href);
  Object.assign(transfer, { location: pathname.slice(pathname.lastIndexOf('/uploads/')), sent: 0 });
}

/** Asks how far an earlier try came; the node may have forgotten it. */
async function find(transfer) {
  const answer = await reply(transfer.location, { method: 'HEAD', headers: version });
  if (answer.ok) transfer.sent = Number(answer.headers.get('Upload-Offset'));
  else if (answer.status === 404 || answer.status === 410) delete transfer.location;
  else throw new Failure(answer.status, `The node returned HTTP status ${answer.status}.`);
}

/**
 * Uploads a file from where an earlier try ended. `sent` and `location` follow.
 * @param {Transfer} transfer
 * @param {Blob} blob
 * @param {() => Promise<void>} moved called at the start and after each piece
 * @returns {Promise<string>} the file's digest
 */
export async function upload(transfer, blob, moved) {
  if (transfer.file) return transfer.file;
  if (transfer.location) await find(transfer);
  if (!transfer.location) await begin(transfer);
  await moved();
  let length = smallest;
  for (;;) {
    const start = performance.now();
    const piece = blob.slice(transfer.sent, transfer.sent + length);
    const answer = await reply(transfer.location, {
      method: 'PATCH',
      headers: {
        ...version,
        'Upload-Offset': String(transfer.sent),
        'Content-Type': 'application/offset+octet-stream',
      },
      body: piece,
      signal: AbortSignal.timeout(180000),
    });
    const body = await read(answer);
    transfer.sent += piece.size;
    if (transfer.sent >= transfer.size) transfer.file = body.file;
    await moved();
    if (transfer.file) return transfer.file;
    if (performance.now() - start < 1000) length = Math.min(largest, length * 2);
  }
}
