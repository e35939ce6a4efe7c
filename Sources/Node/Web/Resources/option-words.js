// @ts-check
// Writes the options in a node's messages as the fields of the form *New job*.
//
// A message marks an option with backticks, as in `clip` or `offset=-1000` (OptionMarkup.swift).

/**
 * The label of each option's field. A test compares those of single fields with the form.
 * @type {Record<string, string>}
 */
export const labels = {
  averaging: 'JPEG 2000 downsampling',
  bands: 'Band numbers',
  bbox: 'Bounding box',
  by: 'Group by class',
  clamp: 'Negative reflectance',
  clip: 'Clip to polygons',
  colormap: 'Colour map',
  columns: 'More statistics',
  crs: 'CRS',
  datetime: 'Date range',
  each: 'One result per',
  expressions: 'Expressions',
  field_id: 'Zone name column',
  fields: 'Zones',
  fill: 'Gap filling',
  indices: 'Index',
  keep: 'Columns to keep',
  lets: 'Intermediate variables',
  margin: 'Margin in pixels',
  mask: 'Cloud mask',
  mask_buffer: 'Mask buffer',
  mask_file: 'Custom mask file',
  max_cloud: 'Max. cloud cover',
  months: 'Months',
  offset: 'Offset',
  on_error: 'If a task fails',
  overlay: 'Web map overlay',
  pixels: 'One row per pixel',
  png: 'PNG image',
  product: 'Product',
  provenance: 'Provenance raster',
  radius: 'Point radius',
  range: 'Value range',
  resampling: 'Spatial resampling',
  resolution: 'Pixel size',
  scale: 'Scale factor',
  select: 'Compositing method',
  sheets: 'Sheet size',
  stac: 'Catalogue',
  step: 'Temporal resampling',
  title: 'Title',
  type: 'Data type',
  where: 'Observation filter',
};

/**
 * What the form calls some values.
 * @type {Record<string, string>}
 */
const choices = { true: 'on', false: 'off', 'mask=none': 'no mask', 'indices=truecolor': 'True colour' };
/** The options without a field of their own that messages give a value, and whether that is a list. */
const isList = new Map(
  Object.entries({ field_crs: false, field_place: true, like: false, nodata: true, pad: false, valid: true }),
);

/** @param {string} text */
const parsed = (text) => (/^(-?(0|[1-9]\d*)(\.\d+)?|true|false)$/.test(text) ? JSON.parse(text) : text);

/**
 * @param {string} key
 * @param {string} value as the command line takes it
 */
function setting(key, value) {
  const text = value.replace(/^'(.*)'$/, '$1');
  // The form offers only the usual indices and one resampling method.
  const isCustom = key === 'resampling' ? text.includes('=') : key === 'indices' && text !== 'truecolor';
  if (labels[key] && !isCustom)
    return `“${labels[key]}: ${choices[`${key}=${text}`] ?? choices[text] ?? text}”`;
  if (!labels[key] && !isList.has(key)) return `${key}=${value}`;
  const isSplit = isList.get(key) || key === 'indices';
  const json = isSplit ? (text.includes('=') ? [text] : text.split(',').map(parsed)) : parsed(text);
  return `${JSON.stringify({ [key]: json })} under “Other options”`;
}

/** @param {string} message */
export const inFields = (message) =>
  message
    .replace(/`([a-z_]+)(?:=([^`]*))?`/g, (_, key, value) => {
      if (value !== undefined) return setting(key, value);
      return Object.hasOwn(labels, key) ? `“${labels[key]}”` : key;
    })
    .replaceAll('`', '');
