// The elements of the page *Data share*; `page-share.js` gives them life.
import { h, icon } from './dom.js';
import { kinds } from './share-list.js';

/** What can be uploaded, for the browser's dialog. */
const fileTypes =
  '.tif,.tiff,.png,.jpg,.jpeg,.geojson,.json,.csv,.xlsx,.txt,.kml,.kmz,.gpx,.gpkg,.zip,.shp,.shx,.dbf,.prj,.cpg';
const formats = { geojson: 'GeoJSON', csv: 'CSV', kml: 'KML', gpx: 'GPX' };

const button = (text, properties) => h('button', { type: 'button', ...properties }, text);
const tool = (name, text) =>
  h(
    'button',
    { type: 'button', 'aria-pressed': 'false', data: { tool: name } },
    icon(name),
    h('span', {}, text),
  );

const whose = (value, text) =>
  h('label', {}, h('input', { type: 'radio', name: 'whose', value, checked: !value }), h('span', {}, text));

function filterFields() {
  const day = (label, name) => h('label', {}, label, h('input', { type: 'date', name }));
  return h(
    'details',
    { class: 'more' },
    h('summary', {}, 'Filter'),
    h(
      'div',
      { class: 'fields' },
      day('From', 'from'),
      day('To', 'to'),
      h(
        'label',
        {},
        'Kind',
        h(
          'select',
          { name: 'kind' },
          h('option', { value: '' }, 'All kinds'),
          Object.entries(kinds).map(([value, text]) => h('option', { value }, text)),
        ),
      ),
      h('label', { class: 'check' }, h('input', { type: 'checkbox', name: 'view' }), 'Visible on the map'),
    ),
  );
}

function fileFields(parts) {
  return h(
    'details',
    { class: 'more' },
    h('summary', {}, 'Files and your name'),
    h(
      'div',
      { class: 'stack tight' },
      h('label', {}, 'Your name', parts.name),
      h('label', { class: 'check needs-submit' }, parts.shared, 'Share uploads with the team'),
      h('label', { class: 'button main pick needs-submit' }, 'Upload files', parts.upload),
      h(
        'p',
        { class: 'small soft' },
        'GeoPackage, Shapefile, GeoJSON, CSV with coordinates, KML and GPX become entries; GeoTIFF and PNG ',
        'become overlays; JPEG photos become points. Select all files of a Shapefile together.',
      ),
      parts.fileProblem,
      h('h3', { class: 'small' }, 'Download the entries listed below'),
      h(
        'div',
        { class: 'row' },
        Object.entries(formats).map(([format, text]) =>
          h('a', { class: 'button', data: { format }, download: '' }, text),
        ),
      ),
      parts.remove,
    ),
  );
}

/** Builds the page; the parts that change by name. */
export function buildPage() {
  const parts = {
    map: h('div', { class: 'map whole', role: 'application', 'aria-label': 'Map of the entries' }),
    here: tool('here', 'Position'),
    box: tool('box', 'Box'),
    hint: h('p', { class: 'small', role: 'status' }),
    finish: button('Done', { class: 'main', hidden: true }),
    undo: button('Undo', { hidden: true }),
    pictures: h('details', { class: 'float pictures' }),
    status: h('p', { class: 'small soft', role: 'status' }),
    waiting: h('section', { class: 'note', hidden: true, 'aria-label': 'Waiting' }),
    news: h('div', { role: 'status' }),
    name: h('input', { name: 'me', autocomplete: 'name', maxlength: '25' }),
    shared: h('input', { type: 'checkbox' }),
    upload: h('input', { type: 'file', multiple: true, accept: fileTypes }),
    fileProblem: h('p', { class: 'error', role: 'alert' }),
    remove: button('', { class: 'danger needs-submit', hidden: true }),
    count: h('h2', { 'aria-live': 'polite' }, 'Loading…'),
    list: h('div', { class: 'list', role: 'listbox', tabindex: '0', 'aria-label': 'Entries' }),
    view: h('section', { class: 'detail', hidden: true }),
  };
  parts.tools = ['point', 'line', 'area'].map((name) => tool(name, name[0].toUpperCase() + name.slice(1)));
  parts.filter = h(
    'form',
    { class: 'filter', 'aria-label': 'Filters and files' },
    h(
      'fieldset',
      { class: 'chips', 'aria-label': 'Filter by author' },
      whose('', 'All'),
      whose('mine', 'Mine'),
      whose('shared', 'Shared'),
    ),
    h('input', { type: 'search', name: 'q', placeholder: 'Search names and notes', 'aria-label': 'Search' }),
    h('div', { class: 'extras' }, filterFields(), fileFields(parts)),
  );
  parts.overview = h(
    'section',
    { class: 'overview' },
    h('h1', {}, 'Data share'),
    parts.status,
    parts.waiting,
    parts.news,
    parts.filter,
    parts.count,
    parts.list,
  );
  const tools = h(
    'div',
    { class: 'float tools needs-submit', role: 'group', 'aria-label': 'Add to the map' },
    parts.tools,
    parts.box,
    parts.here,
    parts.finish,
    parts.undo,
    parts.hint,
  );
  parts.page = h(
    'div',
    { class: 'share' },
    h('section', { class: 'place', 'aria-label': 'Map' }, parts.map, tools, parts.pictures),
    h('div', { class: 'side' }, parts.overview, parts.view),
  );
  return parts;
}
