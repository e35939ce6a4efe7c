// @ts-check
// Chooses the colours in which the zones of a table are painted.

/** The columns whose values have the range of the index itself. */
const indexColumns = /^(mean|min|max|mode|p\d+)$/;

/**
 * Returns the colours for one column of a table. A built-in index keeps its own. Other values get no green,
 * which readers take for growth: they get the colours of a change, whose middle is zero, or its upper half
 * if no value is negative.
 * @param {string} name of the output
 * @param {string} column
 * @param {(number | undefined)[]} values
 * @param {object} offers the response of `/indices`
 * @param {import('./legend.js').Index[]} offers.indices
 * @param {{ name: string, colours: string[] }[]} offers.colormaps
 * @returns {import('./legend.js').Index}
 */
export function scaleOf(name, column, values, { indices, colormaps }) {
  const builtIn = indices.find((index) => index.name === name);
  if (builtIn && indexColumns.test(column)) return { ...builtIn, title: `${builtIn.title}: ${column}` };
  let [low, high] = [Infinity, -Infinity];
  for (const value of values) {
    if (value !== undefined) [low, high] = [Math.min(low, value), Math.max(high, value)];
  }
  const isSigned = low < 0;
  if (isSigned) [low, high] = [Math.min(low, -high), Math.max(-low, high)];
  else if (!(low < high)) [low, high] = [0, high > 0 ? high : 1];
  const ramp = colormaps.find((map) => map.name === 'diverging')?.colours ?? [];
  const colours = isSigned ? ramp : ramp.slice(Math.floor(ramp.length / 2));
  return { name, title: `${name.toUpperCase()}: ${column}`, low, high, colours };
}
