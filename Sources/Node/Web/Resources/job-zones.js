// @ts-check
// Lists all zones of a job with their values. A long list gets a filter, and grows on request.
import { fill, h, say, scrollFrame } from './dom.js';
import { count } from './job-words.js';
import { outputTitle } from './legend.js';
import { matches } from './node-list.js';
import { isDoubtful } from './series-plot.js';
import { reasons } from './series.js';

/**
 * @typedef {import('./table-pivot.js').Pivot} Pivot
 * @typedef {import('./table-pivot.js').Column} Column
 * @typedef {import('./table-pivot.js').Row} Row
 * @typedef {{ output: string, period: number, zone: number, key: string }} Choice
 */

const rowsPerPage = 100;
const maxRowsWithoutFilter = 8;

/**
 * Says why a zone has no value.
 * @param {{ reason: string }} cell
 */
export const absenceText = ({ reason }) =>
  reason === 'absent' ? 'not in this zone' : Reflect.get(reasons, reason);

/** @param {import('./table-rows.js').FieldValue} cell */
function valueText(cell) {
  const { value, valid } = cell;
  if (value === undefined) return h('small', { class: 'soft' }, absenceText(cell));
  const size = Math.abs(value);
  const text = size && size < 0.001 ? value.toPrecision(3) : value.toFixed(size < 1e4 ? 4 : 0);
  const percent = Math.round(100 * valid);
  return [
    h('span', { class: isDoubtful({ value, share: valid }) ? 'soft' : '' }, text),
    percent < 100 && h('small', { class: 'soft' }, ` ${percent} % clear`),
  ];
}

export class ZoneList {
  /** @type {{ pivot: Pivot, choice: Choice, colour: (row: Row) => string | undefined } | undefined} */
  #shown;
  /** @type {{ column?: Column, sign: number } | undefined} Without one, the order is that of the file. */
  #order;
  #limit = rowsPerPage;
  #filter = h('input', { type: 'search', 'aria-label': 'Filter the zones', placeholder: 'Filter the zones' });
  #note = h('span', { class: 'small soft', role: 'status' });
  #more = h('button', { type: 'button', class: 'quiet small' }, 'Show more');
  #frame = scrollFrame('All zones');
  #tools = h('div', { class: 'row' }, this.#filter, this.#note, this.#more);
  element = h('div', { class: 'zones' }, this.#frame, this.#tools);

  /**
   * @param {string | undefined} by the output or layer whose classes have a row each
   * @param {(row: Row) => void} choose
   */
  constructor(by, choose) {
    this.by = by;
    this.choose = choose;
    this.#filter.addEventListener('input', () => this.#drawFromTop());
    this.#more.addEventListener('click', () => {
      this.#limit += rowsPerPage;
      this.#draw();
    });
  }

  /**
   * @param {Pivot} pivot
   * @param {Choice} choice what the map shows
   * @param {(row: Row) => string | undefined} colour of a row on the map
   */
  show(pivot, choice, colour) {
    const former = this.#shown?.choice;
    this.#shown = { pivot, choice, colour };
    this.#draw();
    if (former?.period === choice.period && former.output === choice.output) return;
    const heading = this.#frame.querySelector('thead .current');
    if (heading) this.#frame.scrollLeft = heading.offsetLeft + heading.offsetWidth - this.#frame.clientWidth;
  }

  #drawFromTop() {
    this.#limit = rowsPerPage;
    this.#draw();
    this.#frame.scrollTop = 0;
  }

  #draw() {
    if (!this.#shown) return;
    const { pivot } = this.#shown;
    const all = this.#order ? pivot.sorted(this.#order.column, this.#order.sign) : pivot.rows;
    const found = all.filter((row) => matches(`${row.name} ${this.by ? row.title : ''}`, this.#filter.value));
    const rows = found.slice(0, this.#limit);
    const focused = this.#frame.querySelector('button:focus')?.dataset.key;
    const head = [
      this.#heading(undefined, 'Zone'),
      this.by && h('th', { scope: 'col' }, this.by),
      pivot.columns.map((one) => this.#heading(one, `${outputTitle(one.output)} ${pivot.statistic}`)),
    ];
    const body = rows.map((row) => this.#row(row));
    fill(this.#frame, h('table', {}, h('thead', {}, h('tr', {}, head)), h('tbody', {}, body)));
    if (focused) this.#frame.querySelector(`[data-key="${focused}"]`)?.focus({ preventScroll: true });
    this.#filter.hidden = all.length <= maxRowsWithoutFilter && !this.#filter.value;
    this.#more.hidden = rows.length === found.length;
    const total = count(all.length, this.by ? 'row' : 'zone');
    const notes = [
      !this.#filter.hidden && (rows.length < all.length ? `${rows.length} of ${total}.` : `${total}.`),
      pivot.isPartial && 'Move the slider Date to see the other periods.',
    ];
    say(this.#note, notes.filter(Boolean).join(' '));
  }

  /** @param {Column} [column] */
  #classOf(column) {
    const { pivot, choice } = this.#shown ?? {};
    if (!column) return '';
    const isCurrent = column.output === choice?.output && column.period === choice.period;
    return isCurrent && pivot?.columns.length !== 1 ? 'n current' : 'n';
  }

  /**
   * @param {Column | undefined} column undefined for the names
   * @param {string} text
   */
  #heading(column, text) {
    const keyOf = (/** @type {Column | undefined} */ one) => (one ? `${one.output} ${one.period}` : 'names');
    const sign = this.#order && keyOf(this.#order.column) === keyOf(column) ? this.#order.sign : 0;
    const onclick = () => {
      this.#order = { column, sign: -sign || 1 };
      this.#drawFromTop();
    };
    const look = { type: 'button', class: 'plain', title: 'Sort', data: { key: keyOf(column) }, onclick };
    const direction = ['descending', 'none', 'ascending'][sign + 1];
    return h(
      'th',
      { scope: 'col', class: this.#classOf(column), 'aria-sort': direction },
      h('button', look, text),
      column?.title && h('small', {}, column.title),
    );
  }

  /** @param {Row} row */
  #row(row) {
    if (!this.#shown) return null;
    const { pivot, choice, colour } = this.#shown;
    const swatch = h('i', { class: 'swatch', style: { background: colour(row) ?? 'none' } });
    const data = { key: `zone ${row.zone} ${row.key}` };
    const look = { type: 'button', class: 'plain', title: row.name, data, onclick: () => this.choose(row) };
    return h(
      'tr',
      { 'aria-current': row.zone === choice.zone && row.key === choice.key && 'true' },
      h('th', { scope: 'row' }, h('button', look, swatch, row.name)),
      this.by && h('td', {}, row.title),
      pivot.columns.map((one) => h('td', { class: this.#classOf(one) }, valueText(pivot.cell(row, one)))),
    );
  }
}
