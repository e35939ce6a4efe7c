// One entry to look at, and what can be done with it.
import { h, amount } from './dom.js';
import { hectaresText } from './legend.js';
import { areaOf } from './share-area.js';
import { kindOf } from './share-entries.js';
import { mosaicAddress } from './share-form.js';
import { dayOf, kinds } from './share-list.js';
import { outbox } from './share-outbox.js';
import { photoStrip } from './share-photos.js';

/**
 * What the page does for an entry.
 * @typedef {object} Actions
 * @property {() => void} back
 * @property {() => void} edit
 * @property {() => void} remove
 * @property {(shared: boolean) => void} share
 * @property {() => void} compare
 * @property {() => void} lay puts its picture on the map
 */

const button = (text, onclick, more = {}) => h('button', { type: 'button', onclick, ...more }, text);

/** The size of a polygon, or an empty text for other geometries. */
function areaText(geometry) {
  const area = areaOf(geometry);
  if (Number.isNaN(area)) return 'size unknown, because the outline crosses itself';
  if (!area) return '';
  return area < 1000 ? `${Math.round(area)} m²` : hectaresText(area / 1e4);
}

/** How far a file is: a line and a bar. @param {import('./share-upload.js').Transfer} transfer */
export function transferRow({ key, name, size, sent, problem, purpose }) {
  const isHere = Boolean(outbox.blob(key));
  const share = size ? Math.round((sent / size) * 100) : 0;
  const choose = async (event) => {
    const [file] = event.target.files;
    if (file?.size === size) await outbox.supply(key, file);
    else event.target.after(h('p', { class: 'error' }, `This file is not ${name}: its size differs.`));
  };
  return h(
    'li',
    { class: 'transfer' },
    h(
      'span',
      { class: 'split' },
      h('span', { class: 'name' }, name),
      h('span', { class: 'num' }, amount(size, 'B')),
    ),
    // The whole of an import is sent at once.
    purpose !== 'import' &&
      h('progress', { max: '100', value: String(share), 'aria-label': `${name}: ${share} % sent` }),
    problem && h('p', { class: 'error' }, problem),
    problem &&
      purpose === 'import' &&
      h(
        'div',
        { class: 'row' },
        button('Try again', () => outbox.retry(key)),
        button('Discard', () => outbox.discardFile(key)),
      ),
    !isHere &&
      h(
        'label',
        { class: 'button pick' },
        'Choose the file again',
        h('input', { type: 'file', onchange: choose }),
      ),
  );
}

/** What waits of an entry, and why. */
function waitingPart({ waits, feature }) {
  const { photos = [], overlay } = feature.properties;
  const files = [...photos, overlay].map((part) => part?.upload && outbox.file(part.upload)).filter(Boolean);
  return h(
    'section',
    { class: 'note', 'aria-label': 'Not sent yet' },
    h('b', {}, waits.problem ? 'The node refused this change' : 'Kept in this browser until it is sent'),
    waits.problem && h('p', { class: 'error' }, waits.problem),
    files.length > 0 && h('ul', {}, files.map(transferRow)),
    waits.problem &&
      h(
        'div',
        { class: 'row' },
        button('Try again', () => outbox.retry(waits.id)),
        button('Discard the change', () => outbox.discard(waits.id)),
      ),
  );
}

/**
 * The view of an entry.
 * @param {import('./share-entries.js').Item} item
 * @param {Actions} actions
 */
export function entryView(item, actions) {
  const { feature, waits } = item;
  const { name, note, date, creator, shared, photos, others, overlay } = feature.properties;
  const mosaic = mosaicAddress(feature);
  const facts = [kinds[kindOf(feature)], !overlay && areaText(feature.geometry), dayOf(date), creator && `by ${creator}`, shared && 'shared'];
  const remove = (event) => {
    // The second press means it.
    if (event.currentTarget.dataset.isSure) actions.remove();
    else {
      event.currentTarget.dataset.isSure = 'yes';
      event.currentTarget.textContent = 'Delete for everybody';
    }
  };
  return h(
    'article',
    { class: 'view' },
    button('‹ All entries', actions.back, { class: 'quiet back' }),
    h('h2', { tabindex: '-1' }, name || 'Untitled'),
    h('p', { class: 'soft' }, facts.filter(Boolean).join(' · ')),
    others?.length > 0 &&
      h(
        'section',
        { class: 'note', 'aria-label': 'Two versions' },
        h('b', {}, 'Two people changed this entry'),
        h('p', {}, 'Both versions are kept until somebody chooses one.'),
        button('Compare the versions', actions.compare, { class: 'main needs-submit' }),
      ),
    waits && waitingPart(item),
    note && h('p', { class: 'text' }, note),
    photos?.length > 0 && photoStrip(photos),
    h(
      'div',
      { class: 'row' },
      overlay?.picture && button('Open on the map', actions.lay, { class: 'main' }),
      button('Edit', actions.edit, { class: 'needs-submit' }),
      button(shared ? 'Stop sharing' : 'Share', () => actions.share(!shared), { class: 'needs-submit' }),
      mosaic && h('a', { class: 'button', href: mosaic }, 'New mosaic here'),
      overlay?.href &&
        h('a', { class: 'button', href: `.${overlay.href}`, download: overlay.name ?? '' }, 'Download the file'),
      button('Delete', remove, { class: 'danger needs-submit' }),
    ),
  );
}
