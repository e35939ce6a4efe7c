// The scenes that a search found: a list with ticks and quick looks, in step with footprints on the map.
import { h, fill } from './dom.js';
import { choiceOf, cloudsOf, count, percent } from './new-choice.js';
import { Footprints } from './new-footprints.js';
import { picture, releasePictures } from './new-pictures.js';
import { summarise } from './new-summary.js';

/** @typedef {import('./new-choice.js').Choice} Choice */

/** The list, and what it does on the map. */
export class SceneList {
  /** @type {Choice[]} */
  choices = [];
  /** @type {Choice[]} */
  marked = [];
  /** Names of scenes that the reader does not want, also when they are found again. */
  unwanted = new Set();

  /**
   * @param {L.Map} map
   * @param {{ list: HTMLElement, summary: HTMLElement, preview: HTMLElement }} parts
   * @param {() => void} changed called when other scenes are ticked
   */
  constructor(map, parts, changed) {
    Object.assign(this, { list: parts.list, summary: parts.summary, preview: parts.preview, changed });
    this.footprints = new Footprints(map);
    this.views = new IntersectionObserver((entries) => this.#look(entries));
    this.list.addEventListener('keydown', (event) => this.#walk(event));
    this.list.addEventListener('pointerleave', () => this.mark([]));
    this.list.addEventListener('focusout', () => this.mark([]));
    this.list.addEventListener('focusin', (event) => this.#stay(event.target));
  }

  /**
   * @param {import('./new-search.js').Answer} answer
   * @param {string} service whom to ask for pictures
   * @param {import('./new-area.js').Box} box
   */
  show(answer, service, box) {
    this.clear();
    Object.assign(this, { service, box });
    this.choices = answer.features.map((feature, place) => choiceOf(feature, answer.inputs.found[place]));
    for (const one of this.choices) {
      this.footprints.add(one, (isMarked) => this.mark(isMarked ? [one] : []));
      this.#fade(one);
    }
    const days = new Map();
    for (const one of this.choices) days.set(one.day, [...(days.get(one.day) ?? []), one]);
    fill(
      this.list,
      [...days].map(([day, choices]) => this.#day(day, choices)),
    );
    const first = this.list.querySelector('input');
    if (first) first.tabIndex = 0;
    this.#sum();
  }

  clear() {
    this.mark([]);
    this.views.disconnect();
    this.footprints.clear();
    this.choices = [];
    fill(this.list);
    fill(this.summary);
  }

  /** Asks for no more pictures. */
  close() {
    releasePictures();
    this.views.disconnect();
  }

  /** The scenes for the job, as a request has them. */
  get wanted() {
    return this.#ticked.map((one) => one.found);
  }

  get #ticked() {
    return this.choices.filter((one) => !this.unwanted.has(one.id));
  }

  #sum() {
    if (!this.choices.length) return;
    const want = (isWanted) => this.want(this.choices, isWanted);
    summarise(this.summary, this.choices, this.#ticked, this.box, want);
  }

  // MARK: Rows

  #day(day, choices) {
    if (choices.length === 1) return this.#row(choices[0], day);
    const head = h(
      'label',
      { class: 'scene day' },
      this.#tick(choices),
      h('b', { class: 'num' }, day),
      h('span', { class: 'soft small' }, count(choices.length, 'scene')),
      h('span', { class: 'clouds', title: 'Mean cloud cover' }, percent(cloudsOf(choices))),
    );
    this.#listen(head, choices);
    const rows = choices.map((one) => this.#row(one, ''));
    return h('li', {}, head, h('ul', {}, rows));
  }

  /** @param {Choice} one */
  #row(one, day) {
    one.tick = this.#tick([one]);
    const names = [day && one.tile, one.collection].filter(Boolean).join(' · ');
    one.row = h(
      'label',
      { class: 'scene', title: one.id },
      one.tick,
      h('span', { class: 'thumb' }),
      h(
        'span',
        { class: 'name' },
        h('b', { class: 'num' }, day || one.tile || one.id),
        h('span', { class: 'soft small' }, names),
      ),
      h('span', { class: 'clouds' }, percent(one.cloud), h('span', { class: 'hidden' }, ' clouds')),
    );
    this.#listen(one.row, [one]);
    this.views.observe(one.row);
    return h('li', {}, one.row);
  }

  #listen(row, choices) {
    for (const name of ['pointerenter', 'focusin']) row.addEventListener(name, () => this.mark(choices));
  }

  // MARK: Ticks

  /** A box that ticks one scene or several. */
  #tick(choices) {
    const tick = h('input', { type: 'checkbox', tabIndex: -1 });
    tick.addEventListener('change', () => this.want(choices, tick.checked));
    tick.choices = choices;
    this.#show(tick);
    return tick;
  }

  #show(tick) {
    const wanted = tick.choices.filter((one) => !this.unwanted.has(one.id)).length;
    tick.checked = wanted === tick.choices.length;
    tick.indeterminate = wanted > 0 && !tick.checked;
  }

  /** Draws the footprint of an unwanted scene less clearly. */
  #fade(one) {
    one.shape?.getElement()?.classList.toggle('off', this.unwanted.has(one.id));
  }

  /**
   * Ticks scenes, or unticks them.
   * @param {Choice[]} choices
   * @param {boolean} isWanted
   */
  want(choices, isWanted) {
    for (const one of choices) {
      if (isWanted) this.unwanted.delete(one.id);
      else this.unwanted.add(one.id);
      this.#fade(one);
    }
    for (const tick of this.list.querySelectorAll('input')) this.#show(tick);
    this.#sum();
    this.changed();
  }

  /** Up and down lead through the list, so that Tab leaves it. */
  #walk(event) {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (!step) return;
    event.preventDefault();
    const ticks = [...this.list.querySelectorAll('input')];
    ticks[ticks.indexOf(document.activeElement) + step]?.focus();
  }

  /** Tab comes back to where it left the list. */
  #stay(tick) {
    for (const other of this.list.querySelectorAll('input')) other.tabIndex = other === tick ? 0 : -1;
  }

  // MARK: Which is which

  /**
   * Shows which scenes of the list are which on the map.
   * @param {Choice[]} choices one, those of a day, or none
   */
  mark(choices) {
    if (choices.length === this.marked.length && choices.every((one) => this.marked.includes(one))) return;
    for (const one of [...this.marked, ...choices]) {
      const isMarked = choices.includes(one);
      one.row.classList.toggle('marked', isMarked);
      one.shape?.getElement()?.classList.toggle('marked', isMarked);
      if (isMarked) one.shape?.bringToFront();
    }
    this.marked = choices;
    this.preview.hidden = true;
    if (choices.length === 1) this.#enlarge(choices[0]);
  }

  /** @param {Choice} one */
  #enlarge(one) {
    if (!one.picture) return;
    const about = [one.day, one.tile, `${percent(one.cloud)} clouds`].filter(Boolean).join(' · ');
    fill(this.preview, h('img', { src: one.picture, alt: '' }), h('figcaption', { class: 'small' }, about));
    this.preview.hidden = false;
  }

  /** Rows that come into view get their pictures. */
  #look(entries) {
    for (const entry of entries.filter((each) => each.isIntersecting)) {
      this.views.unobserve(entry.target);
      const one = this.choices.find((each) => each.row === entry.target);
      if (one) this.#picture(one);
    }
  }

  async #picture(one) {
    one.picture = await picture({ service: this.service, collection: one.collection, id: one.id });
    const place = one.row.querySelector('.thumb');
    if (one.picture) fill(place, h('img', { src: one.picture, alt: '' }));
    else place.classList.add('none');
    if (this.marked.length === 1 && this.marked[0] === one) this.#enlarge(one);
  }
}
