// @ts-check
// Arranges the tables of a job so that each zone has one row, and each output and period has one column.
import { classesOf, ofClass, periodOf } from './table-rows.js';

/**
 * @typedef {import('./table-rows.js').FieldValue} FieldValue
 * @typedef {{ name: string, groups: FieldValue[][] }} Table
 * @typedef {{ output: string, period: number, title: string }} Column
 * @typedef {{ zone: number, name: string, key: string, title: string }} Row `key` and `title` are of a class.
 */

/** A longer series is shown around the chosen period. */
const maxColumns = 24;

const collator = new Intl.Collator([], { numeric: true });

export class Pivot {
  /** @type {Column[]} */
  columns = [];
  /** @type {Row[]} */
  rows = [];

  /**
   * @param {Table[]} tables Those without the statistic are left out.
   * @param {number} zones their number
   * @param {string} statistic the name of a column of the tables, such as `mean`
   * @param {number} period the number of the chosen period
   */
  constructor(tables, zones, statistic, period) {
    const usable = tables.filter(({ groups }) => statistic in (groups[0]?.[0].cells ?? {}));
    this.groups = new Map(usable.map(({ name, groups }) => [name, groups]));
    this.zones = zones;
    this.statistic = statistic;
    /** Whether some periods have no column. */
    this.isPartial = false;
    const room = Math.max(1, Math.floor(maxColumns / usable.length));
    for (const { name, groups } of usable) {
      const count = groups.length / zones;
      const first = Math.max(0, Math.min(period - Math.floor(room / 2), count - room));
      this.isPartial ||= count > room;
      for (let place = first; place < Math.min(count, first + room); place += 1) {
        const title = count > 1 ? periodOf(groups[place * zones][0]) : '';
        this.columns.push({ output: name, period: place, title });
      }
    }
    for (let zone = 0; zone < zones && usable.length; zone += 1) {
      const all = this.columns.flatMap((column) => this.#group(zone, column));
      for (const [key, title] of classesOf(all)) this.rows.push({ zone, name: all[0].field, key, title });
    }
  }

  /**
   * @param {number} zone
   * @param {Column} column
   */
  #group(zone, { output, period }) {
    return this.groups.get(output)?.[period * this.zones + zone] ?? [];
  }

  /**
   * @param {Row} row
   * @param {Column} column
   * @returns {FieldValue}
   */
  cell({ zone, key }, column) {
    return ofClass([this.#group(zone, column)], key, this.statistic)[0];
  }

  /**
   * Returns the rows sorted by a column, or else by name. Rows without a value come last in both directions.
   * @param {Column | undefined} column
   * @param {number} sign 1 for ascending, and -1 for descending
   */
  sorted(column, sign) {
    if (!column) return [...this.rows].sort((a, b) => sign * collator.compare(a.name, b.name));
    const rank = (/** @type {Row} */ row) => sign * (this.cell(row, column).value ?? sign * Infinity);
    const ranked = this.rows.map((row) => ({ row, rank: rank(row) }));
    return ranked.sort((a, b) => a.rank - b.rank || 0).map(({ row }) => row);
  }
}
