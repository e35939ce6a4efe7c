// A scene that a search found, as the page *New job* shows it.
import { unwrapped } from './new-cover.js';

/**
 * @typedef {object} Choice
 * @property {object} found the scene as a request has it
 * @property {string} id
 * @property {string} collection
 * @property {string} day
 * @property {string} tile
 * @property {number | undefined} cloud percent
 * @property {number[][][]} rings
 * @property {string} [picture] the address of its quick look
 * @property {HTMLInputElement} [tick]
 * @property {HTMLElement} [row]
 * @property {L.Polygon} [shape]
 */

/**
 * @param {object} feature the scene's footprint with its properties
 * @param {object} found the scene as a request has it
 * @returns {Choice}
 */
export function choiceOf(feature, found) {
  const { properties } = feature;
  return {
    found,
    id: feature.id,
    collection: feature.collection,
    day: (properties.datetime ?? '').slice(0, 10) || 'No date',
    tile: (properties['grid:code'] ?? '').replace('MGRS-', ''),
    cloud: properties['eo:cloud_cover'],
    rings: (feature.geometry?.coordinates ?? []).map((polygon) => unwrapped(polygon[0])),
  };
}

/**
 * Clouds for people.
 * @param {number | undefined} value
 */
export function percent(value) {
  if (value === undefined) return '–';
  return `${value > 0 && value < 1 ? '<1' : Math.round(value)} %`;
}

/**
 * The clouds of several scenes.
 * @param {Choice[]} choices
 * @returns {number | undefined} their mean; undefined where nothing is known
 */
export function cloudsOf(choices) {
  const known = choices.map((one) => one.cloud).filter((cloud) => cloud !== undefined);
  return known.length ? known.reduce((sum, cloud) => sum + cloud, 0) / known.length : undefined;
}

/**
 * `1 scene`, `2 scenes`.
 * @param {number} number
 * @param {string} word
 */
export const count = (number, word) => `${number} ${word}${number === 1 ? '' : 's'}`;
