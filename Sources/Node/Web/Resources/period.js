// @ts-check
// Periods as requests write them: `2024`, `2024-06/2024-08`, `../2024-07-15`.

/**
 * The first and the last day of a period. An open end is empty.
 * @param {string} [period]
 */
export function endsOf(period = '..') {
  const [first, last = first] = period.trim().split('/');
  const [year, month = 12] = last.split('-').map(Number);
  const end = /^\d{4}(-\d\d)?$/.test(last) ? new Date(Date.UTC(year, month, 0)).toISOString() : last;
  return [`${first}-01-01`, end].map((text) => (/^\d/.test(text) ? text.slice(0, 10) : ''));
}
