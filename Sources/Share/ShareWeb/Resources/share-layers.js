/* global L */
// Layers on the map: overlays and mosaics, with an opacity each, and a swipe between two.
import { h, fill } from './dom.js';
import { ask } from './api.js';
import { boundsOf, Mosaic } from './basemap.js';
import { firstShown, legend, nameOf } from './legend.js';
import { dateScenes, listResults, mosaicsOf, namesOf } from './map-list.js';
import { Swipe } from './swipe.js';

/** What is open outlives a visit of the page. */
const open = [];

/** The pictures on a map, and their list. */
export class Layers {
  #shown = new Map();

  /**
   * @param {L.Map} map
   * @param {HTMLDetailsElement} element where their list stands
   */
  constructor(map, element) {
    Object.assign(this, { map, element });
    this.rows = h('ul', { class: 'layers', 'aria-label': 'Layers, from top to bottom' });
    this.title = h('summary', {}, 'Layers');
    this.pick = h('select', { onchange: () => this.#addMosaic() });
    this.problem = h('p', { class: 'error', role: 'alert' });
    this.swipe = new Swipe(map);
    this.swipeButton = h(
      'button',
      {
        type: 'button',
        'aria-pressed': 'false',
        hidden: true,
        onclick: () => this.#turnSwipe(!this.swipe.isOn),
      },
      'Compare two layers',
    );
    element.append(
      this.title,
      h('label', {}, 'Add a mosaic', this.pick),
      this.problem,
      this.rows,
      this.swipeButton,
    );
    element.addEventListener('toggle', () => element.open && this.#list());
    for (const layer of [...open].reverse()) this.#show(layer);
    this.#draw();
  }

  /** Puts an entry's picture on the map. */
  addOverlay({ id, properties }) {
    const { picture, bounds } = properties.overlay;
    this.#add({ key: id, name: properties.name || 'Untitled', picture, bounds, opacity: 1 });
  }

  /** Names the jobs whose mosaics can be opened. */
  async #list() {
    try {
      const jobs = mosaicsOf(await listResults());
      await dateScenes(jobs);
      const names = [...namesOf(jobs.filter((job) => !job.hasTables))];
      fill(
        this.pick,
        h('option', { value: '' }, names.length ? 'Choose' : 'None yet'),
        names.map(([value, name]) => h('option', { value }, name)),
      );
    } catch (error) {
      this.problem.textContent = error.message;
    }
  }

  async #addMosaic() {
    const job = this.pick.value;
    if (!job) return;
    const title = this.pick.selectedOptions[0].textContent;
    this.problem.textContent = '';
    try {
      const { bbox, indices } = await ask(`/jobs/${job}/tasks`);
      if (!indices.length) throw new Error('This job produced tables. Open its job page to see them.');
      this.#add({ key: job, name: title, job, bounds: bbox, indices, index: firstShown(indices).name, opacity: 1 });
    } catch (error) {
      this.problem.textContent = error.message;
    }
    this.pick.value = '';
  }

  #add(layer) {
    const place = open.findIndex((one) => one.key === layer.key);
    if (place >= 0) open.splice(place, 1);
    open.unshift(layer);
    this.#show(layer);
    this.element.open = innerWidth > 720;
    this.#draw();
    this.map.fitBounds(boundsOf(layer.bounds), { padding: [30, 30], animate: false });
  }

  /** Each picture has a pane, which the swipe cuts. */
  #show(layer) {
    this.#shown.get(layer.key)?.remove();
    const name = `picture-${layer.key}`;
    const pane = this.map.getPane(name) ?? this.map.createPane(name);
    const { opacity } = layer;
    const picture = layer.job
      ? new Mosaic(this.map, layer.job, layer.bounds, layer.index, opacity, name)
      : L.imageOverlay(layer.picture, boundsOf(layer.bounds), { opacity, pane: name }).addTo(this.map);
    this.#shown.set(layer.key, picture);
    pane.classList.add('picture');
  }

  #remove(layer) {
    open.splice(open.indexOf(layer), 1);
    this.#shown.get(layer.key).remove();
    this.#shown.delete(layer.key);
    this.#draw();
  }

  #turnSwipe(isOn) {
    this.swipeButton.setAttribute('aria-pressed', String(isOn));
    const panes = open.map(({ key }) => this.map.getPane(`picture-${key}`));
    for (const pane of panes) pane.style.clipPath = '';
    if (isOn) this.swipe.begin(panes[0], panes[1]);
    else this.swipe.end();
  }

  #draw() {
    open.forEach(({ key }, place) => {
      this.map.getPane(`picture-${key}`).style.zIndex = String(250 + open.length - place);
    });
    this.title.textContent = open.length ? `Layers on the map: ${open.length}` : 'Overlays and mosaics';
    fill(
      this.rows,
      open.map((layer) => this.#row(layer)),
    );
    this.swipeButton.hidden = open.length < 2;
    this.#turnSwipe(this.swipe.isOn && open.length > 1);
  }

  #row(layer) {
    const shown = () => this.#shown.get(layer.key);
    const turn = (event) => {
      layer.opacity = Number(event.target.value);
      shown().setOpacity(layer.opacity);
    };
    const key = h('div', { class: 'key' });
    const explain = () => fill(key, legend(layer.indices.find(({ name }) => name === layer.index), layer.job));
    if (layer.job) explain();
    const choose = (event) => {
      layer.index = event.target.value;
      shown().show(layer.index);
      explain();
    };
    const raise = () => {
      open.unshift(...open.splice(open.indexOf(layer), 1));
      this.#draw();
    };
    const range = {
      type: 'range',
      min: '0',
      max: '1',
      step: '0.05',
      value: String(layer.opacity),
      oninput: turn,
    };
    const button = (text, onclick) =>
      h('button', { type: 'button', 'aria-label': `${text} ${layer.name}`, onclick }, text);
    return h(
      'li',
      {},
      h('b', {}, layer.name),
      h(
        'div',
        { class: 'row' },
        open[0] !== layer && button('Move up', raise),
        button('Remove', () => this.#remove(layer)),
      ),
      layer.indices?.length > 1 &&
        h(
          'select',
          { 'aria-label': `Index of ${layer.name}`, onchange: choose },
          layer.indices.map((index) =>
            h('option', { value: index.name, selected: index.name === layer.index }, nameOf(index)),
          ),
        ),
      layer.job && key,
      h('label', { class: 'opacity' }, 'Opacity', h('input', range)),
    );
  }
}
