// @ts-check
// Chooses a collection of the catalogue, and shows its bands and dates.
//
// The node asks a catalogue only when the user opens the list or has chosen a collection. The field takes
// any text, so it also works for catalogues that list only some of their collections, or none.
// The form receives the event `bands` when the known bands have changed.
import { onReach } from './api.js';
import { fill, h } from './dom.js';
import { inquire } from './inquiry.js';
import { sentence } from './job-words.js';
import { lackingChoices, showBands } from './new-bands.js';
import { proposedRange } from './new-dates.js';
import { Suggestions } from './new-suggestions.js';
import { session, token } from './session.js';

/**
 * @typedef {object} Collection
 * @property {string} id
 * @property {string} [title]
 * @property {string} [from] the first day
 * @property {string} [to] the last day, unless the collection still grows
 * @property {string[]} [bands]
 * @property {boolean} [has_cloud_cover]
 *
 * @typedef {object} Lookup a request to the node, which is running until it has collections or an error
 * @property {AbortController} running
 * @property {Collection[]} [collections]
 * @property {string} [error]
 * @property {string} [wait]
 */

/**
 * Returns the names in the text of the field, in order of preference.
 * @param {string} text
 */
export const collectionsIn = (text) =>
  text
    .split(',')
    .map((name) => name.trim())
    .filter(Boolean);

/** @param {Collection} collection */
export function datesText({ from, to }) {
  if (from && to) return from === to ? from : `${from} to ${to}`;
  return from ? `since ${from}` : to ? `until ${to}` : '';
}

/** @param {Collection} collection */
const summaryOf = (collection) => [collection.title, datesText(collection)].filter(Boolean).join(', ');

export class CollectionPicker {
  /**
   * The lookups for the chosen catalogue, by collection. The empty name stands for the list.
   * @type {Map<string, Lookup>}
   */
  #lookups = new Map();
  /** The chosen catalogue. It is empty for entered paths, and for a link that awaits confirmation. */
  #service = '';
  /** @type {string[]} */
  #names = [];
  /** Whether the user has chosen a collection whose bands are not known yet. */
  #isNewChoice = false;
  /** Says what the form has changed to fit the user's choice. */
  #note = '';
  #drawn = '';
  /**
   * The collections that each catalogue searches by default.
   * @type {Map<string, string[]>}
   */
  defaults = new Map();
  /** @type {HTMLInputElement} */
  #field = h('input', {
    id: 'collection',
    name: 'collection',
    autocomplete: 'off',
    spellcheck: 'false',
    'aria-describedby': 'collection-about',
  });
  #about = h('div', { id: 'collection-about', class: 'small soft', role: 'status' });
  element = h(
    'div',
    { class: 'wide collection' },
    h('label', { for: 'collection' }, 'Collection'),
    this.#field,
    this.#about,
  );
  #suggestions = new Suggestions(this.#field, 'Suggestions', (isAsked) => this.#suggest(isAsked));
  /** Whether the list is to open once it has arrived. It is undefined while nobody waits for it. */
  #awaited = /** @type {{ isAsked: boolean } | undefined} */ (undefined);

  /** @param {HTMLSelectElement} service */
  constructor(service) {
    this.#field.addEventListener('click', () => this.#suggestions.open());
    this.#field.addEventListener('focus', () => {
      // The nodes may have found further scenes since the page was opened.
      if (this.#service === 'nodes' && !this.#names.length) this.#drop(() => true);
    });
    this.#field.addEventListener('blur', () => (this.#awaited = undefined));
    this.#field.addEventListener('change', () => {
      // The browser repeats the event of a chosen suggestion when the field loses the focus.
      if (collectionsIn(this.#field.value).join() === this.#names.join()) return;
      [this.#isNewChoice, this.#note] = [true, ''];
    });
    // Each catalogue has its own names.
    service.addEventListener('change', () => (this.#field.value = this.#note = ''));
  }

  get #form() {
    return /** @type {HTMLFormElement} */ (this.#field.form);
  }

  /** @returns {Record<string, HTMLInputElement>} */
  get #fields() {
    return /** @type {any} */ (this.#form.elements);
  }

  /**
   * Returns a lookup, and starts it if necessary.
   * @param {string} name of a collection, or an empty text for the list
   */
  #lookUp(name) {
    // The list of the nodes has all bands.
    const key = this.#service === 'nodes' ? '' : name;
    const known = this.#lookups.get(key);
    if (known) return known;
    /** @type {Lookup} */
    const lookup = { running: new AbortController() };
    this.#lookups.set(key, lookup);
    const learn = (/** @type {Partial<Lookup>} */ news) => {
      if (this.#lookups.get(key) !== lookup || !this.element.isConnected) return;
      Object.assign(lookup, news);
      this.#show();
      if (!key && lookup.collections && this.#awaited) this.#suggestions.open(this.#awaited.isAsked);
    };
    const query = { service: this.#service, collection: key || undefined };
    inquire('/search/collections', query, (wait) => learn({ wait }), lookup.running.signal).then(
      ({ collections }) => learn({ collections }),
      ({ message, status }) => {
        learn({ error: message });
        if (status === 0) this.#retryOnReturn();
      },
    );
    return lookup;
  }

  /** Repeats the failed lookups once the node answers again. */
  #retryOnReturn() {
    const end = onReach((/** @type {boolean} */ isUp) => {
      if (!isUp) return;
      queueMicrotask(() => {
        end();
        this.#drop((_, { error }) => Boolean(error));
        if (this.element.isConnected) this.follow();
      });
    });
  }

  /** @param {(key: string, lookup: Lookup) => boolean} isDropped */
  #drop(isDropped) {
    for (const [key, lookup] of [...this.#lookups].filter((entry) => isDropped(...entry))) {
      lookup.running.abort();
      this.#lookups.delete(key);
    }
  }

  /** @param {boolean} isAsked */
  #suggest(isAsked) {
    if (!this.#service) return [];
    const { collections } = this.#lookUp('');
    this.#awaited = collections ? undefined : { isAsked };
    if (!collections) this.#draw();
    const words = isAsked ? [] : this.#field.value.toLowerCase().split(/\s+/);
    const fits = (/** @type {string} */ text) => words.every((word) => text.toLowerCase().includes(word));
    const options = (collections ?? [])
      .filter(({ id, title = '' }) => fits(`${id} ${title}`))
      .sort((a, b) => a.id.localeCompare(b.id))
      .map((one) => ({ name: one.id, about: summaryOf(one), accept: () => this.#choose(one.id) }));
    const reset = { name: 'automatic', about: '', accept: () => this.#choose('') };
    return isAsked && collections && this.#field.value ? [reset, ...options] : options;
  }

  /** @param {string} name */
  #choose(name) {
    this.#field.value = name;
    this.#field.dispatchEvent(new Event('change', { bubbles: true }));
  }

  /** Follows the form. Call it after every change of the fields. */
  follow() {
    const { service, way, linked } = this.#fields;
    const isOn = way.value === 'search' && !linked.value;
    const chosen = isOn ? service.value : '';
    this.#names = chosen ? collectionsIn(this.#field.value) : [];
    const isOther = chosen !== this.#service;
    this.#drop((key, { collections }) => isOther || (!collections && !['', ...this.#names].includes(key)));
    this.#service = chosen;
    const defaults = this.defaults.get(service.value) ?? [];
    this.#field.placeholder = defaults.length ? `automatic: ${defaults.join(', ')}` : 'automatic';
    // Opening the page must not ask for a token.
    const maySubmit = session.role !== 'read' && (!session.name || token());
    if (this.#names.length || (chosen === 'nodes' && maySubmit)) {
      for (const name of ['', ...this.#names]) this.#lookUp(name);
    }
    this.#show();
  }

  /**
   * The chosen collections with what is known about them, or else all that are stored on the nodes.
   * @returns {Collection[]}
   */
  get #chosen() {
    const listed = this.#lookups.get('')?.collections ?? [];
    if (!this.#names.length) return this.#service === 'nodes' ? listed : [];
    return this.#names.map((id) => ({
      id,
      ...listed.find((one) => one.id === id),
      ...this.#lookups.get(id)?.collections?.[0],
    }));
  }

  /** Lets the chips and the cloud limit follow the collections, and describes them. */
  #show() {
    const chosen = this.#chosen;
    const isKnown = this.#names.length > 0 && chosen.every(({ bands }) => bands);
    const bands = [...new Set(chosen.flatMap((one) => one.bands ?? []))];
    const state = this.#names.length && !isKnown ? 'unknown' : JSON.stringify([isKnown, bands]);
    if (state !== this.#field.dataset.bands) {
      this.#field.dataset.bands = state;
      showBands(this.#form, bands, isKnown);
      this.#form.dispatchEvent(new Event('bands'));
    }
    if (isKnown && this.#isNewChoice) {
      this.#isNewChoice = false;
      this.#adapt(chosen);
    }
    this.#draw();
  }

  /** @param {Collection[]} chosen */
  #adapt(chosen) {
    const { cloud } = this.#fields;
    if (lackingChoices(this.#form).length) this.#form.querySelector('.bands')?.setAttribute('open', '');
    if (cloud.value === '100' || chosen.every((one) => one.has_cloud_cover)) return;
    cloud.value = '100';
    this.#note = 'These scenes declare no cloud cover, so the limit was set to 100 %.';
    // The form may be in the middle of an update.
    queueMicrotask(() => cloud.dispatchEvent(new Event('change', { bubbles: true })));
  }

  #draw() {
    const { from, to, cloud } = this.#fields;
    if (cloud.value !== '100') this.#note = '';
    const chosen = this.#names.length ? this.#chosen : [];
    const lookups = [...this.#lookups].filter(([key]) => !key || this.#names.includes(key));
    const running = lookups.find(([, one]) => !one.collections && !one.error)?.[1];
    const [failed, { error = '' } = {}] = lookups.find(([, one]) => one.error) ?? [];
    const isOutside = (/** @type {Collection} */ one) =>
      (one.to && from.value > one.to) || (one.from && to.value && to.value < one.from);
    const missed = chosen.length > 0 && chosen.every(isOutside);
    const lacking = chosen.length ? lackingChoices(this.#form) : [];
    const isShown = chosen.length || this.#awaited;
    const status = running && isShown ? sentence(running.wait ?? '') || 'Asking the catalogue…' : '';
    // Replacing the buttons would lose a click that has just ended the editing of a field.
    const state = JSON.stringify([chosen, status, error, missed, lacking, this.#note]);
    if (state === this.#drawn) return;
    this.#drawn = state;
    const line = (/** @type {string} */ kind, /** @type {unknown[]} */ ...parts) =>
      h('p', { class: kind }, parts);
    const link = (/** @type {string} */ text, /** @type {() => void} */ onclick) =>
      h('button', { type: 'button', class: 'link', onclick }, text);
    const subject = failed ? `The bands of ${failed} are unknown` : 'The collections cannot be listed';
    fill(
      this.#about,
      chosen.map((one) => [
        summaryOf(one) && line('', summaryOf(one)),
        one.bands && line('', `Bands: ${one.bands.join(', ')}`),
      ]),
      status && line('', status),
      this.#note && line('', this.#note),
      lacking.length > 0 &&
        line('warning', `These scenes have no bands for ${lacking.join(', ')}. Choose another index.`),
      missed &&
        line(
          'warning',
          'The collection has no scenes in this date range. ',
          link('Use its last dates', () => this.#useDates(chosen[0])),
        ),
      error &&
        line(
          'error',
          `${subject}: ${error}. `,
          link('Try again', () => this.#retry()),
        ),
    );
  }

  #retry() {
    this.#drop((_, { error }) => Boolean(error));
    this.#field.focus();
    if (!this.#names.length) this.#suggestions.open();
    this.follow();
  }

  /** @param {Collection} collection */
  #useDates({ to: last }) {
    const { dates, from, to } = this.#fields;
    dates.value = 'fixed';
    [from.value, to.value] = proposedRange(last ? [last] : [], undefined, Date.now());
    this.#field.focus();
    from.dispatchEvent(new Event('change', { bubbles: true }));
  }
}
