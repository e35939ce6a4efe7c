// The rows of a table that a job has made (RFC 4180). Pure.

/** The cells of a text, row by row. */
function cellsOf(text) {
  const rows = [];
  // A cell in quotes, with two for one, or one without; then what ends it.
  const cell = /(?:"((?:[^"]|"")*)"|([^",\r\n]*))(,|\r?\n|$)/y;
  let row = [];
  while (cell.lastIndex < text.length || row.length) {
    const match = cell.exec(text);
    if (!match) break;
    row.push(match[1] === undefined ? match[2] : match[1].replaceAll('""', '"'));
    if (match[3] === ',') continue;
    rows.push(row);
    row = [];
  }
  return rows;
}

const middle = ({ from, to }) => (Date.parse(from) + Date.parse(to)) / 2;

/** @param {{ from: string, to: string }} row */
export const periodOf = ({ from, to }) => (from === to ? from : `${from} to ${to}`) || 'all dates';

/** Why a field has no value: what most of it is. */
function reason(row) {
  const shares = { masked: row.masked, nodata: row.no_data, outside: row.no_scene };
  const [[name, share]] = Object.entries(shares).sort((a, b) => Number(b[1]) - Number(a[1]));
  return Number(share) > 0 ? name : 'unknown';
}

/**
 * A field in a period.
 * @typedef {{ field: string, from: string, to: string, time: number, value?: number, valid: number,
 *   reason: string, key: string, title: string, area: number, cells: Record<string, string> }} FieldValue
 */

/**
 * Reads a table.
 * @param {string} text
 * @param {string} [by] the output or layer whose classes have a row each
 * @returns {FieldValue[][]} the rows of each field, period by period, with the fields in the same order
 */
export function valuesOf(text, by) {
  const [names = [], ...rows] = cellsOf(text);
  const values = rows.map((cells) => {
    const row = Object.fromEntries(names.map((name, place) => [name, cells[place] ?? '']));
    const key = by ? cells[names.indexOf('no_scene') + 1] : '';
    return {
      key,
      title: key === '' ? 'Unclassified' : `${key} ${row[`${by}_name`] ?? ''}`.trim(),
      area: Number(row.area),
      field: row.field,
      from: row.from,
      to: row.to,
      time: middle(row),
      cells: row,
      valid: Number(row.valid),
      reason: (row.mean ?? cells[names.indexOf('valid') + 1]) === '' ? reason(row) : 'valid',
    };
  });
  // Fields may share a name. The classes of one field ascend, and its unclassified row comes last.
  const rank = ({ key }) => (key === '' ? Infinity : Number(key));
  const groups = [];
  for (const row of values) {
    const last = groups.at(-1)?.at(-1);
    const continues = last && ['field', 'from', 'to'].every((name) => last[name] === row[name]) && rank(last) < rank(row);
    if (continues) groups.at(-1).push(row);
    else groups.push([row]);
  }
  return groups;
}

/**
 * Returns the keys and titles of the classes that occur in some rows, in ascending order. The unclassified
 * part comes last.
 * @param {FieldValue[]} rows
 */
export const classesOf = (rows) =>
  [...new Map(rows.map(({ key, title }) => [key, title]))].sort(([a], [b]) => (a === '') - (b === '') || a - b);

/**
 * Returns the names of the columns that hold numbers, apart from those that identify a row.
 * @param {FieldValue[][]} groups
 * @param {string} [by]
 */
export function numericColumns(groups, by) {
  const rows = groups.flat();
  const keys = ['field', 'from', 'to', ...(by ? [by, `${by}_name`] : [])];
  const names = Object.keys(rows[0]?.cells ?? {}).filter((name) => name === 'mean' || !keys.includes(name));
  return names.filter((name) => rows.every(({ cells }) => Number.isFinite(Number(cells[name]))));
}

/**
 * Returns the row of one class for each field and period, with the value of one column. There is no value
 * where the class is absent.
 * @param {FieldValue[][]} groups
 * @param {string} key
 * @param {string} column
 */
export const ofClass = (groups, key, column) =>
  groups.map((rows) => {
    const row = rows.find((one) => one.key === key);
    if (!row) return { ...rows[0], valid: 0, reason: 'absent' };
    const text = row.cells[column];
    return text ? { ...row, value: Number(text) } : { ...row, reason: row.reason === 'valid' ? 'unknown' : row.reason };
  });
