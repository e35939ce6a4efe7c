// Addresses under which other programs, such as QGIS, read a mosaic.
import { h } from './dom.js';
import { outputOf } from './legend.js';
import { session } from './session.js';

/** A button that copies an address; where the browser refuses, a window shows it. */
function copy(name, address) {
  const take = async (event) => {
    const button = event.currentTarget;
    try {
      await navigator.clipboard.writeText(address);
      button.textContent = 'Copied';
      setTimeout(() => {
        button.textContent = name;
      }, 1500);
    } catch {
      prompt(name, address);
    }
  };
  return h('button', { type: 'button', class: 'quiet small', title: address, onclick: take }, name);
}

/** Explains how GDAL and QGIS send a token to a private node. */
function tokenHelp() {
  return h(
    'details',
    { class: 'small token-help' },
    h('summary', {}, 'These URLs need your token'),
    h('p', {}, 'For the COG, start GDAL or QGIS with this variable. GDAL then sends the token to every server that it reads from.'),
    h('pre', {}, 'GDAL_HTTP_HEADERS="Authorization: Bearer TOKEN"'),
    h('p', {}, 'For XYZ and STAC in QGIS, choose the authentication API Header, and set Authorization to Bearer TOKEN.'),
  );
}

/**
 * Returns the name of a layer in a stable URL, and the label of that URL. The last date of a series stands for
 * the last date of every later version.
 * @param {import('./legend.js').Index} index
 * @param {import('./legend.js').Index[]} indices
 */
export function stableLayer(index, indices) {
  const { name, period } = index;
  if (!period) return [name, 'Stable URL'];
  // Periods such as `month-07` recur every year, so none of them is the latest.
  const last = indices.findLast((other) => outputOf(other) === outputOf(index));
  if (index === last && /^\d/.test(period)) return [`${outputOf(index)}_latest`, 'Stable URL, latest'];
  return [name, `Stable URL, ${period.replace('_', ' to ')}`];
}

/**
 * @param {string} job an id, or the name of a result
 * @param {string} index
 * @param {string} [label]
 * @returns {HTMLElement}
 */
export function copies(job, index, label = 'For QGIS') {
  const origin = new URL('.', location.href).href.slice(0, -1);
  return h(
    'div',
    { class: 'row copies', role: 'group', 'aria-label': 'URLs for other programs' },
    h('span', { class: 'small soft' }, label),
    copy('XYZ', `${origin}/jobs/${job}/tiles/{z}/{x}/{y}.png?index=${index}`),
    copy('COG', `/vsicurl/${origin}/artifacts/${job}/${index}.tif`),
    copy('STAC', `${origin}/stac/collections/mosaics/items/${job}`),
    session.isPrivate && tokenHelp(),
  );
}
