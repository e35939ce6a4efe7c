/* global L */
// The tables of a job: a list of all zones, their map in the colours of a date, and the values of one over time.
import { h, fill, say } from './dom.js';
import { ask } from './api.js';
import { makeMap } from './basemap.js';
import { itemOf } from './downloads.js';
import { ZoneList, absenceText } from './job-zones.js';
import { landLayer } from './land-layer.js';
import { colourAt, legend } from './legend.js';
import { table } from './series.js';
import { chart, enough, isDoubtful } from './series-plot.js';
import { Pivot } from './table-pivot.js';
import { classesOf, numericColumns, ofClass, periodOf, valuesOf } from './table-rows.js';
import { scaleOf } from './table-scale.js';

/** Bytes of tables, and fields, that a browser shows quickly; further curves in a chart; outputs side by side. */
const most = { bytes: 20e6, fields: 20000, curves: 7, outputs: 12 };

/** A colour of the page, which a map's canvas has to be told. */
const ink = (name) => getComputedStyle(document.documentElement).getPropertyValue(name).trim();

const nameOf = ({ href }) => href.split('/').pop().slice(0, -'.csv'.length);

/** The part of a job's page that shows tables; empty and hidden for other jobs. */
export class JobTables {
  #map = null;
  #shapes = [];
  #fields = 0;
  #period;
  #field = 0;
  #isOpen = false;
  /** The tables that have been read. @type {import('./table-pivot.js').Table[]} */
  #tables = [];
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
      const [{ features }, offers] = await Promise.all([ask(`/jobs/${this.job}/fields`), ask('/indices')]);
      this.offers = offers;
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
    fill(
      this.#index,
      this.files.map((file) => h('option', { value: nameOf(file) }, nameOf(file).toUpperCase())),
    );
    fill(
      this.#name,
      features.map(({ id, properties }) => h('option', { value: id }, properties.field)),
    );
    fill(this.#other, h('option', { value: '' }, 'Add a zone…'), [...this.#name.children].map((one) => one.cloneNode(true)));
    const index = h('label', { hidden: this.files.length < 2 }, 'Index', this.#index);
    const field = h('label', {}, 'Zone', this.#name);
    const column = h('label', {}, 'Column', this.#column);
    const choices = h('div', { class: 'row' }, index, column, this.#dates, field, this.by && h('label', {}, 'Class', this.#class), this.#other);
    this.zones = new ZoneList(this.by, ({ zone, key }) => {
      [this.#field, this.#class.value] = [zone, key];
      this.#showClass();
    });
    fill(this.element, choices, this.zones.element, this.#areas, this.#curve, this.#box, this.#colours, this.#numbers, this.#problem);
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

  /** Reads all tables if they are few and small, so that they can be listed together, and else only one. */
  #read(name) {
    const size = this.files.reduce((sum, file) => sum + (file['file:size'] ?? 0), 0);
    const names = size <= most.bytes && this.files.length <= most.outputs ? this.files.map(nameOf) : [name];
    const read = async (one) => {
      const text = await ask(`/artifacts/${this.job}/${encodeURIComponent(one)}.csv`);
      return { name: one, groups: valuesOf(text, this.by) };
    };
    return Promise.all(names.map((one) => this.#tables.find((known) => known.name === one) ?? read(one)));
  }

  /** Shows the table of the chosen index. */
  async #load() {
    const name = this.#index.value;
    try {
      const tables = await this.#read(name);
      if (name !== this.#index.value) return;
      this.#tables = tables;
      this.groups = tables.find((one) => one.name === name).groups;
      if (tables.some(({ groups }) => groups.length % this.#fields)) throw new Error('This table cannot be shown here, because several zones have the same name. Download it instead.');
      say(this.#problem, '');
    } catch (error) {
      say(this.#problem, error.message);
      return;
    }
    fill(this.#class, classesOf(this.groups.flat()).map(([value, title]) => h('option', { value }, title)));
    const [chosen, columns] = [this.#column.value, numericColumns(this.groups, this.by)];
    fill(this.#column, columns.map((value) => h('option', { value }, value)));
    this.#column.value = columns.includes(chosen) ? chosen : columns[columns.indexOf('valid') + 1];
    this.#showClass();
  }

  /** Shows the rows of the chosen class, which are all rows of a table without classes. */
  #showClass() {
    this.values = ofClass(this.groups, this.#class.value, this.#column.value);
    this.scale = scaleOf(this.#index.value, this.#column.value, this.values.map(({ value }) => value), this.offers);
    fill(this.#colours, legend(this.scale));
    const last = Math.max(0, this.values.length / this.#fields - 1);
    this.#date.max = last;
    // With one period, the list of all zones says everything that a zone's curve and table would.
    for (const part of [this.#dates, this.#curve, this.#numbers]) part.hidden = last === 0;
    this.#other.hidden = last === 0 || this.#fields < 2;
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
    say(this.#dateText, periodOf(this.values[first]));
    this.#shapes.forEach((shape, number) => shape.setStyle(this.#style(this.values[first + number], number)));
    this.#shapes[this.#field]?.bringToFront();
    this.#plot();
    this.#listZones();
    if (this.by) this.#listAreas(this.groups[first + this.#field]);
  }

  #listZones() {
    const choice = { output: this.#index.value, period: this.#period, zone: this.#field, key: this.#class.value };
    const colour = ({ zone, key }) => {
      const { value } = this.values[this.#period * this.#fields + zone];
      return key === choice.key && value !== undefined ? colourAt(this.scale, value) : undefined;
    };
    this.zones.show(new Pivot(this.#tables, this.#fields, this.#column.value, this.#period), choice, colour);
  }

  /** Lists the classes of one field in one period. */
  #listAreas(rows) {
    const whole = rows.reduce((sum, { area }) => sum + area, 0) || 1;
    const line = (tag, name, ...numbers) => h('tr', {}, h(tag, {}, name), numbers.map((text) => h(tag, { class: 'n' }, text)));
    const lines = rows.map(({ title, area }) => line('td', title, (area / 1e4).toFixed(2), ((100 * area) / whole).toFixed(1)));
    fill(this.#areas, h('table', {}, h('thead', {}, line('th', this.by, 'Hectares', 'Percent')), h('tbody', {}, lines)));
  }

  #style({ value, valid }, number) {
    const isChosen = number === this.#field;
    return {
      color: isChosen ? ink('--ink') : '#fff',
      weight: isChosen ? 4 : 1.5,
      fillColor: value === undefined ? ink('--faint') : colourAt(this.scale, value),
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
      return { time, value, share, label: periodOf(row), why: absenceText(row), isChosen: place === this.#period };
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
