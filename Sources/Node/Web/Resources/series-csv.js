// @ts-check
// Saves the time series of a pixel as a CSV file (RFC 4180).
import { h } from './dom.js';

/**
 * Quotes text where necessary. An apostrophe keeps spreadsheets from evaluating text as a formula.
 * @param {string | number | undefined} value
 */
function cell(value = '') {
  if (typeof value === 'number') return String(value);
  const text = /^[=+\-@\t\r]/.test(value) ? `'${value}` : value;
  return /[",\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

/**
 * @param {string} name of the index
 * @param {import('./series.js').Moment[]} rows
 * @param {{ lng: number, lat: number }} position
 * @returns {HTMLElement}
 */
export function csvButton(name, rows, { lng, lat }) {
  const [longitude, latitude] = [lng, lat].map((degrees) => Number(degrees.toFixed(7)));
  const onclick = () => {
    const lines = [
      ['date', name, 'status', 'scene', 'longitude', 'latitude'],
      ...rows.map((row) => [row.date, row.value ?? row.colour, row.why, row.title, longitude, latitude]),
    ];
    const text = lines.map((line) => `${line.map(cell).join(',')}\r\n`).join('');
    const href = URL.createObjectURL(new Blob([text], { type: 'text/csv' }));
    h('a', { href, download: `${name}_${lat.toFixed(5)}_${lng.toFixed(5)}.csv` }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60000);
  };
  return h('button', { type: 'button', class: 'small csv', onclick }, 'Download CSV');
}
