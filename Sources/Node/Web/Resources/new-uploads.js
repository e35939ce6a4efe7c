// @ts-check
// The uploaded files of polygons. They can be too large for a field, so the form holds only a reference.
import { h } from './dom.js';
import { randomID } from './inquiry.js';

/**
 * A file as the node has read it.
 * @typedef {object} Upload
 * @property {string} geojson
 * @property {string} [degrees] the same polygons in degrees, if they have another CRS
 * @property {string[]} columns
 * @property {string[]} warnings
 */

/** Larger uploads would leave the draft no space in the browser's storage. */
const maxStoredLength = 2_000_000;

/**
 * The uploads of this tab by their references, so that undo can return to each of them.
 * @type {Map<string, Upload>}
 */
const uploads = new Map();

export class UploadField {
  /** @param {'fields' | 'clip'} key */
  constructor(key) {
    /** @type {HTMLInputElement} */
    this.element = h('input', { type: 'hidden', name: `${key}_upload` });
    this.key = `arbutus.upload.${key}`;
    const [reference, upload] = JSON.parse(sessionStorage.getItem(this.key) ?? '[]');
    if (reference) uploads.set(reference, upload);
  }

  /** The name of the file, or an empty text. */
  get name() {
    return this.element.value.replace(/^\w+ /, '');
  }

  /** Is undefined without a file, and after a reload that has lost it. */
  get upload() {
    return uploads.get(this.element.value);
  }

  /**
   * @param {string} name
   * @param {Upload} upload
   */
  set(name, upload) {
    this.element.value = `${randomID()} ${name}`;
    uploads.set(this.element.value, upload);
  }

  clear() {
    this.element.value = '';
  }

  /** Stores the current upload for a reload, and returns whether that has worked. */
  store() {
    if (!this.upload) return false;
    const text = JSON.stringify([this.element.value, this.upload]);
    if (text.length > maxStoredLength) return false;
    try {
      sessionStorage.setItem(this.key, text);
      return true;
    } catch {
      return false;
    }
  }
}
