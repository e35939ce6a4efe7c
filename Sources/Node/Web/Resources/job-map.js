/* global L */
// The map of a job: the mosaic in its own colours, the tasks in those of the nodes, the area and its scenes.
import { h, fill } from './dom.js';
import { makeMap, Mosaic, boundsOf } from './basemap.js';
import { landLayer, needsLand } from './land-layer.js';
import { nodataKey, nodataLayer } from './nodata-layer.js';
import { TaskGrid } from './taskgrid.js';
import { legend, nameOf, watchPoints } from './point.js';

/** Milliseconds between two pictures of a mosaic that grows. */
const pause = 3000;
const marks = { done: 'Done', running: 'Running', queued: 'Queued', stolen: 'Stolen', failed: 'Failed' };

/** Begins without a map: a job has a place when it has a plan. */
export class JobMap {
  /** The name of the index on the map; empty before there is one. */
  index = '';
  /** The choice among several mosaics, and the colours of the one on the map. */
  legend = h('div', { class: 'stack', hidden: true });
  #map = null;
  #grid = null;
  #mosaic = null;
  #timer = 0;
  #note = '';
  #outlines = null;
  #frame = null;
  #nodata = null;
  #nodataKey = Object.assign(nodataKey(), { hidden: true });
  /** Whether the reader has chosen to see the tasks, or not to. */
  #isChosen = false;
  #box = h('div', { class: 'map', role: 'application', 'aria-label': 'Map of the job' });
  #marks = h(
    'span',
    { class: 'marks' },
    Object.entries(marks).map(([name, text]) => h('span', {}, h('i', { class: name }), text)),
  );
  #byNode = h('input', {
    type: 'checkbox',
    onchange: () => {
      this.#isChosen = true;
      this.#showTasks(this.#byNode.checked);
    },
  });
  #opacity = h('input', {
    type: 'range',
    min: '0',
    max: '1',
    step: '0.05',
    value: '1',
    oninput: () => this.#fade(),
  });
  element = h(
    'div',
    { hidden: true },
    this.#box,
    h(
      'div',
      { class: 'mapkey' },
      h('label', { class: 'opacity' }, 'Mosaic opacity', this.#opacity),
      h('label', { class: 'check small' }, this.#byNode, 'Show tasks, coloured by node'),
      this.#marks,
    ),
  );

  /**
   * @param {string} job
   * @param {() => void} chosen called when another index is on the map
   */
  constructor(job, chosen) {
    Object.assign(this, { job, chosen });
  }

  /**
   * Places the tasks, and the mosaic below them.
   * @param {{ bbox: number[], indices: object[] }} answer the grid of tasks
   * @param {import('./job-feed.js').Task[]} tasks
   */
  place(answer, tasks) {
    if (this.#map) {
      this.#grid.tasks = tasks;
      this.#grid.place();
      return;
    }
    // A job that makes tables has no mosaic to show.
    if (!answer.indices.length) {
      this.hasTables = true;
      this.chosen();
      return;
    }
    this.element.hidden = false;
    this.#map = makeMap(this.#box);
    watchPoints(this.#map, () => ({ job: this.job, index: this.index, indices: answer.indices, brackets: answer.brackets }));
    this.#map.fitBounds(boundsOf(answer.bbox), { padding: [20, 20], animate: false });
    this.#outlines = L.featureGroup().addTo(this.#map);
    if (needsLand(answer.indices)) landLayer(this.#map, this.job, boundsOf(answer.bbox), 'tilePane');
    const [first] = answer.indices;
    this.index = first.name;
    this.#mosaic = new Mosaic(this.#map, this.job, answer.bbox, first.name, Number(this.#opacity.value));
    this.#grid = new TaskGrid(tasks);
    this.#grid.period = first.period;
    this.#grid.addTo(this.#map);
    this.#showTasks(this.#byNode.checked);
    this.#offer(answer.indices);
  }

  /**
   * Who renders what matters while the job runs, and where there is no mosaic to see.
   * @param {import('./job-feed.js').JobNow} now
   */
  show(now) {
    const hasMosaic = ['complete', 'partial'].includes(now.state);
    if (!this.#isChosen) {
      this.#byNode.checked = !hasMosaic;
      this.#showTasks(!hasMosaic);
    }
    // The note counts the finished sheets, whose tasks belong to other jobs.
    if (now.state === 'running' && now.note !== this.#note) this.refresh(true);
    this.#note = now.note;
    const hasEnded = this.state === 'running' && hasMosaic;
    this.state = now.state;
    if (!hasEnded) return;
    this.#mosaic?.renew();
    this.showLegend?.();
  }

  /** Draws the tasks again; with `isNew` there are pixels that the mosaic does not show yet. */
  refresh(isNew) {
    this.#grid?.draw();
    if (!isNew || this.#timer || !this.#mosaic) return;
    this.#timer = setTimeout(() => {
      this.#timer = 0;
      this.#mosaic.renew();
    }, pause);
  }

  /** Shows that tasks moved from one node to another. */
  steal(news) {
    this.#grid?.steal(news);
  }

  /** Moves the map to a task. */
  look(number) {
    const outline = this.#grid?.tasks[number]?.outline ?? [];
    if (outline.length < 6) return;
    const corners = [
      [outline[1], outline[0]],
      [outline[5], outline[4]],
    ];
    this.#map.fitBounds(corners, { padding: [80, 80] });
  }

  /** Draws the area that the mosaic covers, as GeoJSON has it. */
  frame(geometry) {
    this.#frame?.remove();
    this.#frame = L.geoJSON(geometry, { interactive: false, style: { className: 'outline' } });
    this.#frame.addTo(this.#map);
    this.#nodata?.remove();
    this.#nodata = nodataLayer(this.#map, geometry);
    this.#fade();
  }

  /** A translucent mosaic shows what is under it, so the hatching of nodata is hidden then. */
  #fade() {
    const opacity = Number(this.#opacity.value);
    this.#mosaic.setOpacity(opacity);
    this.#nodata?.setOpacity(opacity === 1 ? 1 : 0);
    this.#nodataKey.hidden = !this.#nodata || opacity < 1;
  }

  /**
   * Marks where scenes lie, in the place of those that were marked before.
   * @param {number[][]} outlines longitude, latitude, … of their corners
   */
  mark(outlines) {
    // A job that makes tables has no map.
    if (!this.#outlines) return;
    this.#outlines.clearLayers();
    for (const outline of outlines) {
      const corners = [];
      for (let at = 0; at < outline.length; at += 2) corners.push([outline[at + 1], outline[at]]);
      L.polygon(corners, { className: 'scene-outline', interactive: false }).addTo(this.#outlines);
    }
  }

  close() {
    clearTimeout(this.#timer);
    this.#map?.remove();
  }

  #showTasks(isShown) {
    this.#marks.hidden = !isShown;
    if (!this.#grid) return;
    this.#grid.isShown = isShown;
    this.#grid.draw();
  }

  /** Which of several mosaics the map shows; of many periods only its tasks are drawn. */
  #offer(indices) {
    const colours = h('div', {});
    this.showLegend = () => fill(colours, legend(indices.find(({ name }) => name === this.index), this.state !== 'running' && this.job));
    this.showLegend();
    const choose = (name) => {
      const index = indices.find((one) => one.name === name);
      this.index = name;
      this.#mosaic.show(name);
      this.#grid.period = index.period;
      this.#grid.draw();
      this.showLegend();
      this.chosen();
    };
    const options = indices.map((index) => h('option', { value: index.name }, nameOf(index)));
    const pick = h('select', { 'aria-label': 'Mosaic', onchange: () => choose(pick.value) }, options);
    fill(this.legend, indices.length > 1 && pick, colours, this.#nodataKey);
    this.legend.hidden = false;
    this.chosen();
  }
}
