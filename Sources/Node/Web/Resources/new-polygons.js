/* global L */
// Polygons of a new job: from a file, from a path on a node, drawn on the map, or entries of the map.
import { h, fill, say } from './dom.js';
import { ask } from './api.js';
import { joinShapefiles } from './shapefile.js';
import { OutlineDrawing } from './new-outline.js';
import { pages } from './parts.js';
import { inFields } from './option-words.js';

/** More polygons than this are neither listed nor labelled. */
const maxListed = 50;
const nameOptions = { permanent: true, className: 'polygon-name' };
/** A polygon needs this width and height in pixels to hold its name. */
const minLabelled = 120;

/** Degrees with seven decimals are exact to a centimetre. */
const place = ({ lng, lat }) => [Number(lng.toFixed(7)), Number(lat.toFixed(7))];

/** Only shapes with an inside; of an entry with several shapes those that have one. */
function areasOf(geometry) {
  if (geometry?.type === 'GeometryCollection') return geometry.geometries.flatMap(areasOf);
  return geometry?.type.endsWith('Polygon') ? [geometry] : [];
}

/**
 * What the picker says and takes.
 * @typedef {object} Words
 * @property {'fields' | 'clip'} key what the request calls them
 * @property {string} one what a polygon is called: `Zone`
 * @property {number} most MiB that a request may carry
 * @property {(source: string) => string} effect what happens with them
 */

/** What a request has as `fields` or `clip`: GeoJSON, or the path of a file. */
export class PolygonPicker {
  /** The value that was drawn last. */
  #shown = '';
  #layer = null;
  #isUsed = true;
  /** The extent of the polygons, where it is known. @type {L.LatLngBounds | null} */
  bounds = null;
  #canvas = L.canvas({ pane: 'polygons' });

  /**
   * @param {L.Map} map
   * @param {Record<string, HTMLElement>} parts file, path, draw, drop, drawn, uploaded, entry, problem,
   *   note and hint
   * @param {Words} words
   * @param {() => void} changed
   */
  constructor(map, parts, words, changed) {
    Object.assign(this, { map, parts, words, changed });
    if (!map.getPane('polygons')) map.createPane('polygons');
    const { file, path, draw, drop, entry, hint } = parts;
    this.drawing = new OutlineDrawing(map, draw, hint, (corners) => this.#draw(corners));
    file.addEventListener('change', () => this.#read([...file.files]));
    path.addEventListener('change', () => this.#show());
    drop.addEventListener('click', () => this.#drop());
    entry?.addEventListener('change', () => this.#take(entry.value));
    this.offer();
    map.on('zoomend', () => this.#placeNames());
    this.#show(false);
  }

  /** The GeoJSON of the uploaded file. */
  get #text() {
    return this.parts.uploaded.upload?.geojson ?? '';
  }

  /** Says that a reload has lost the uploaded file, or is empty. */
  get loss() {
    const { name } = this.parts.uploaded;
    return name && !this.value ? `${name} was too large to survive the reload. Upload it again.` : '';
  }

  /** GeoJSON, or a path; empty without polygons. */
  get value() {
    const path = this.parts.path.value.trim();
    if (path) return path;
    if (this.#text) return this.#text;
    const features = this.#drawn;
    return features.length ? JSON.stringify({ type: 'FeatureCollection', features }) : '';
  }

  /** Features that were drawn or taken from the map. The form keeps them like what is typed. */
  get #drawn() {
    return JSON.parse(this.parts.drawn.value || '[]');
  }

  /** Adds a polygon to those that were drawn; it replaces a file. */
  #add(name, geometry) {
    const features = [...this.#drawn, { type: 'Feature', properties: { name }, geometry }];
    this.parts.drawn.value = JSON.stringify(features);
    this.parts.path.value = '';
    this.parts.uploaded.clear();
    this.#show();
  }

  /** The columns of the file; the first has the names of the fields. */
  get columns() {
    return this.#text && this.value === this.#text ? this.parts.uploaded.upload.columns : [];
  }

  /** Has the node read a file, or the parts of a Shapefile. @param {File[]} chosen */
  async #read(chosen) {
    if (!chosen.length) return;
    const { problem, drawn, path, uploaded } = this.parts;
    const { key, most } = this.words;
    say(problem, '');
    try {
      const { files, problems } = await joinShapefiles(chosen);
      if (files.length !== 1) throw new Error(problems[0] ?? 'Choose one file, or the parts of one Shapefile.');
      const [file] = files;
      const tooLarge = new Error(`${file.name} is larger than ${most} MiB. Copy it to a node, and enter its path.`);
      if (file.size > most << 20) throw tooLarge;
      const headers = { 'Content-Type': 'application/octet-stream' };
      const signal = AbortSignal.timeout(300000);
      const answer = await ask(`/processes/mosaic/${key}`, { method: 'POST', body: file, headers, signal });
      if (answer.geojson.length > most << 20) throw tooLarge;
      uploaded.set(file.name, answer);
      drawn.value = path.value = '';
    } catch (error) {
      // The same file can then be chosen again.
      this.parts.file.value = '';
      const reason = error.message;
      say(problem, reason.replace('cannot read the file', () => `Cannot read ${chosen[0].name}`));
      return;
    }
    this.#show();
  }

  #draw(corners) {
    const ring = [...corners, corners[0]].map(place);
    const names = this.#drawn.map(({ properties }) => properties?.name);
    let number = names.length + 1;
    while (names.includes(`${this.words.one} ${number}`)) number += 1;
    this.#add(`${this.words.one} ${number}`, { type: 'Polygon', coordinates: [ring] });
  }

  /** Lists the areas that people added to the map, unless they are listed. */
  async offer() {
    const { entry } = this.parts;
    if (!entry || !pages.share || this.entries?.size) return;
    let features = [];
    try {
      ({ features } = await ask('/entries?kind=area&limit=1000'));
    } catch (error) {
      console.warn(`there is no choice of entries: ${error.message}`);
    }
    this.entries = new Map(features.map((feature) => [feature.id, feature]));
    entry.closest('label').hidden = !features.length;
    const names = features.map(({ id, properties }) =>
      h('option', { value: id }, properties.name || 'Untitled'),
    );
    fill(entry, h('option', { value: '' }, 'Choose…'), names);
  }

  #take(id) {
    const feature = this.entries.get(id);
    for (const geometry of areasOf(feature?.geometry)) this.#add(feature.properties.name, geometry);
    this.parts.entry.value = '';
  }

  #drop() {
    const { file, path, drawn, uploaded, problem } = this.parts;
    file.value = path.value = drawn.value = '';
    uploaded.clear();
    say(problem, '');
    this.#show();
  }

  /** Draws the polygons, and says what they do. @param {boolean} [isNew] whether the reader chose them now */
  #show(isNew = true) {
    const { note, drop, path, uploaded } = this.parts;
    this.#layer?.remove();
    this.#layer = null;
    const value = (this.#shown = this.value);
    drop.hidden = !value && !this.loss;
    const isPath = value && value === path.value.trim();
    const source = isPath ? 'this file' : this.#text ? uploaded.name : `${this.#drawn.length} on the map`;
    const isUploaded = value && value === this.#text;
    const { degrees = value, warnings = [] } = isUploaded ? uploaded.upload : {};
    const notes = [this.words.effect(source), ...warnings];
    if (isUploaded && !uploaded.store())
      notes.push('The file is too large to survive a reload of this page.');
    say(note, value ? inFields(notes.join(' ')) : this.loss);
    this.bounds = value && !isPath ? this.#outline(degrees) : null;
    const features = isPath || !this.#isUsed ? [] : this.#drawn;
    fill(this.parts.list, features.length <= maxListed && features.map((one, at) => this.#row(one, at)));
    if (value && !this.#isUsed) say(note, 'These zones apply only to the type Zonal statistics.');
    if (isNew) this.changed();
  }

  /** Shows the polygons that undo has put into the fields. */
  restore() {
    if (this.value === this.#shown && this.value) return;
    this.parts.file.value = '';
    say(this.parts.problem, '');
    this.#show(false);
  }

  /** Polygons that the job does not use leave the map, but are kept. @param {boolean} isUsed */
  use(isUsed) {
    if (isUsed === this.#isUsed) return;
    this.#isUsed = isUsed;
    this.#show(false);
  }

  /** Returns the controls that rename and remove one polygon. */
  #row({ properties }, at) {
    const label = `${this.words.one.toLowerCase()} ${at + 1}`;
    const edit = (change) => {
      const features = this.#drawn;
      change(features);
      this.parts.drawn.value = features.length ? JSON.stringify(features) : '';
    };
    const name = h('input', { value: String(properties?.name ?? ''), 'aria-label': `Name of ${label}` });
    name.addEventListener('input', () => {
      edit((features) => Object.assign(features[at], { properties: { ...properties, name: name.value } }));
      this.#shown = this.value;
      this.#layer?.getLayers()[at]?.setTooltipContent(h('span', {}, name.value));
    });
    const onclick = () => {
      edit((features) => features.splice(at, 1));
      this.#show();
      this.parts.draw.focus();
    };
    const remove = { type: 'button', class: 'link', 'aria-label': `Remove ${label}`, onclick };
    return h('li', {}, name, h('button', remove, 'Remove'));
  }

  /** Puts each name at the centre of its polygon, or above one that it would hide. */
  #placeNames() {
    for (const shape of this.#layer?.getLayers() ?? []) {
      const name = shape.getTooltip();
      if (!name) continue;
      const bounds = L.featureGroup([shape]).getBounds();
      const corner = this.map.project(bounds.getNorthWest());
      const { x, y } = this.map.project(bounds.getSouthEast()).subtract(corner);
      const fits = Math.min(x, y) >= minLabelled;
      const { lat, lng } = bounds.getCenter();
      name.options.direction = fits ? 'center' : 'top';
      name.setLatLng([fits ? lat : bounds.getNorth(), lng]);
    }
  }

  /** Draws GeoJSON in degrees. @returns {L.LatLngBounds | null} null where it is in another system */
  #outline(text) {
    try {
      const layer = L.geoJSON(JSON.parse(text), {
        interactive: false,
        renderer: this.#canvas,
        style: { color: '#fff', weight: 1.5, fillOpacity: 0 },
        pointToLayer: (_, at) => L.circleMarker(at, { radius: 4, interactive: false, renderer: this.#canvas }),
      });
      const bounds = layer.getBounds();
      if (!bounds.isValid() || Math.abs(bounds.getNorth()) > 90 || Math.abs(bounds.getEast()) > 360)
        return null;
      const shapes = layer.getLayers();
      for (const shape of shapes.length <= maxListed ? shapes : []) {
        const name = shape.feature.properties?.name;
        if (name) shape.bindTooltip(h('span', {}, name), nameOptions);
      }
      if (this.#isUsed) this.#layer = layer.addTo(this.map);
      this.#placeNames();
      return bounds;
    } catch {
      // The node says what is wrong with it.
      return null;
    }
  }
}
