// Two people changed the same entry: their versions side by side, to choose one or to join them.
import { h } from './dom.js';
import { boxOf } from './share-geometry.js';
import { dayOf } from './share-list.js';
import { photoStrip } from './share-photos.js';
import { digest } from './share-send.js';

const place = (geometry) => {
  const box = boxOf(geometry);
  if (!box) return '';
  const middle = [(box[1] + box[3]) / 2, (box[0] + box[2]) / 2];
  return middle.map((degrees) => degrees.toFixed(5)).join(', ');
};

/** What can differ: a title, what is compared, how it is shown. */
const parts = {
  name: ['Name', ({ properties }) => properties.name],
  note: ['Note', ({ properties }) => properties.note],
  date: ['Date', ({ properties }) => properties.date ?? '', ({ properties }) => dayOf(properties.date)],
  shared: ['Shared', ({ properties }) => (properties.shared ? 'yes' : 'no')],
  geometry: ['Location', ({ geometry }) => JSON.stringify(geometry), ({ geometry }) => place(geometry)],
  photos: [
    'Photos',
    ({ properties }) => (properties.photos ?? []).map(digest).join(),
    ({ properties }) => (properties.photos?.length ? photoStrip(properties.photos) : ''),
  ],
};

/**
 * One entry made of several versions: parts of the chosen ones, all lines of their notes, all photos.
 * @param {object[]} versions Features
 * @param {Record<string, number>} chosen the version for each part that differs
 */
function joined(versions, chosen) {
  const pick = (part) => versions[chosen[part] ?? 0];
  const notes = versions.flatMap(({ properties }) => (properties.note ?? '').split('\n'));
  const photos = versions.flatMap(({ properties }) => properties.photos ?? []);
  const result = structuredClone(versions[0]);
  result.geometry = pick('geometry').geometry;
  delete result.bbox;
  delete result.properties.others;
  Object.assign(result.properties, {
    name: pick('name').properties.name,
    date: pick('date').properties.date,
    shared: pick('shared').properties.shared,
    note: [...new Set(notes)].join('\n').trim(),
    photos: photos.filter(
      (photo, index) => photos.findIndex((one) => digest(one) === digest(photo)) === index,
    ),
  });
  return result;
}

/**
 * The comparison.
 * @param {object} feature with `others`
 * @param {(feature: object) => void} save takes what was chosen
 * @param {() => void} back
 */
export function versionsView(feature, save, back) {
  const versions = [feature, ...feature.properties.others];
  const differing = Object.entries(parts).filter(
    ([, [, valueOf]]) => new Set(versions.map((version) => valueOf(version) ?? '')).size > 1,
  );
  const chosen = {};
  const cell = (version, index, part, title, showing) => {
    const isJoined = part === 'note' || part === 'photos';
    const content = showing(version) || h('span', { class: 'soft' }, 'none');
    if (isJoined) return h('td', {}, h('div', { class: 'text' }, content));
    const radio = h('input', {
      type: 'radio',
      name: `version-${part}`,
      checked: index === 0,
      'aria-label': `${title} of version ${index + 1}`,
      onchange: () => {
        chosen[part] = index;
      },
    });
    return h('td', {}, h('label', { class: 'check' }, radio, content));
  };
  const use = (version) => {
    const copy = structuredClone(version);
    delete copy.properties.others;
    save(copy);
  };
  const button = (text, onclick, more) => h('button', { type: 'button', onclick, ...more }, text);
  const when = ({ properties }) =>
    properties.updated
      ? new Date(properties.updated).toLocaleString([], { dateStyle: 'medium', timeStyle: 'short' })
      : '';
  return h(
    'article',
    { class: 'view' },
    button('‹ Back', back, { class: 'quiet back' }),
    h('h2', { tabindex: '-1' }, `Versions of ${feature.properties.name || 'this entry'}`),
    h(
      'p',
      { class: 'soft' },
      'Use one version, or merge them by choosing each value. A merge keeps all notes and photos.',
    ),
    h(
      'div',
      { class: 'scroll' },
      h(
        'table',
        { class: 'versions' },
        h(
          'thead',
          {},
          h(
            'tr',
            {},
            versions.map((one, index) =>
              h('th', { scope: 'col' }, `Version ${index + 1}`, h('br'), when(one)),
            ),
          ),
        ),
        differing.map(([part, [title, valueOf, showing = valueOf]]) =>
          h(
            'tbody',
            {},
            h('tr', {}, h('th', { colspan: String(versions.length), scope: 'rowgroup' }, title)),
            h(
              'tr',
              {},
              versions.map((version, index) => cell(version, index, part, title, showing)),
            ),
          ),
        ),
        h(
          'tfoot',
          {},
          h(
            'tr',
            {},
            versions.map((version, index) =>
              h(
                'td',
                {},
                button(`Use version ${index + 1}`, () => use(version)),
              ),
            ),
          ),
        ),
      ),
    ),
    button('Merge the versions', () => save(joined(versions, chosen)), { class: 'main' }),
  );
}
