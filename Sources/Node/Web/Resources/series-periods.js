// @ts-check
// Summarises the observations of a pixel in the two periods of a change.

/**
 * Returns the median before and after, or nothing unless there are two periods.
 * @param {{ time: number, value?: number }[]} rows
 * @param {string[]} brackets STAC intervals
 */
export function periodMedians(rows, brackets) {
  const periods = [...new Set(brackets)].sort();
  if (periods.length !== 2) return [];
  return periods.map((period, place) => {
    // An open end is NaN, which excludes nothing.
    const [start, end] = period.split('/').map(Date.parse);
    const values = rows
      .filter(({ time }) => !(time < start || time > end))
      .flatMap(({ value }) => value ?? []);
    const { length } = values.sort((a, b) => a - b);
    const median = length ? (values[(length - 1) >> 1] + values[length >> 1]) / 2 : undefined;
    return { name: place ? 'After' : 'Before', median, count: length };
  });
}
