// Beside the map: the list, or in its place one entry, its form, or its versions.
import { fill, say } from './dom.js';
import { entries, versionsOf } from './share-entries.js';
import { entryView } from './share-entry.js';
import { EntryForm } from './share-form.js';
import { outbox } from './share-outbox.js';
import { versionsView } from './share-versions.js';

/** What stands beside the map. */
export class Side {
  /** The entry that is shown or edited; empty for the list. */
  id = '';
  /** @type {EntryForm | null} */
  form = null;
  /** The item in view; nothing while its form or its versions are. */
  #shown = null;

  /** @param {object} page the page *Data share*, with its map, list and markers */
  constructor(page) {
    this.page = page;
  }

  /**
   * Shows an entry.
   * @param {string} id empty for the list
   * @param {boolean} [isSought] whether the map goes there
   */
  open(id, isSought = false) {
    const { list, markers } = this.page;
    const last = this.id;
    const item = entries.find(id);
    this.close();
    this.id = item ? id : '';
    markers.choose(this.id);
    if (item) {
      if (isSought) this.page.look([item]);
      this.#look(item);
      entries.renew(id).then(() => this.follow());
    } else {
      this.#turn(null);
      if (last) list.choose(last);
    }
  }

  /** Shows what changed of the entry in view. */
  follow() {
    if (!this.#shown) return;
    const item = entries.find(this.id);
    if (!item) this.open('');
    else if (item !== this.#shown || item.waits) this.#look(item);
  }

  /**
   * Opens the form of an entry.
   * @param {object} feature
   * @param {string[]} versions that it replaces; none for a new one
   */
  edit(feature, versions) {
    const { map, markers, parts } = this.page;
    this.close();
    this.id = feature.id;
    markers.choose(feature.id);
    const save = async (edited) => {
      if (!versions.length) this.page.remember(edited.properties);
      await outbox.save(edited, versions);
      this.open(edited.id);
    };
    const options = { creatorLimit: parts.name.maxLength, save, cancel: () => this.open(this.id) };
    this.form = new EntryForm(map, { feature, versions }, options);
    this.#turn(this.form.element);
  }

  /** Ends the form; what is in it waits in this tab. */
  close() {
    if (!this.form) return;
    this.form.close();
    // How exact the position was.
    say(this.page.parts.hint, '');
    this.form = null;
  }

  #look(item) {
    const { feature } = item;
    const versions = versionsOf(feature);
    const own = versions.slice(0, 1);
    const back = () => this.open(this.id);
    const choose = async (chosen) => {
      await outbox.save(chosen, versions);
      back();
    };
    const share = (shared) => outbox.save({ ...feature, properties: { ...feature.properties, shared } }, own);
    const view = entryView(item, {
      back: () => this.open(''),
      edit: () => this.edit(feature, own),
      remove: () => outbox.remove(feature, versions),
      share,
      compare: () => this.#turn(versionsView(feature, choose, back)),
      lay: () => this.page.layers.addOverlay(feature),
    });
    this.#turn(view, item);
  }

  /** Shows an element in place of the list, or the list again. */
  #turn(view, item = null) {
    const { overview, view: place, list } = this.page.parts;
    const isSame = item !== null && item.id === this.#shown?.id;
    const hasFocus = place.contains(document.activeElement);
    this.#shown = item;
    overview.hidden = Boolean(view);
    place.hidden = !view;
    fill(place, view);
    if (!isSame) place.scrollTop = 0;
    if (!view) {
      overview.scrollTop = 0;
      list.focus({ preventScroll: true });
    } else if (!isSame || hasFocus) place.querySelector('h2').focus({ preventScroll: true });
  }
}
