// A mosaic on the map, and what belongs to it: index, legend, opacity, files.
import { h, fill, say } from './dom.js';
import { ask } from './api.js';
import { landLayer, needsLand } from './land-layer.js';
import { Mosaic, boundsOf } from './mosaic-layer.js';
import { creditOf, recipe } from './recipe.js';
import { downloads, itemOf } from './downloads.js';
import { classAreas, firstShown, isTrueColour, nameOf, outputOf, titleOf } from './legend.js';
import { ColourKey } from './map-colours.js';
import { conditionFilter } from './map-condition.js';
import { nodataKey, nodataLayer } from './nodata-layer.js';
import { copies, stableLayer } from './map-copies.js';
import { VersionStepper } from './map-versions.js';
import { findName } from './names.js';

/** A mosaic in the pane `left` or `right` of a comparison, or in a pane of its own among other layers. */
export class MosaicView {
  /**
   * Puts the mosaic of a job on a map.
   * @param {L.Map} map
   * @param {string} pane
   * @param {string} reference the id of the job, or the name of a result
   * @returns {Promise<MosaicView>}
   * @throws {Error} a sentence when there is none
   */
  static async open(map, pane, reference) {
    const [grid, report] = await Promise.all([ask(`/jobs/${reference}/tasks`), findName(reference)]);
    if (!grid.indices.length && grid.tasks.length)
      throw new Error('This job produced tables. Open its job page to see them.', { cause: 'tables' });
    if (!grid.indices.length) throw new Error('This job has no mosaic yet.');
    return new MosaicView(map, pane, grid, reference, report);
  }

  /**
   * @param {L.Map} map
   * @param {string} pane
   * @param {{ jobID: string, title: string, bbox: number[], indices: import('./legend.js').Index[] }} grid
   * @param {string} reference
   * @param {import('./names.js').NameReport} [report] if the job is a version of a name
   */
  constructor(map, pane, grid, reference, report) {
    this.reference = reference;
    this.versions = report && new VersionStepper(report, grid.jobID);
    this.stableURLs = report && h('div', {});
    const title = grid.title || 'Untitled';
    Object.assign(this, { title, job: grid.jobID, bbox: grid.bbox, indices: grid.indices, brackets: grid.brackets });
    const first = firstShown(this.indices);
    this.isStacked = !['left', 'right'].includes(pane);
    this.layer = new Mosaic(map, this.job, this.bbox, first.name, 1, pane);
    this.pick = h(
      'select',
      { 'aria-label': `Index of ${title}`, hidden: this.indices.length < 2 },
      this.indices.map((index) => h('option', { value: index.name }, nameOf(index))),
    );
    this.pick.addEventListener('change', () => this.show(this.indices[this.pick.selectedIndex]));
    this.colours = new ColourKey(map, this.job, this.bbox, () => this.#paint());
    this.nodataKey = Object.assign(nodataKey(), { hidden: true });
    this.files = h('div', { class: 'files' });
    this.land = h('input', { type: 'checkbox', checked: true, onchange: () => this.#back() });
    this.beside = h(
      'button',
      { type: 'button', class: 'quiet small', onclick: () => this.#compare(this.#colour) },
      'Side by side',
    );
    this.landLabel = h(
      'div',
      { class: 'land' },
      h('label', { class: 'check small' }, this.land, 'True colour underneath'),
      this.beside,
    );
    this.element = h(
      'section',
      { class: 'view', 'aria-label': title },
      h('h2', {}, h('a', { href: `#/job/${this.job}`, title: 'Show the job' }, title)),
      this.pick,
      this.versions?.element,
      this.stableURLs,
      this.#dates(),
      pane === 'left' && this.periods.length > 1 && this.#datesButton(),
      this.colours.element,
      pane !== 'right' && this.nodataKey,
      this.#opacity(),
      this.landLabel,
      h('details', { open: innerWidth > 720 && pane === 'left' }, h('summary', {}, 'Files'), this.files),
      pane !== 'right' && recipe(this.job, reference),
    );
    this.first = first;
    this.show(first);
    this.credited = this.#credit(map.attributionControl);
    this.#hatch(map);
    if (this.bbox && !this.#colour && needsLand(this.indices)) this.#layLand(map, pane);
  }

  async #credit(control) {
    // Leaflet takes a credit as HTML.
    const credit = h('span', {}, await creditOf(this.job)).innerHTML;
    if (this.isRemoved) return;
    this.credit = credit;
    control.addAttribution(credit);
  }

  /** Marks nodata within the footprint. The downloads report it if the item cannot be read. */
  async #hatch(map) {
    const item = await itemOf(this.job).catch(() => undefined);
    if (!item?.geometry || this.isRemoved || !map.hasLayer(this.layer.layer)) return;
    this.nodata = nodataLayer(map, item.geometry, this.isStacked ? this.layer.pane : undefined);
    this.#fade();
  }

  /** A translucent mosaic shows what is under it. The hatching is hidden then, unless true colour covers it. */
  #fade() {
    const opacity = Number(this.slider.value);
    this.layer.setOpacity(opacity);
    const isHatched = opacity === 1 || Boolean(this.hasScenery && this.land.checked);
    this.nodata?.setOpacity(Number(isHatched));
    this.nodataKey.hidden = !this.nodata || !isHatched;
    this.layer.setFilter(this.#showsLand ? conditionFilter(this.colours.shown.colours) : this.colours.filter);
  }

  /** Whether true colour shows through where a condition is false. */
  get #showsLand() {
    return this.index.kind === 'condition' && !this.landLabel.hidden && this.land.checked;
  }

  /**
   * Waits until the mosaic is drawn and measured, and describes it for a saved image.
   * @returns {Promise<import('./map-picture.js').Side>}
   */
  async picture() {
    const { title, layer, index } = this;
    // A running job has no areas yet, which the legend on the page says.
    const measuring = index.hasAreas ? classAreas(this.job, index).catch(() => undefined) : undefined;
    const [areas] = await Promise.all([measuring, this.credited, layer.loaded(), this.background?.loaded()]);
    const pane = layer.map.getPane(layer.pane);
    const hasHatching = !this.nodataKey.hidden;
    return { title, index: this.colours.shown, pane, areas, showsLand: this.#showsLand, hasHatching };
  }

  /** A change has no true colour of its own, and gets that of its scenes. */
  #layLand(map, pane) {
    this.scenery = landLayer(map, this.job, boundsOf(this.bbox), pane);
    this.scenery.once('load', () => {
      this.hasScenery = true;
      if (this.slider.value === '1') this.slider.value = '0.8';
      this.#back();
    });
  }

  /** Shows the first date, or the chosen one, beside the last. */
  #datesButton() {
    const compare = () => {
      const own = this.indices.filter((index) => outputOf(index) === outputOf(this.index));
      if (this.index === own.at(-1)) this.show(own[0]);
      this.#compare(own.at(-1));
    };
    return h('button', { type: 'button', class: 'small dates', onclick: compare }, 'Compare dates');
  }

  /**
   * Shows another index of the same job.
   * @param {import('./legend.js').Index} index
   */
  show(index) {
    this.index = index;
    this.pick.value = index.name;
    this.date.value = String(this.periods.indexOf(index.period));
    // A function's variable without time has no date, also beside a series.
    this.date.disabled = !index.period;
    say(this.day, index.period ?? '');
    this.element.classList.toggle('captioned', !this.isStacked && this.title.includes(titleOf(index)));
    this.colours.show(index, outputOf(index));
    this.#paint();
    this.#back();
    const name = this.versions?.report.name;
    fill(this.files, downloads(this.job, index.name), !name && copies(this.job, index.name));
    if (name) fill(this.stableURLs, copies(name, ...stableLayer(index, this.indices)));
  }

  #paint() {
    this.layer.show(this.index.name, this.colours.query);
    this.#fade();
    this.element.dispatchEvent(new CustomEvent('shown', { bubbles: true }));
  }

  /** @returns {import('./point.js').PixelSource} */
  get pixels() {
    return { job: this.job, index: this.index.name, indices: this.indices, brackets: this.brackets };
  }

  /** What the reader has chosen, for a link. */
  get choices() {
    return { ...(this.index !== this.first && { index: this.index.name }), ...this.colours.query };
  }

  /** Shows what a link says. @param {(name: string) => string | null} choice */
  async restore(choice) {
    this.show(this.indices.find(({ name }) => name === choice('index')) ?? this.index);
    await this.colours.restore(choice('range'), choice('colormap'));
  }

  /**
   * Continues with the output, colours and opacity of another version, so that the two can be compared.
   * @param {MosaicView} former
   */
  async continueFrom(former) {
    const { low, high, colormap } = former.colours.shown;
    const outputs = this.indices.filter((index) => outputOf(index) === outputOf(former.index));
    this.slider.value = former.slider.value;
    this.show(outputs.find(({ name }) => name === former.choices.index) ?? outputs.at(-1) ?? this.index);
    this.versions?.focusAfter(former.job);
    const { shown } = this.colours;
    const differs = shown.low !== low || shown.high !== high || shown.colormap !== colormap;
    if (outputs.length && differs && !shown.classes) await this.colours.restore(`${low},${high}`, colormap);
  }

  /** The true colour of the same period, where the job has one. */
  get #colour() {
    return this.indices.find((index) => isTrueColour(index) && index.period === this.index.period);
  }

  /** Asks the page for an index on the other side of a line. */
  #compare({ name }) {
    const detail = { job: this.job, index: name };
    this.element.dispatchEvent(new CustomEvent('beside', { bubbles: true, detail }));
  }

  /** Lays the true colour behind an index. */
  #back() {
    const colour = this.#colour;
    this.landLabel.hidden = colour ? colour === this.index : !this.hasScenery;
    this.beside.hidden = !colour || this.isStacked;
    if (this.hasScenery) this.scenery.setOpacity(Number(this.land.checked));
    this.#fade();
    const isShown = colour && !this.landLabel.hidden && this.land.checked;
    if (this.background?.index === colour?.name && isShown) return;
    this.background?.remove();
    this.background = isShown
      ? new Mosaic(this.layer.map, this.job, this.bbox, colour.name, 1, this.layer.pane, 4)
      : undefined;
  }

  /** Moves through the dates of a series. */
  #dates() {
    this.periods = [...new Set(this.indices.map((index) => index.period))].filter(Boolean);
    const last = String(Math.max(0, this.periods.length - 1));
    const go = () => {
      const [kind, period] = [outputOf(this.index), this.periods[Number(this.date.value)]];
      const next = this.indices.find((index) => index.period === period && outputOf(index) === kind);
      if (next) this.show(next);
    };
    this.date = h('input', { type: 'range', min: '0', max: last, step: '1', oninput: go });
    this.day = h('output', { class: 'num small' });
    return h('label', { class: 'opacity', hidden: last === '0' }, 'Date', this.date, this.day);
  }

  #opacity() {
    const range = { type: 'range', min: '0', max: '1', step: '0.05', value: '1', oninput: () => this.#fade() };
    this.slider = h('input', range);
    return h('label', { class: 'opacity' }, 'Opacity', this.slider);
  }

  /** Takes the mosaic off the map, and its controls off the page. */
  remove() {
    this.layer.remove();
    this.colours.remove();
    this.background?.remove();
    this.element.remove();
    this.scenery?.remove();
    this.nodata?.remove();
    this.isRemoved = true;
    this.layer.map.attributionControl.removeAttribution(this.credit);
  }
}
