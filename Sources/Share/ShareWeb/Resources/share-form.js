/* global L */
// The form of an entry, new or changed. Its shape is moved on the map meanwhile.
import { h, fill, say } from './dom.js';
import { kindOf } from './share-entries.js';
import { boxOf, positions } from './share-geometry.js';
import { Handles } from './share-handles.js';
import { PlaceFields } from './share-place.js';
import { keepFile, photoStrip, photoTypes } from './share-photos.js';

const draftKey = 'arbutus.entry';
const titles = { point: 'point', line: 'line', area: 'area', overlay: 'overlay' };

/** The entry that was being written when the page was closed, as phones do while their camera is open. */
export function openDraft() {
  return JSON.parse(sessionStorage.getItem(draftKey) ?? 'null');
}

const forget = () => sessionStorage.removeItem(draftKey);

/** The address of the page *New job* with an area filled in; null for a point. */
export function mosaicAddress(feature) {
  const box = boxOf(feature.geometry);
  if (!box || box[0] === box[2] || box[1] === box[3]) return null;
  return `#/new/${box.map((side) => side.toFixed(5)).join(',')}`;
}

const field = (label, name, properties) => h('label', {}, label, h('input', { name, ...properties }));
const check = (text, name, checked) =>
  h('label', { class: 'check' }, h('input', { type: 'checkbox', name, checked }), text);

/** The form as long as it is shown. */
export class EntryForm {
  /**
   * @param {L.Map} map
   * @param {{ feature: object, versions: string[] }} draft what is edited, and the versions that it replaces
   * @param {{ creatorLimit: number, save: (feature: object) => Promise<void>, cancel: () => void }} options
   */
  constructor(map, draft, options) {
    Object.assign(this, { map, options, versions: draft.versions });
    this.feature = structuredClone(draft.feature);
    this.feature.properties.photos ??= [];
    this.problem = h('p', { class: 'error', role: 'alert' });
    this.photos = h('div', {});
    const { keepPlace } = this.feature.properties;
    this.keeping = check('Keep the location and date in the photo files', 'keepPlace', keepPlace);
    const { geometry } = this.feature;
    this.place = new PlaceFields(this.isMovable ? geometry : null, () => this.#type());
    this.element = this.#build();
    this.handles = new Handles(map, geometry, this.isMovable, (moved) => this.#move(moved));
    this.#showPhotos();
    this.element.addEventListener('input', () => this.#keep());
    this.element.addEventListener('submit', (event) => {
      event.preventDefault();
      this.#save();
    });
    this.#keep();
  }

  /** Whether the shape is the reader's to choose: a GeoTIFF knows its place. */
  get isMovable() {
    const { overlay } = this.feature.properties;
    return !overlay || Boolean(overlay.corners) || overlay.type === 'image/png';
  }

  /** A tap on the map moves a point. @param {L.LatLng} place */
  tap(place) {
    if (!this.handles.isPoint) return;
    const { lat, lng } = place.wrap();
    this.#move({ type: 'Point', coordinates: [Number(lng.toFixed(6)), Number(lat.toFixed(6))] });
    this.handles.show(this.feature.geometry);
  }

  /** Takes the form away; the draft of one that was left is kept. */
  close() {
    this.handles.remove();
  }

  #build() {
    const { name, note, date, creator, shared } = this.feature.properties;
    const isNew = !this.versions.length;
    const kind = titles[kindOf(this.feature)];
    const isArea = isNew && kind === 'area';
    const { isMovable } = this;
    const moving =
      kind === 'point' ? 'Tap the map to move the point.' : 'Drag the vertices on the map to move them.';
    const take = async (event) => {
      const { files } = event.target;
      for (const file of files) this.feature.properties.photos.push(await keepFile(file, 'photo'));
      event.target.value = '';
      this.#showPhotos();
      this.#keep();
    };
    const picker = (text, more) =>
      h(
        'label',
        { class: `button pick ${more.capture ? 'camera' : ''}` },
        text,
        h('input', { type: 'file', accept: photoTypes, onchange: take, ...more }),
      );
    return h(
      'form',
      { class: 'view', novalidate: true },
      h('h2', { tabindex: '-1' }, isNew ? `New ${kind}` : `Edit ${name || kind}`),
      isArea &&
        h(
          'p',
          {},
          h('a', { class: 'button', href: mosaicAddress(this.feature), onclick: forget }, 'New mosaic here'),
        ),
      field('Name', 'name', { value: name ?? '', maxlength: '200', autocomplete: 'off' }),
      h('label', {}, 'Note', h('textarea', { name: 'note', maxlength: '10000' }, note ?? '')),
      field('Date', 'date', { type: 'date', value: (date ?? '').slice(0, 10) }),
      this.place.element,
      isMovable && h('p', { class: 'small soft' }, moving),
      this.photos,
      h(
        'div',
        { class: 'row' },
        picker('Take a photo', { capture: 'environment' }),
        picker('Add photos', { multiple: true }),
      ),
      this.keeping,
      check('Share with the team', 'shared', shared),
      isNew &&
        field('Your name', 'creator', {
          value: creator ?? '',
          maxlength: String(this.options.creatorLimit),
          autocomplete: 'name',
        }),
      this.problem,
      h(
        'div',
        { class: 'row end' },
        h('button', { class: 'main', type: 'submit' }, 'Save'),
        h('button', { type: 'button', onclick: () => this.#leave() }, 'Cancel'),
      ),
    );
  }

  /** Takes typed degrees; whether they are right. */
  #type() {
    try {
      const geometry = this.place.read();
      say(this.problem, '');
      if (JSON.stringify(geometry ?? this.feature.geometry) === JSON.stringify(this.feature.geometry))
        return true;
      this.#move(geometry);
      this.handles.show(geometry);
      const bounds = L.latLngBounds(positions(geometry).map(([x, y]) => [y, x]));
      if (this.place.isPoint) this.map.panTo(bounds.getCenter());
      else this.map.fitBounds(bounds, { padding: [60, 60], animate: false });
      return true;
    } catch (error) {
      say(this.problem, error.message);
      return false;
    }
  }

  #move(geometry) {
    this.feature.geometry = geometry;
    delete this.feature.bbox;
    const { overlay } = this.feature.properties;
    const box = boxOf(geometry);
    // The picture moves along.
    if (overlay) overlay.corners = [box.slice(0, 2), box.slice(2)];
    this.place.write(geometry);
    this.#keep();
  }

  #showPhotos() {
    const { properties } = this.feature;
    // What the node has already is as it was uploaded.
    this.keeping.hidden = !properties.photos.some(({ upload }) => upload);
    fill(
      this.photos,
      properties.photos.length > 0 &&
        photoStrip(properties.photos, (photo) => {
          properties.photos = properties.photos.filter((one) => one !== photo);
          this.#showPhotos();
          this.#keep();
        }),
    );
  }

  /** Reads the fields, and keeps them for a page that is closed before it is saved. */
  #keep() {
    const { name, note, date, shared, keepPlace, creator } = this.element.elements;
    const { properties } = this.feature;
    const text = { name: name.value.trim(), note: note.value.trim() };
    Object.assign(properties, text, { shared: shared.checked, keepPlace: keepPlace.checked });
    // The time of day stays unless the day changes.
    if (date.value !== (properties.date ?? '').slice(0, 10)) properties.date = date.value;
    if (creator) properties.creator = creator.value.trim();
    sessionStorage.setItem(draftKey, JSON.stringify({ feature: this.feature, versions: this.versions }));
  }

  async #save() {
    this.#keep();
    if (!this.#type()) return;
    if (this.element.elements.creator && !this.feature.properties.creator) {
      say(this.problem, 'Enter your name; it is shown with your entry.');
      this.element.elements.creator.focus();
      return;
    }
    forget();
    await this.options.save(this.feature);
  }

  #leave() {
    forget();
    this.options.cancel();
  }
}
