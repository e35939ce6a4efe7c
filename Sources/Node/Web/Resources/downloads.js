// The files of a finished mosaic as plain links: the browser saves them, also from a node that asks for its
// token, whose cookie goes with them.
import { h, fill, amount } from './dom.js';
import { ask } from './api.js';
import { offerRebuild } from './lost-files.js';
import { someOf } from './node-list.js';
import { session } from './session.js';

/** Questions that are not answered yet, by job. */
const asked = new Map();

/**
 * What the cluster says of a finished mosaic: a STAC item with its files, times and area.
 * @param {string} job
 * @returns {Promise<{ assets: Object<string, object>, properties: object, geometry: object }>}
 */
export function itemOf(job) {
  if (!asked.has(job)) {
    const answer = ask(`/stac/collections/mosaics/items/${job}`).finally(() => asked.delete(job));
    asked.set(job, answer);
  }
  return asked.get(job);
}

const noWord = /[^\p{L}\p{M}\p{N}]+/gu;

/** A title as the name of a file. */
function fileName(title) {
  const name = title
    .normalize('NFC')
    .replace(noWord, '-')
    .replace(/^-+|-+$/g, '');
  // The end of a long title is kept, because it has the number that tells two trials apart.
  return name.length > 80 ? `${name.slice(0, 64)}-${name.slice(-15)}` : name || 'mosaic';
}

const link = (text, address, name, bytes) =>
  h(
    'a',
    { class: 'button small', href: address, download: name, title: name },
    text,
    bytes ? h('span', { class: 'soft num' }, ` ${amount(bytes, 'B')}`) : null,
  );

/** The links to the files of one index, and to all files as one archive. */
function links(job, index, item) {
  const files = new Map(
    Object.values(item.assets).map((asset) => [asset.href.split('/').pop(), asset['file:size'] ?? 0]),
  );
  const title = fileName(item.properties.title ?? '');
  // A job without a title is called as its indices, which would tell nothing more.
  const known = [...files.keys()]
    .filter((file) => /\.(tif|csv)$/.test(file))
    .flatMap((file) => file.toLowerCase().split(noWord));
  const isUsual = title
    .toLowerCase()
    .split('-')
    .every((word) => known.includes(word));
  const prefix = isUsual ? '' : `${title}-`;
  const one = (text, ending) => {
    const file = `${index}.${ending}`;
    const address = `artifacts/${job}/${encodeURIComponent(file)}`;
    return files.has(file) && link(text, address, prefix + file, files.get(file));
  };
  const tables = [...files.keys()].filter((file) => file.endsWith('.csv'));
  const all = [...files.values()].reduce((sum, bytes) => sum + bytes, 0);
  return [
    one('GeoTIFF', 'tif'),
    one('PNG', 'png'),
    ...tables.flatMap((file) => {
      const address = `artifacts/${job}/${encodeURIComponent(file)}`;
      const excelName = prefix + file.replace(/csv$/, 'excel.csv');
      const forExcel = link(`${file.slice(0, -4)} for Excel`, `${address}?for=excel`, excelName);
      return [link(file, address, prefix + file, files.get(file)), forExcel];
    }),
    link('All as ZIP', `jobs/${job}/results.zip`, `${title}.zip`, all),
  ];
}

/** Of a mosaic in sheets, the links give the overview alone; null for other mosaics. */
async function sheetNote(job) {
  const { sheets } = await ask(`/jobs/${job}/sheets`);
  if (!sheets.length) return null;
  const command = h('code', {}, `arbutus fetch ${job.slice(0, 8)} --out DIR`);
  const lacking = sheets.filter(({ state }) => state !== 'complete').map(({ column, row }) => `${column}-${row}`);
  const text = `Incomplete sheets (${lacking.length} of ${sheets.length.toLocaleString()}): ${someOf(lacking)}.`;
  return [
    lacking.length > 0 && h('p', { class: 'small troubled' }, text),
    h('p', { class: 'small soft' }, 'These files contain only an overview. Download all sheets with ', command),
  ];
}

/** `arbutus view` keeps the results of new jobs in a temporary folder. */
function temporaryNote(job) {
  const text = 'Download this result to keep it. It is not saved in your folder, and is deleted when arbutus view stops.';
  return session.viewedJob && session.viewedJob !== job ? h('p', { class: 'notice small' }, text) : null;
}

/**
 * Downloads of a finished mosaic: GeoTIFF and PNG of one index, all files as a ZIP archive. The element is
 * there at once and fills itself.
 * @param {string} job a job that is complete or partial
 * @param {string} index the `name` of one of the job's indices, such as `ndvi` or `ndvi_2024-07`
 * @returns {HTMLElement}
 */
export function downloads(job, index) {
  const element = h('div', { class: 'row downloads', role: 'group', 'aria-label': 'Downloads' });
  const offer = offerRebuild(job);
  Promise.all([itemOf(job), sheetNote(job), offer])
    .then(([item, note, notice]) => fill(element, temporaryNote(job), notice, links(job, index, item), note))
    .catch(async (error) => {
      const text =
        error.status === 404
          ? 'The files are on nodes that cannot be reached.'
          : `The downloads could not be listed: ${error.message}`;
      fill(element, (await offer) ?? h('span', { class: 'small soft' }, text));
    })
    // A notice must not stay in a collapsed section.
    .then(() => element.querySelector('.notice')?.closest('details')?.setAttribute('open', ''));
  return element;
}
