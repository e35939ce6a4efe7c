// The rows of a table that a job has made (RFC 4180). Pure.

/** The cells of a text, row by row. */
function cellsOf(text) {
  const rows = [];
  // A cell in quotes, with two for one, or one without; then what ends it.
  const cell = /(?:"((?:[^"]|"")*)"|([^",\r\n]*))(,|\r?\n|$)/y;
  let row = [];
  while (cell.lastIndex < text.length) {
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

/** Why a field has no value: what most of it is. */
function reason(row) {
  const shares = { masked: row.masked, nodata: row.no_data, outside: row.no_scene };
  const [[name, share]] = Object.entries(shares).sort((a, b) => Number(b[1]) - Number(a[1]));
  return Number(share) > 0 ? name : 'unknown';
}

/**
 * A field in a period.
 * @typedef {{ field: string, from: string, to: string, time: number, value?: number, valid: number,
 *   reason: string }} FieldValue
 */

/**
 * Reads a table.
 * @param {string} text
 * @returns {FieldValue[]} period by period, each with all fields in the same order
 */
export function valuesOf(text) {
  const [names = [], ...rows] = cellsOf(text);
  return rows.map((cells) => {
    const row = Object.fromEntries(names.map((name, place) => [name, cells[place] ?? '']));
    return {
      field: row.field,
      from: row.from,
      to: row.to,
      time: middle(row),
      value: row.mean === '' ? undefined : Number(row.mean),
      valid: Number(row.valid),
      reason: row.mean === '' ? reason(row) : 'valid',
    };
  });
}
