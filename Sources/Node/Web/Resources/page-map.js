// The page *Map*: a mosaic, and another one beside it to compare.
import { h, fill, styles } from './dom.js';
import { setAddress } from './address.js';
import { makeMap, boundsOf } from './basemap.js';
import { NodeData } from './map-data.js';
import { MosaicList, dateScenes, listResults, mosaicsOf, namesOf } from './map-list.js';
import { nameOf } from './legend.js';
import { savePicture } from './map-picture.js';
import { MosaicView } from './map-view.js';
import { watchPoints } from './point.js';
import { Swipe } from './swipe.js';
import { trackView, workspace } from './workspace.js';

/** The page, as long as it is shown. */
class MapPage {
  /** @type {MosaicView | null} */
  left = null;
  /** @type {MosaicView | null} */
  right = null;

  constructor(main) {
    const element = h('div', { class: 'map whole', 'aria-label': 'Map', role: 'application' });
    this.list = new MosaicList((job) => this.#try(() => this.open(job.name ?? job.jobID)));
    this.compared = h('select', {
      onchange: () => this.#try(() => this.compare(this.compared.value || undefined)),
    });
    this.choice = h('label', { class: 'compared' }, 'Compare with', this.compared);
    this.views = [h('div', {}), h('div', {})];
    this.card = h(
      'section',
      { class: 'float card', 'aria-label': 'Displayed mosaic', hidden: true },
      this.views[0],
      this.choice,
      this.views[1],
      h('button', { type: 'button', class: 'small save', onclick: () => this.#try(() => this.#save()) }, 'Save as PNG'),
      h(
        'p',
        { class: 'small soft hint' },
        'Click a pixel to see its value, source scene and time series. You can also use the arrow keys and ',
        'press Enter.',
      ),
    );
    this.views[0].addEventListener('beside', ({ detail }) =>
      this.#try(() => this.compare(detail.job, detail.index)),
    );
    for (const [at, side] of ['left', 'right'].entries())
      this.views[at].addEventListener('version', ({ detail }) => this.#try(() => this.#step(side, detail)));
    this.problem = h('p', { class: 'float error', role: 'alert', hidden: true });
    this.aside = h('div', { class: 'aside', hidden: true }, this.list.element, this.problem, this.card);
    main.append(h('h1', { class: 'hidden' }, 'Map'), element, this.aside);
    this.map = makeMap(element);
    trackView(this.map);
    this.data = new NodeData(this.map, (bounds) => this.#look(bounds));
    this.data.element.addEventListener('toggle', () => this.data.showOutlines(this.data.element.open));
    this.list.element.after(this.data.element);
    for (const [place, name] of ['left', 'right'].entries())
      this.map.createPane(name).style.zIndex = String(250 + place);
    this.swipe = new Swipe(this.map);
    this.map.on('moveend swipeend', () => this.left && this.#tell());
    this.card.addEventListener('shown', () => this.#tell());
    // On a phone the card makes room for the values of a pixel.
    this.map.on('popupopen popupclose', ({ type }) =>
      this.aside.classList.toggle('reading', type === 'popupopen'),
    );
    watchPoints(
      this.map,
      (place) => this.#under(place),
      () => this.#covered(0),
    );
  }

  /**
   * Reads which mosaics there are, and shows the newest one.
   * @param {string} [wanted] the id or name of a job to show in its place
   * @param {string} [other] a job to compare it with
   * @param {URLSearchParams} [view] what else the link says
   */
  async begin(wanted, other, view) {
    const jobs = await listResults([wanted, other].filter(Boolean));
    const find = (reference) => reference && jobs.find((job) => [job.jobID, job.name].includes(reference));
    const linked = find(wanted);
    await this.#try(async () => {
      this.jobs = mosaicsOf(jobs, linked?.jobID);
      this.list.show(this.jobs);
      this.#date();
      this.#listData();
      await (linked ? this.open(wanted) : this.#openNewest());
      if (wanted && !linked) this.#say('The mosaic in this link no longer exists.');
      if (this.left && this.jobs.includes(find(other))) await this.compare(other);
      if (view && linked) await this.#restore(view);
    });
  }

  async #listData() {
    await this.data.load();
    if (!this.jobs.length && this.card.isConnected) this.data.element.open = true;
  }

  /** Shows the place, the dates, the colours and the line of a link. @param {URLSearchParams} view */
  async #restore(view) {
    const [latitude, longitude, zoom] = (view.get('at') ?? '').split(',').map(Number);
    if (Math.abs(latitude) <= 90 && Number.isFinite(longitude + zoom)) {
      this.map.setView([latitude, longitude], zoom, { animate: false });
    }
    if (view.has('line')) this.swipe.move(view.get('line'));
    await this.left.restore((name) => view.get(name));
    await this.right?.restore((name) => view.get(`${name}2`));
  }

  /** The middle and the zoom of the map, to a pixel. */
  get #place() {
    const [{ lat, lng }, zoom] = [this.map.getCenter(), this.map.getZoom()];
    const digits = Math.ceil(zoom * 0.31);
    return `${lat.toFixed(digits)},${lng.toFixed(digits)},${zoom}`;
  }

  /** What differs from how the mosaics open, for the address. */
  get #view() {
    const view = new URLSearchParams(this.left.choices);
    for (const [name, value] of Object.entries(this.right?.choices ?? {})) view.set(`${name}2`, value);
    if (this.right && this.swipe.range.value !== '0.5') view.set('line', this.swipe.range.value);
    if (this.#place !== this.opened) view.set('at', this.#place);
    return view.toString().replaceAll('%2C', ',');
  }

  async #save() {
    const views = [this.left, this.right].filter(Boolean);
    const sides = await Promise.all(views.map((view) => view.picture()));
    return savePicture(this.map.getContainer(), sides, this.swipe.x);
  }

  /** Tells the days of the scenes when they are known. */
  async #date() {
    try {
      await dateScenes(this.jobs);
    } catch (error) {
      console.warn(`the list lacks the days of the scenes: ${error.message}`);
      return;
    }
    if (this.jobs.some((job) => job.hasTables)) {
      this.jobs = this.jobs.filter((job) => !job.hasTables);
      this.list.show(this.jobs);
      if (this.left) this.#tell();
    }
    this.list.date(this.jobs);
    if (this.left) this.#offer();
  }

  /** Shows the newest mosaic: later jobs may have made tables. */
  async #openNewest() {
    for (const job of this.jobs) {
      try {
        await this.open(job.name ?? job.jobID);
        return;
      } catch (error) {
        if (error.cause !== 'tables') throw error;
      }
    }
  }

  /**
   * Shows another version of a named result, without moving the map.
   * @param {'left' | 'right'} side
   * @param {string} reference
   */
  async #step(side, reference) {
    const view = await MosaicView.open(this.map, side, reference);
    const former = this[side];
    if (!former) return view.remove();
    former.element.replaceWith(view.element);
    former.remove();
    this[side] = view;
    this.#offer();
    return view.continueFrom(former);
  }

  /** Does something that may fail; why it did stands beside the map. */
  async #try(work) {
    this.#say('');
    try {
      await work();
    } catch (error) {
      this.#say(error.message);
    }
  }

  #say(text) {
    this.problem.textContent = text;
    this.problem.hidden = !text;
  }

  /**
   * Shows the mosaic of a job.
   * @param {string} job an id or a name
   */
  async open(job) {
    const view = await MosaicView.open(this.map, 'left', job);
    this.left?.remove();
    this.left = view;
    fill(this.views[0], view.element);
    this.card.hidden = false;
    const isSame = this.right?.job === view.job && view.indices.length < 2;
    if (isSame) await this.compare(undefined);
    this.#offer();
    if (view.bbox) this.#look(boundsOf(view.bbox));
    this.opened = this.#place;
    this.#tell();
  }

  /**
   * Shows another mosaic to the right of a line, or none.
   * @param {string | undefined} job an id or a name
   * @param {string} [name] of its index
   */
  async compare(job, name) {
    const view = job && (await MosaicView.open(this.map, 'right', job));
    this.right?.remove();
    this.right = view ?? null;
    this.card.classList.toggle('pair', Boolean(view));
    if (view) {
      // Two indices of one job are worth comparing; an index with itself is not.
      const isOther = (index) => (name ? index.name === name : index.name !== this.left.index.name);
      if (view.job === this.left.job) view.show(view.indices.find(isOther) ?? view.index);
      fill(this.views[1], view.element);
      this.left.files.parentElement.open = false;
      this.swipe.begin(this.map.getPane('left'), this.map.getPane('right'));
    } else this.swipe.end();
    this.compared.value = view?.job ?? '';
    this.#tell();
  }

  /** What the mosaic can be compared with: others, and itself when it has several indices. */
  #offer() {
    const { job, indices } = this.left;
    const others = this.jobs.filter((one) => one.jobID !== job || indices.length > 1);
    const names = namesOf(this.jobs);
    const name = (one) => (one.jobID === job ? 'Another date or index' : names.get(one.jobID));
    fill(
      this.compared,
      h('option', { value: '' }, 'Nothing'),
      others.map((one) => h('option', { value: one.jobID }, name(one))),
    );
    this.compared.value = this.right?.job ?? '';
    this.choice.hidden = !others.length;
  }

  /** Marks in the list and in the address what is shown. */
  #tell() {
    const shown = [this.left, this.right].filter(Boolean).map((view) => view.job);
    this.list.mark(shown);
    for (const [side, view] of (this.right ? [this.left, this.right] : []).entries())
      this.swipe.labels[side].textContent = (shown[0] === shown[1] ? '' : `${view.title}: `) + nameOf(view.index);
    // A closed map has no view.
    if (!this.card.isConnected || !this.left) return;
    const references = [this.left, this.right].filter(Boolean).map((view) => view.reference);
    workspace.results = references;
    const view = this.#view;
    setAddress(this.card, `#/map/${references.join('/')}${view && `/?${view}`}`, 'replace');
  }

  #look(bounds) {
    const { topLeft, bottomRight } = this.#covered();
    this.map.fitBounds(bounds, {
      paddingTopLeft: topLeft,
      paddingBottomRight: bottomRight,
      animate: false,
    });
  }

  /** Buttons lie on the left and above, the list and the card on the right; on a phone over the top and the bottom. */
  #covered(cardHeight = this.card.offsetHeight) {
    if (innerWidth > 720) return { topLeft: [56, 56], bottomRight: [332, 32] };
    return { topLeft: [52, 106], bottomRight: [16, cardHeight + 32] };
  }

  /** Which mosaic is seen at a place. */
  #under(place) {
    const isRight = this.right && this.map.latLngToContainerPoint(place).x > this.swipe.x;
    return (isRight ? this.right : this.left)?.pixels;
  }

  close() {
    this.map.remove();
  }
}

/**
 * @param {HTMLElement} main
 * @param {string[]} words of the address: a job, another one to compare it with, and the view
 */
export async function show(main, words) {
  const [wanted, other] = words.filter((word) => !word.startsWith('?'));
  const view = words.find((word) => word.startsWith('?'));
  main.classList.add('full');
  const page = new MapPage(main);
  // The map need not wait for how the rest looks.
  await styles('map.css');
  page.aside.hidden = false;
  try {
    await page.begin(wanted, other, view && new URLSearchParams(view));
  } catch (error) {
    page.close();
    throw error;
  }
  return () => page.close();
}
