// @ts-check
// The layers of the workspace: the draft and finished results. The selected layer is on top of the others.
import { fill, h, say } from './dom.js';
import { dateScenes, listResults, mosaicsOf, namesOf } from './map-list.js';
import { MosaicView } from './map-view.js';
import { boundsOf } from './mosaic-layer.js';
import { workspace } from './workspace.js';

/**
 * @typedef {object} Layer
 * @property {string} pane
 * @property {{ pixels: import('./point.js').PixelSource | undefined }} source
 * @property {HTMLInputElement} tick says whether the layer is visible
 * @property {HTMLElement} name
 * @property {HTMLElement} controls
 * @property {HTMLElement} row
 */

export class LayerList {
  /**
   * The layers from the bottom to the top.
   * @type {Layer[]}
   */
  #layers = [];
  #rows = h('ul', {});
  #choice = h('select', { 'aria-label': 'Add a result', hidden: true, onchange: () => this.#choose() });
  #problem = h('p', { class: 'error', role: 'alert' });
  #draft;
  element = h(
    'details',
    { class: 'float layers', open: true },
    h('summary', {}, 'Layers'),
    this.#rows,
    this.#choice,
    this.#problem,
  );

  /**
   * @param {any} map of Leaflet
   * @param {import('./preview-layer.js').PreviewLayer} preview
   * @param {(bounds: any) => void} zoomTo
   */
  constructor(map, preview, zoomTo) {
    this.map = map;
    this.preview = preview;
    this.zoomTo = zoomTo;
    this.#draft = this.#insert('Preview', preview.pane, preview, preview.panel.element, preview.panel.badge);
    this.showDraft();
  }

  /**
   * Adds the results that the workspace remembers, and offers the others.
   * @param {string} [measured] a job that is shown in place of the draft, which would only repeat its image
   */
  async load(measured) {
    this.#draft.tick.checked = !measured;
    this.#arrange();
    await this.#fetch(measured);
  }

  /** Loads the layers and the list again, if the node did not answer. */
  retry() {
    if (!this.#problem.textContent) return;
    say(this.#problem, '');
    this.#fetch();
  }

  /** @param {string} [measured] */
  async #fetch(measured) {
    for (const job of workspace.results) {
      if (this.#layers.some(({ pane }) => pane === `job-${job}`)) continue;
      // A job that has been deleted, or has no rasters, is no layer. A reload also interrupts requests.
      const layer = await this.#add(job).catch(({ status }) => status !== 0 && this.#forget(job));
      if (job === measured) this.#select(layer || this.#draft);
    }
    try {
      const jobs = mosaicsOf(await listResults());
      await dateScenes(jobs);
      const rasters = jobs.filter((job) => !job.hasTables);
      const titles = namesOf(rasters);
      const names = rasters.map(({ name, jobID }) => [name ?? jobID, titles.get(jobID)]);
      const options = [['', 'Add a result…'], ...names].map(([value, name]) => h('option', { value }, name));
      fill(this.#choice, options).hidden = !names.length;
    } catch (error) {
      say(this.#problem, `The results cannot be listed: ${/** @type {Error} */ (error).message}`);
    }
  }

  showDraft() {
    this.#select(this.#draft);
  }

  /** The pixels of the topmost visible layer. */
  get pixels() {
    return this.#layers.filter(({ tick, source }) => tick.checked && source.pixels).at(-1)?.source.pixels;
  }

  #choose() {
    this.#show(this.#choice.value);
    this.#choice.value = '';
  }

  /**
   * Selects the layer of a result, and adds it if necessary.
   * @param {string} job an id or a name
   * @returns {Promise<Layer | undefined>}
   */
  async #show(job) {
    say(this.#problem, '');
    try {
      const layer = this.#layers.find(({ pane }) => pane === `job-${job}`) ?? (await this.#add(job, true));
      this.#select(layer);
      workspace.results = [...workspace.results, job];
      return layer;
    } catch (error) {
      say(this.#problem, /** @type {Error} */ (error).message);
      return undefined;
    }
  }

  /**
   * Adds the result of a job below the other layers.
   * @param {string} job an id or a name
   * @param {boolean} [isSought] whether the map moves to a result that is out of view
   */
  async #add(job, isSought = false) {
    const pane = `job-${job}`;
    if (!this.map.getPane(pane)) this.map.createPane(pane);
    /** @type {any} */
    const view = await MosaicView.open(this.map, pane, job);
    const bounds = view.bbox && boundsOf(view.bbox);
    const discard = () => {
      view.remove();
      layer.row.remove();
      this.#layers = this.#layers.filter((other) => other !== layer);
      this.#forget(job);
    };
    view.element.addEventListener('version', async (/** @type {CustomEvent} */ { detail }) => {
      // A second click must not add the version twice.
      view.element.inert = true;
      const next = await this.#show(detail);
      view.element.inert = false;
      if (!next || next === layer) return;
      layer.row.after(next.row);
      discard();
      /** @type {any} */ (next.source).continueFrom(view);
    });
    const remove = () => {
      discard();
      this.#select(this.#layers[this.#layers.length - 1]);
      this.#choice.focus();
    };
    const zoom = h(
      'button',
      { type: 'button', class: 'link', onclick: () => this.zoomTo(bounds) },
      'Zoom to',
    );
    const compare = h('a', { href: `#/map/${job}` }, 'Compare or share');
    view.element.append(h('div', { class: 'actions small' }, bounds && zoom, compare));
    const button = { type: 'button', class: 'quiet', 'aria-label': `Remove the layer ${view.title}` };
    const cross = h('button', { ...button, onclick: remove }, '×');
    const layer = this.#insert(view.title, pane, view, view.element, cross);
    this.#arrange();
    if (isSought && bounds && !this.map.getBounds().intersects(bounds)) this.zoomTo(bounds);
    return layer;
  }

  /** @param {string} job */
  #forget(job) {
    if (this.element.isConnected) workspace.results = workspace.results.filter((other) => other !== job);
  }

  /**
   * @param {string} title
   * @param {string} pane
   * @param {Layer['source']} source
   * @param {HTMLElement} controls
   * @param {HTMLElement} end stands after the title
   */
  #insert(title, pane, source, controls, end) {
    const tick = h('input', { type: 'checkbox', checked: true, 'aria-label': `Show ${title}` });
    const name = h('button', { type: 'button', class: 'layer-name', title }, title);
    const row = h('li', {}, h('div', { class: 'layer-head' }, tick, name, end), controls);
    /** @type {Layer} */
    const layer = { pane, source, tick, name, controls, row };
    tick.addEventListener('change', () => this.#arrange());
    name.addEventListener('click', () => this.#select(layer));
    this.#layers.unshift(layer);
    this.#rows.append(row);
    return layer;
  }

  /** @param {Layer} layer */
  #select(layer) {
    layer.tick.checked = true;
    this.#layers = [...this.#layers.filter((other) => other !== layer), layer];
    this.#arrange();
  }

  #arrange() {
    const top = this.#layers.filter(({ tick }) => tick.checked).at(-1);
    for (const [height, layer] of this.#layers.entries()) {
      const pane = this.map.getPane(layer.pane);
      pane.style.zIndex = String(250 + height);
      pane.hidden = !layer.tick.checked;
      layer.controls.hidden = layer !== top;
      layer.name.setAttribute('aria-expanded', String(layer === top));
    }
    this.preview.setVisible(this.#draft.tick.checked);
  }
}
