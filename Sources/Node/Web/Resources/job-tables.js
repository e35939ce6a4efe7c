/* global L */
// The tables of a job: its fields on a map in the colours of a date, and the values of one over time.
import { h, fill, say } from './dom.js';
import { ask } from './api.js';
import { makeMap } from './basemap.js';
import { itemOf } from './downloads.js';
import { landLayer } from './land-layer.js';
import { legend } from './legend.js';
import { reasons, table } from './series.js';
import { chart, enough, isDoubtful } from './series-plot.js';
import { numericColumns, ofClass, valuesOf } from './table-rows.js';

/** Bytes of a table, and fields, up to which a browser shows them quickly; further curves in a chart. */
const most = { bytes: 20e6, fields: 20000, curves: 7 };

/** A colour of the page, which a map's canvas has to be told. */
const ink = (name) => getComputedStyle(document.documentElement).getPropertyValue(name).trim();

const period = ({ from, to }) => (from === to ? from : `${from} to ${to}`) || 'all dates';

/** The columns whose values have the range of the index itself. */
const indexColumns = /^(mean|min|max|mode|p\d+)$/;

/** An index with its colours; those of other numbers span what the table has. */
function scaleOf(name, column, known, values) {
  const same = known.find((index) => index.name === name);
  if (same && indexColumns.test(column)) return { ...same, title: `${same.title}: ${column}` };
  const means = values.map(({ value }) => value).filter((value) => value !== undefined);
  const [low, high] = means.reduce(([a, b], value) => [Math.min(a, value), Math.max(b, value)], [Infinity, -Infinity]);
  const isFlat = !(low < high);
  const { colours } = known[0];
  return {
    name,
    title: `${name.toUpperCase()}: ${column}`,
    low: isFlat ? 0 : Number(low.toPrecision(3)),
    high: isFlat ? 1 : Number(high.toPrecision(3)),
    colours,
  };
}

/** The part of a job's page that shows tables; empty and hidden for other jobs. */
export class JobTables {
  #map = null;
  #shapes = [];
  #fields = 0;
  #period;
  #field = 0;
  #isOpen = false;
  /** Numbers of the fields whose curves stand beside that of the chosen one. */
  #others = [];
  #other = h('select', { class: 'other', 'aria-label': 'Compare with', onchange: () => this.#compare(this.#other.value) });
  #box = h('div', { class: 'map', role: 'application', 'aria-label': 'Map of the zones' });
  #index = h('select', { 'aria-label': 'Index', onchange: () => this.#load() });
  #date = h('input', { type: 'range', 'aria-label': 'Date', min: '0', oninput: () => this.#choose(this.#field, this.#date.value) });
  #class = h('select', { 'aria-label': 'Class', onchange: () => this.#showClass() });
  #column = h('select', { 'aria-label': 'Column', onchange: () => this.#showClass() });
  #areas = h('div', { class: 'areas' });
  #dateText = h('output', { class: 'num' });
  #name = h('select', { 'aria-label': 'Zone', onchange: () => this.#choose(this.#name.value, this.#period) });
  #colours = h('div', { class: 'grow' });
  #curve = h('div', { 'aria-live': 'polite' });
  #numbers = h('div', {});
  #problem = h('p', { class: 'small soft', role: 'status' });
  #dates = h('label', {}, h('span', { class: 'split' }, 'Date', this.#dateText), this.#date);
  element = h('section', { class: 'stack tables', hidden: true }, this.#problem);

  /** @param {string} job */
  constructor(job) {
    this.job = job;
  }

  /** Shows the tables of a job that has them. */
  async open() {
    if (this.#isOpen) return;
    this.#isOpen = true;
    this.element.hidden = false;
    try {
      const [{ assets }, { inputs }] = await Promise.all([itemOf(this.job), ask(`/jobs/${this.job}/request`)]);
      this.files = Object.values(assets).filter(({ href }) => href.endsWith('.csv'));
      if (inputs.pixels) throw new Error('This table has one row per pixel and cannot be shown here. Download it instead.');
      const size = Math.max(...this.files.map((file) => file['file:size'] ?? 0));
      if (size > most.bytes) throw new Error('The tables are too large to be shown here. Download them.');
      const [{ features }, { indices }] = await Promise.all([ask(`/jobs/${this.job}/fields`), ask('/indices')]);
      this.known = indices;
      this.by = inputs.by;
      this.#fields = features.length;
      if (!this.element.isConnected) return;
      this.#arrange(features);
      await this.#load();
    } catch (error) {
      this.#isOpen = false;
      say(this.#problem, error.message);
    }
  }

  close() {
    this.#map?.remove();
    this.#map = null;
  }

  #arrange(features) {
    const nameOf = ({ href }) => href.split('/').pop().slice(0, -'.csv'.length);
    fill(
      this.#index,
      this.files.map((file) => h('option', { value: nameOf(file) }, nameOf(file).toUpperCase())),
    );
    fill(
      this.#name,
      features.map(({ id, properties }) => h('option', { value: id }, properties.field)),
    );
    fill(this.#other, h('option', { value: '' }, 'Add a zone…'), [...this.#name.children].map((one) => one.cloneNode(true)));
    this.#other.hidden = features.length < 2;
    this.#index.hidden = this.files.length < 2;
    const field = h('label', {}, 'Zone', this.#name);
    const column = h('label', {}, 'Column', this.#column);
    const choices = h('div', { class: 'row' }, this.#index, column, this.#dates, field, this.by && h('label', {}, 'Class', this.#class), this.#other);
    fill(this.element, choices, this.#areas, this.#curve, this.#box, this.#colours, this.#numbers, this.#problem);
    if (features.length > most.fields) this.#box.hidden = true;
    else this.#draw(features);
  }

  #draw(features) {
    this.#map = makeMap(this.#box);
    const fields = L.geoJSON(features, {
      renderer: L.canvas(),
      onEachFeature: ({ id, properties }, shape) => {
        this.#shapes[id] = shape;
        shape.on('click', ({ originalEvent }) => (originalEvent.shiftKey ? this.#compare(id) : this.#choose(id, this.#period)));
        shape.bindTooltip(h('span', {}, properties.field));
      },
    }).addTo(this.#map);
    const bounds = fields.getBounds();
    if (!bounds.isValid()) return;
    this.#map.fitBounds(bounds, { padding: [30, 30], maxZoom: 17, animate: false });
    landLayer(this.#map, this.job, bounds, 'tilePane');
  }

  /** Reads the table of the chosen index. */
  async #load() {
    const name = this.#index.value;
    try {
      const text = await ask(`/artifacts/${this.job}/${encodeURIComponent(name)}.csv`);
      if (name !== this.#index.value) return;
      this.groups = valuesOf(text, this.by);
      if (this.groups.length % this.#fields) throw new Error('This table cannot be shown here, because several zones have the same name. Download it instead.');
      say(this.#problem, '');
    } catch (error) {
      say(this.#problem, error.message);
      return;
    }
    const classes = new Map(this.groups.flat().map(({ key, title }) => [key, title]));
    const keys = [...classes.keys()].sort((a, b) => (a === '') - (b === '') || a - b);
    fill(this.#class, keys.map((value) => h('option', { value }, classes.get(value))));
    const [chosen, columns] = [this.#column.value, numericColumns(this.groups, this.by)];
    fill(this.#column, columns.map((value) => h('option', { value }, value)));
    this.#column.value = columns.includes(chosen) ? chosen : columns[columns.indexOf('valid') + 1];
    this.#showClass();
  }

  /** Shows the rows of the chosen class, which are all rows of a table without classes. */
  #showClass() {
    this.values = ofClass(this.groups, this.#class.value, this.#column.value);
    this.scale = scaleOf(this.#index.value, this.#column.value, this.known, this.values);
    fill(this.#colours, legend(this.scale));
    const last = Math.max(0, this.values.length / this.#fields - 1);
    this.#date.max = last;
    this.#dates.hidden = last === 0;
    this.#choose(this.#field, Math.min(this.#period ?? this.#clearest(), last));
  }

  /** The first of the periods in which most of the fields was seen. */
  #clearest() {
    const seen = [];
    this.values.forEach(({ valid }, row) => {
      const place = Math.floor(row / this.#fields);
      seen[place] = (seen[place] ?? 0) + (valid || 0);
    });
    return Math.max(0, seen.indexOf(Math.max(...seen)));
  }

  /** Shows a field, and all fields in a period. */
  #choose(field, chosen) {
    [this.#field, this.#period] = [Number(field), Number(chosen)];
    this.#date.value = this.#period;
    this.#name.value = this.#field;
    const first = this.#period * this.#fields;
    if (!this.values[first]) return;
    say(this.#dateText, period(this.values[first]));
    this.#shapes.forEach((shape, number) => shape.setStyle(this.#style(this.values[first + number], number)));
    this.#shapes[this.#field]?.bringToFront();
    this.#plot();
    if (this.by) this.#listAreas(this.groups[first + this.#field]);
  }

  /** Lists the classes of one field in one period. */
  #listAreas(rows) {
    const whole = rows.reduce((sum, { area }) => sum + area, 0) || 1;
    const line = (tag, name, ...numbers) => h('tr', {}, h(tag, {}, name), numbers.map((text) => h(tag, { class: 'n' }, text)));
    const lines = rows.map(({ title, area }) => line('td', title, (area / 1e4).toFixed(2), ((100 * area) / whole).toFixed(1)));
    fill(this.#areas, h('table', {}, h('thead', {}, line('th', this.by, 'Hectares', 'Percent')), h('tbody', {}, lines)));
  }

  #style({ value, valid }, number) {
    const { low, high, colours } = this.scale;
    const place = Math.round(((value - low) / (high - low)) * (colours.length - 1));
    const isChosen = number === this.#field;
    return {
      color: isChosen ? ink('--n0') : '#fff',
      weight: isChosen ? 4 : 1.5,
      fillColor: value === undefined ? ink('--faint') : colours[Math.max(0, Math.min(colours.length - 1, place))],
      fillOpacity: value === undefined || valid < enough ? 0.25 : 0.9,
    };
  }

  /** Adds the curve of a field to the chart, or takes it away. */
  #compare(field) {
    const number = Number(field);
    const rest = this.#others.filter((other) => other !== number);
    this.#others = rest.length < this.#others.length ? rest : [...rest, number].slice(-most.curves);
    this.#other.value = '';
    this.#plot();
  }

  #rows(field) {
    return Array.from({ length: this.values.length / this.#fields }, (_, place) => {
      const row = this.values[place * this.#fields + field];
      const { time, value, valid: share } = row;
      return { time, value, share, label: period(row), why: row.reason === 'absent' ? 'not in this zone' : reasons[row.reason], isChosen: place === this.#period };
    });
  }

  /** The values of the chosen field, and of those that it is compared with. */
  #plot() {
    const name = `${this.#index.value.toUpperCase()} ${this.#column.value}`;
    const fields = [this.#field, ...this.#others.filter((other) => other !== this.#field)];
    const curves = fields.map((field, place) => ({
      name: this.values[field].field,
      rows: this.#rows(field),
      colour: `var(--n${place})`,
    }));
    const keys = curves.map((curve, place) => {
      const words = [h('i', { class: 'swatch', style: { background: curve.colour } }), ` ${curve.name}`];
      const remove = { type: 'button', class: 'quiet small', title: 'Remove', onclick: () => this.#compare(fields[place]) };
      return place ? h('button', remove, words, ' ×') : h('h2', {}, fields.length > 1 ? words : curve.name);
    });
    const hasDoubts = curves.some(({ rows }) => rows.some(isDoubtful));
    fill(
      this.#curve,
      h('div', { class: 'curves' }, keys),
      chart(name, curves, 190),
      hasDoubts && h('p', { class: 'small soft' }, 'Hollow points are dates on which less than half of the zone was clear.'),
    );
    fill(this.#numbers, table(name, curves[0].rows));
  }
}
