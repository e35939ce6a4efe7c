// @ts-check
// Requests the image of a preview, and puts it on the map.
import { inquire } from './inquiry.js';
import { boundsOf } from './new-area.js';

/** Leaflet, which has no types here. @type {any} */
const L = Reflect.get(window, 'L');

/**
 * @param {import('./preview-loader.js').Query} query
 * @param {AbortSignal} [signal]
 * @param {(wait: string) => void} [waits] receives what the node waits for
 * @returns {Promise<import('./preview-loader.js').Preview>}
 */
export const loadPreview = ({ inputs, zones, view }, signal, waits = () => {}) =>
  inquire('/processes/mosaic/preview', { inputs: { ...inputs, ...zones }, view }, waits, signal);

/** @param {import('./preview-loader.js').Preview} preview */
export const imageURL = ({ image }) => `data:image/png;base64,${image}`;

/**
 * Returns the bounds of a preview. The map repeats the world, and an image belongs on the copy in view.
 * @param {any} map of Leaflet
 * @param {import('./preview-loader.js').Preview} preview
 * @param {boolean} isInView false if the map has yet to move to the image
 */
export function boundsOn(map, { bbox: [west, south, east, north] }, isInView = true) {
  const middle = boundsOf({ west, south, east, north }).getCenter().lng;
  const shift = isInView ? 360 * Math.round((map.getCenter().lng - middle) / 360) : 0;
  return boundsOf({ west: west + shift, south, east: east + shift, north });
}

/**
 * Returns an overlay that replaces another one once it has loaded, so that the map does not flash.
 * @param {any} former
 * @param {import('./preview-loader.js').Preview} preview
 * @param {any} bounds of Leaflet
 * @param {object} options of Leaflet
 */
export const replacing = (former, preview, bounds, options) =>
  L.imageOverlay(imageURL(preview), bounds, { alt: '', ...options }).once('load error remove', () =>
    former?.remove(),
  );
