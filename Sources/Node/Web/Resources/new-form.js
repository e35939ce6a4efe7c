// The elements of the page *New job*; `page-new.js` gives them life.
import { h } from './dom.js';
import { colormapTitle } from './legend.js';
import { chip } from './new-bands.js';
import { CollectionPicker } from './new-collections.js';
import { completeFormulas } from './new-completion.js';
import { FalseColour, channelFields } from './new-false-colour.js';
import { ModelPicker } from './new-models.js';
import { questionFields } from './new-question.js';
import { LayerPicker } from './new-result-layers.js';
import { formulaRules, ruleField } from './new-rules.js';
import { scheduleFields } from './new-schedule.js';

const choices = (texts) => Object.entries(texts).map(([value, text]) => h('option', { value }, text));
const field = (label, name, properties = {}) => h('label', {}, label, h('input', { name, ...properties }));
const wide = (...children) => h('label', { class: 'wide' }, children);
const button = (text, properties) => h('button', { type: 'button', ...properties }, text);

/** One of two ways to say which scenes. */
const way = (value, text, isChosen) =>
  h('label', {}, h('input', { type: 'radio', name: 'way', value, checked: isChosen }), h('span', {}, text));

function areaFields(parts) {
  const side = (label, name) =>
    field(label, name, {
      inputmode: 'decimal',
      autocomplete: 'off',
      placeholder: '–',
      'aria-describedby': 'area-problem',
    });
  return h(
    'fieldset',
    {},
    h('legend', {}, 'Bounding box (degrees)'),
    h(
      'div',
      { class: 'sides' },
      side('North', 'north'),
      side('West', 'west'),
      side('South', 'south'),
      side('East', 'east'),
    ),
    parts.areaProblem,
  );
}

const rangeTypes = { fixed: 'Fixed dates', last: 'The last days', since: 'Since a date' };

function searchFields(parts) {
  return h(
    'section',
    { class: 'way search', 'aria-label': 'Search' },
    h(
      'div',
      { class: 'fields' },
      wide('Date range', h('select', { name: 'dates' }, choices(rangeTypes))),
      field('Number of days', 'days', { inputmode: 'numeric', value: '30' }),
      field('From', 'from', { type: 'date' }),
      field('To', 'to', { type: 'date' }),
      wide('Catalogue', parts.service),
      parts.collections.element,
      wide(h('span', { class: 'split' }, 'Max. cloud cover', parts.cloudText), parts.cloud),
    ),
    parts.obstacle,
    parts.find,
    parts.notes,
    parts.summary,
    parts.list,
  );
}

function pathFields(parts) {
  return h(
    'section',
    { class: 'way paths', 'aria-label': 'Scene paths' },
    h('label', {}, 'Scene paths or URLs, one per line, in order of priority', parts.paths),
    parts.estimateButton,
  );
}

const textsOf = (list) => Object.fromEntries(list.map(({ name, title }) => [name, title]));
const select = (texts) => h('select', {}, choices(texts));
const text = (placeholder, properties = {}) =>
  h('input', { placeholder, autocomplete: 'off', spellcheck: false, ...properties });
const formula = (placeholder) => h('textarea', { spellcheck: false, placeholder });
const figure = (placeholder) => text(placeholder, { inputmode: 'decimal' });
const tick = (isUsual = false) => h('input', { type: 'checkbox', checked: isUsual && '' });

/** The rule for overlapping scenes; two rules need the name of an index besides. */
function selectionFields({ selections, indices, reflectances }) {
  const rules = { ...textsOf(selections), 'max:': 'highest value of…', 'min:': 'lowest value of…' };
  const known = [...indices, ...reflectances.slice(1)];
  return [
    ruleField('select', 'Compositing method', '', Object.assign(select(rules), { value: 'median' })),
    h(
      'div',
      { class: 'rule guide', hidden: true },
      h('label', { for: 'rule-guide' }, 'Index to rank scenes by'),
      text('ndvi', { id: 'rule-guide', name: 'guide', value: 'ndvi', list: 'guides' }),
      h(
        'datalist',
        { id: 'guides' },
        known.map(({ name, title }) => h('option', { value: name }, title)),
      ),
    ),
  ];
}

function maskFields({ classes, masked }) {
  const shown = { '': 'clouds, shadows', none: 'no mask', own: 'selected classes' };
  return [
    ruleField('mask', 'Cloud mask', 'Masked pixels are filled from other scenes.', select(shown)),
    h(
      'fieldset',
      { class: 'chips classes', hidden: true },
      h('legend', {}, 'Classes to mask'),
      classes.map(({ name, title }) =>
        h(
          'label',
          {},
          h('input', {
            type: 'checkbox',
            name: 'class',
            value: name,
            checked: masked.includes(Number(name)),
          }),
          h('span', {}, title),
        ),
      ),
    ),
    ruleField(
      'mask_file',
      'Custom mask file',
      'Enter a path on a node, or the name of a file next to each scene, such as {scene}_mask.tif.',
      text('none'),
    ),
    ruleField('mask_buffer', 'Mask buffer (m)', 'A buffer also masks the haze around clouds.', figure('0')),
  ];
}

function ruleFields(offers) {
  const periods = { '': 'date range', ...textsOf(offers.periods) };
  return h(
    'details',
    {},
    h('summary', {}, 'Title, compositing and grid'),
    ruleField('title', 'Title', 'The title appears in lists and on the map.', text('Optional', { maxlength: '200' })),
    ruleField(
      'each',
      'One result per',
      'Choose a period to get a time series.',
      select(periods),
    ),
    maskFields(offers),
    ruleField('resolution', 'Pixel size', 'The size is in CRS units, usually metres.', figure('from the scenes')),
    ruleField('crs', 'CRS', 'Scenes are reprojected to this CRS, such as EPSG:25833.', text('from the scenes')),
  );
}

/** What statistics over time see. */
function timeFields({ periods }) {
  const steps = { '': 'none', ...textsOf(periods.filter(({ name }) => name !== 'month-of-year')) };
  return h(
    'details',
    {},
    h('summary', {}, 'Time series options'),
    ruleField('months', 'Months', 'Use only these months of each year, such as 6-8.', text('all')),
    ruleField(
      'where',
      'Observation filter',
      'Keep only observations that meet a condition, such as ndvi < 0.25.',
      formula('none'),
    ),
    ruleField('step', 'Temporal resampling', 'Statistics over time then use one value per period.', select(steps)),
    ruleField('fill', 'Gap filling', 'Enter a method and days: linear:60 interpolates, and gauss:16 smooths.', text('none')),
  );
}

const sampling = {
  '': 'bilinear',
  nearest: 'nearest neighbour',
  cubic: 'cubic',
  mode: 'mode, for classes',
  sum: 'sum, for counts',
};

/** What few mosaics need. */
function rareFields({ colormaps }) {
  const maps = {
    '': 'automatic',
    ...Object.fromEntries(colormaps.map(({ name }) => [name, colormapTitle(name)])),
  };
  return h(
    'details',
    {},
    h('summary', {}, 'Output files and input bands'),
    ruleField('colormap', 'Colour map', 'The PNG and the map use these colours.', select(maps)),
    ruleField('range', 'Value range', 'These values get the first and the last colour.', text('−1 to 1')),
    ruleField('type', 'Data type', 'Integers make smaller files: int16, or int16:0.01 with a scale.', text('float32')),
    ruleField('png', 'PNG image', 'Write a PNG in addition to the GeoTIFF.', tick(true)),
    ruleField('overlay', 'Web map overlay', 'Also write an image in Web Mercator.', tick()),
    ruleField('provenance', 'Provenance raster', 'Also write the source scene and date of each pixel.', tick()),
    ruleField('product', 'Product', 'Name the product if it is not detected, such as planetscope-4.', text('automatic')),
    ruleField('scale', 'Scale factor', 'This factor applies to bands that declare none.', figure('from the scenes')),
    ruleField('bands', 'Band numbers', 'Assign names to the bands of multiband files.', text('red=1, nir=4')),
    ruleField('offset', 'Offset', 'The offset is added to the digital numbers of all scenes.', figure('from the scenes')),
    ruleField(
      'clamp',
      'Negative reflectance',
      'Negative values occur in deep shadow.',
      select({ '': 'set to zero', keep: 'keep' }),
    ),
    ruleField('resampling', 'Spatial resampling', 'This method applies to scenes on a different pixel grid.', select(sampling)),
    ruleField(
      'averaging',
      'JPEG 2000 downsampling',
      'For pixels of 20 m or more, wavelet levels are faster but give slightly different values.',
      select({ '': 'pixel mean', wavelet: 'wavelet levels' }),
    ),
    ruleField(
      'on_error',
      'If a task fails',
      'A damaged file, for example, makes a task fail.',
      select({ '': 'finish without it', fail: 'stop the job' }),
    ),
    ruleField('sheets', 'Sheet size (pixels)', 'Split a very large mosaic into square files of this width.', figure('one file')),
  );
}

/** Where polygons come from: a file, a path, the map. */
function polygonFields({ file, path, draw, drop, drawn, list, entry, problem, note }) {
  return h(
    'div',
    { class: 'stack tight' },
    h('div', { class: 'row' }, draw, drop),
    list,
    entry && h('label', { hidden: true }, 'Area from the data share', entry),
    h('label', {}, 'GeoJSON, GeoPackage, Shapefile, KML, GPX, CSV or Excel', file),
    h('label', {}, 'Or the path of a file on a node', path),
    drawn,
    problem,
    note,
  );
}

const shapeFiles = '.geojson,.json,.gpkg,.zip,.shp,.shx,.dbf,.prj,.cpg,.kml,.kmz,.gpx,.csv,.txt,.xlsx';

const tableFields = ({ fields, columns }) =>
  h(
    'details',
    { class: 'zones' },
    h('summary', {}, 'Zones for zonal statistics'),
    polygonFields(fields),
    h(
      'div',
      { class: 'stack tight table-rules', hidden: true },
      ruleField('field_id', 'Zone name column', 'This column of the file names the zones.', text('first unique column')),
      ruleField('keep', 'Columns to keep', 'These columns are copied from the file to the table.', text('crop, owner')),
      columns,
      ruleField('columns', 'More statistics', 'Choose from area, total, sum, pixels and mode.', text('none')),
      ruleField('by', 'Group by class', 'Name an output to get the area of each class.', text('none')),
      ruleField('radius', 'Point radius (m)', 'Each point is measured as a circle of this radius.', figure('one pixel')),
      ruleField('pixels', 'One row per pixel', 'Write training samples instead of statistics.', tick()),
    ),
  );

const clipFields = ({ clip }) => h('details', {}, h('summary', {}, 'Clip to polygons'), polygonFields(clip));

/** @param {string} name in the request; the inputs' names begin with it */
const polygonParts = (name, action, removal, example, hint) => ({
  file: h('input', { type: 'file', multiple: true, accept: shapeFiles }),
  path: h('input', { name, autocomplete: 'off', placeholder: example }),
  draw: button(action, { 'aria-pressed': 'false' }),
  drop: button(removal, { class: 'quiet', hidden: true }),
  list: h('ul', { class: 'drawn' }),
  drawn: h('input', { type: 'hidden', name: `${name}_drawn` }),
  problem: h('p', { class: 'error', role: 'alert' }),
  note: h('p', { class: 'small soft', role: 'status' }),
  hint,
});

/** Indices, true colour and bands as words to press; the first one is chosen. */
const indexFields = ({ reflectances: [colour, ...bands], indices, indexBands = {} }, falseColour) =>
  h(
    'fieldset',
    { class: 'chips' },
    h('legend', {}, 'Index'),
    indices.map(({ name, title }, at) => chip(name, title, name.toUpperCase(), indexBands[name] ?? [], !at)),
    chip(colour.name, 'An RGB image of the red, green and blue bands', colour.title, ['red', 'green', 'blue']),
    falseColour.chip,
    falseColour.element,
    h(
      'div',
      { class: 'more' },
      h(
        'details',
        { class: 'bands' },
        h('summary', {}, 'Bands'),
        h(
          'div',
          { class: 'chips' },
          bands.map(({ name, title }) => chip(name, title, name)),
        ),
      ),
      h(
        'details',
        { class: 'formulas' },
        h('summary', {}, 'Expressions'),
        ruleField(
          'expressions',
          'Expressions, one per line',
          'Write name = formula. You can use bands, indices, arithmetic (+ − * / ^), conditions, and statistics over time such as mean, median and sen. Ctrl+Space lists the names.',
          formula('osavi = 1.16 * (nir - red) / (nir + red + 0.16)'),
        ),
        ruleField(
          'lets',
          'Intermediate variables, one per line',
          'Expressions and models can use these variables. The job writes no raster for them.',
          formula('summer = median(ndvi[2024-06/2024-08])'),
        ),
      ),
    ),
  );

/**
 * Adds the choices that a draft needs besides the built-in indices, such as the outputs of another job.
 * @param {HTMLFormElement} form
 * @param {string[]} names
 */
export function offerIndices(form, names) {
  const offered = [...form.elements.index].map(({ value }) => value);
  const missing = names.filter((name) => !offered.includes(name));
  form.querySelector('.channels').before(...missing.map((name) => chip(name, 'A band of the input', name)));
}

/** What the stored draft keeps besides the visible fields, with the initial values. */
const hiddenFields = {
  /** The date range that the form has proposed last. */
  proposed: '/',
  /** The ids of the deselected scenes. */
  without: '[]',
  /** The URL that the form has written last. */
  address: '#/new',
  /** This is not empty while a draft from a link awaits the user's confirmation. */
  linked: '',
};

/**
 * Builds the page.
 * @param {Record<string, { name: string, title: string }[]>} offers what nodes can do, as `/indices` tells it
 * @returns {Record<string, HTMLElement>} the parts that change, by name
 */
export function buildPage(offers) {
  const parts = {
    map: h('div', { class: 'map whole', role: 'application', 'aria-label': 'Map for selecting the area' }),
    draw: button('Draw a box', { 'aria-pressed': 'false' }),
    view: button('Use this view'),
    clear: button('Clear', { class: 'quiet' }),
    hint: h('p', { class: 'small soft', role: 'status' }),
    preview: h('figure', { class: 'float look', hidden: true, 'aria-hidden': 'true' }),
    asked: h('div', { class: 'asked', hidden: true }),
    areaProblem: h('p', { class: 'error', id: 'area-problem', role: 'alert' }),
    service: h('select', { name: 'service' }),
    cloud: h('input', {
      type: 'range',
      name: 'cloud',
      min: '0',
      max: '100',
      step: '5',
      value: '30',
      'aria-label': 'Maximum cloud cover in percent',
    }),
    cloudText: h('output', { class: 'num' }),
    obstacle: h('p', { class: 'small soft' }),
    find: button('Find scenes'),
    findProblem: h('p', { class: 'error', role: 'alert' }),
    notes: h('ul', { class: 'small soft notes' }),
    summary: h('div', { class: 'stack tight' }),
    list: h('ul', { class: 'found', 'aria-label': 'Scenes. Use the arrow keys to move, and Space to select.' }),
    paths: h('textarea', { name: 'scenes', spellcheck: false, placeholder: '/data/S2A_MSIL2A_….SAFE' }),
    columns: h('p', { class: 'small soft' }),
    estimateButton: button('Estimate'),
    estimate: h('div', { class: 'estimate small', role: 'status' }),
    reset: button('Reset the form', { class: 'link' }),
    trust: button('Show the preview'),
    aside: h('div', { class: 'aside' }),
    elsewhere: h('div', {}),
    startProblem: h('p', { class: 'error', role: 'alert' }),
    start: h('button', { class: 'main', type: 'submit' }, 'Start'),
  };
  const { hint } = parts;
  parts.fields = polygonParts('fields', 'Draw a zone', 'Remove the zones', '/data/parcels.gpkg', hint);
  parts.clip = polygonParts('clip', 'Draw a polygon', 'Remove the polygons', '/data/district.gpkg', hint);
  parts.clip.entry = h('select', {});
  parts.models = new ModelPicker();
  parts.collections = new CollectionPicker(parts.service);
  parts.falseColour = new FalseColour();
  parts.resultLayers = new LayerPicker();
  const notice = 'This draft comes from a link. The node reads its scenes once you have confirmed it.';
  parts.linkNotice = h('div', { class: 'notice small', hidden: true }, notice, parts.trust);
  parts.form = buildForm(parts, offers);
  completeFormulas(parts.form, offers, [...formulaRules, ...channelFields]);
  followFields(parts);
  parts.page = layOut(parts);
  return parts;
}

/** Redraws the controls that show the values of other fields. */
function followFields({ form, models, falseColour, resultLayers }) {
  for (const type of ['change', 'bands']) form.addEventListener(type, () => falseColour.show());
  const show = () => [models, falseColour, resultLayers].forEach((part) => part.show());
  form.addEventListener('restored', show);
  // The caller fills in the draft first.
  queueMicrotask(show);
}

function buildForm(parts, offers) {
  return h(
    'form',
    { novalidate: true },
    h(
      'div',
      { class: 'body' },
      h('div', { class: 'split' }, h('h1', {}, 'New job'), parts.reset),
      parts.linkNotice,
      Object.entries(hiddenFields).map(([name, value]) => h('input', { type: 'hidden', name, value })),
      questionFields(),
      indexFields(offers, parts.falseColour),
      h('div', { class: 'compositing' }, selectionFields(offers)),
      parts.asked,
      areaFields(parts),
      scheduleFields(),
      h(
        'fieldset',
        { class: 'chips' },
        h('legend', {}, 'Scenes'),
        way('search', 'Search by date', true),
        way('paths', 'Enter paths', false),
      ),
      searchFields(parts),
      pathFields(parts),
      clipFields(parts),
      tableFields(parts),
      parts.resultLayers.element,
      parts.models.element,
      functionFields(),
      ruleFields(offers),
      timeFields(offers),
      rareFields(offers),
      h(
        'details',
        {},
        h('summary', {}, 'Other options (JSON)'),
        h('label', {}, 'Request fields as JSON, which override the form', h('textarea', { name: 'further', spellcheck: false, placeholder: '{"inset": 10}' })),
      ),
      parts.elsewhere,
    ),
    h('div', { class: 'end' }, parts.estimate, parts.findProblem, parts.startProblem, parts.start),
  );
}

function layOut(parts) {
  const tools = h(
    'div',
    { class: 'float tools', role: 'group', 'aria-label': 'Choose the area' },
    parts.draw,
    parts.view,
    parts.clear,
    parts.hint,
  );
  return h(
    'div',
    { class: 'new' },
    h('section', { class: 'place', 'aria-label': 'Area on the map' }, parts.map, tools, parts.preview),
    parts.aside,
    parts.form,
  );
}

function functionFields() {
  const placeholder = 'def peak(ds):\n    return ds.ndvi.max("time")';
  const code = h('textarea', { name: 'python', rows: 8, wrap: 'off', spellcheck: false, placeholder });
  const help = 'The last function receives the outputs as an xarray Dataset, and its result replaces them.';
  return h(
    'details',
    { class: 'formulas' },
    h('summary', {}, 'Python function'),
    h('div', { class: 'rule' }, h('label', {}, 'Python code', code), h('p', { class: 'small soft' }, help)),
    ruleField('margin', 'Margin in pixels', 'A spatial filter needs pixels around each chunk.', figure('0')),
  );
}
