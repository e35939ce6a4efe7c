// @ts-check
// Finds and edits the threshold in the text of formulas. Pure.

/**
 * A comparison with a number, outside all brackets.
 * @typedef {object} Comparison
 * @property {string} operand
 * @property {string} operator
 * @property {number} value
 * @property {string} before the formula up to the operator
 * @property {string} after the formula after the number
 * @property {boolean} isAlone whether the formula has nothing else
 */

const comparison = /(<=?|>=?)\s*([-+−]?\s*(?:\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?)(?=\s*$|\s+(?:and|or|where)\b)/gi;

/**
 * Returns the last comparison of a formula with a number.
 * @param {string} formula
 * @returns {Comparison | undefined}
 */
export function comparisonOf(formula) {
  let depth = 0;
  const outer = formula.replace(/"[^"]*"|[^]/g, (part) => {
    if ('(['.includes(part)) depth += 1;
    const isInner = depth > 0 || part.length > 1;
    if (')]'.includes(part)) depth -= 1;
    return isInner ? '_'.repeat(part.length) : part;
  });
  const found = [...outer.matchAll(comparison)].at(-1);
  if (!found) return undefined;
  const { 0: text, 1: operator, 2: number, index = 0 } = found;
  const start = /^.*\b(?:and|or|not|where)\b/i.exec(outer.slice(0, index))?.[0].length ?? 0;
  const [before, after] = [formula.slice(0, index), formula.slice(index + text.length)];
  const value = Number(number.replace('−', '-').replaceAll(' ', ''));
  return {
    operand: before.slice(start).trim(),
    operator,
    value,
    before,
    after,
    isAlone: !start && !after.trim(),
  };
}

/**
 * Changes the comparison of an output in lines of the form `name = formula`.
 * @param {string} text
 * @param {string} output
 * @param {{ operator?: string, value?: number }} change
 */
export const withThreshold = (text, output, change) =>
  text.replace(/^([^=\n]*)=(.*)$/gm, (line, name, formula) => {
    const found = name.trim() === output && comparisonOf(formula);
    if (!found) return line;
    const { before, operator, value, after } = { ...found, ...change };
    return `${name}=${before}${operator} ${value}${after}`;
  });

/**
 * Adds a condition on an output to the lines.
 * @param {string} text
 * @param {import('./preview-loader.js').Preview} preview
 * @param {string | undefined} select the compositing method
 */
export function withCondition(text, { output, outputs, isOverTime, histogram, legend }, select) {
  // A condition on single scenes would itself be composited, and a median of yes and no is neither.
  const isStatistic =
    !isOverTime && /^(median|mean|min|max|sum|std|count|slope|sen|kendall|mode|p\d+)$/.test(select ?? '');
  const [low = 0, high = 0] = histogram?.usual ?? [];
  const isLoss = ['difference', 'slope'].includes(legend.kind ?? '') && -low > high;
  const hasZero = (histogram?.low ?? 0) < 0 && (histogram?.high ?? 0) > 0;
  const value = Number((isLoss ? low / 2 : hasZero ? 0 : (low + high) / 2).toPrecision(2));
  let name = `${output}_${isLoss ? 'low' : 'high'}`;
  while (outputs.includes(name)) name += '2';
  const line = `${name} = ${isStatistic ? `${select}(${output})` : output} ${isLoss ? '<' : '>'} ${value}`;
  return `${text.trimEnd()}\n${line}`.trimStart();
}

/**
 * Returns the request whose output has the values that a condition compares.
 * @param {Record<string, any>} inputs
 * @param {string} output
 * @param {string} operand
 */
export function operandRequest(inputs, output, operand) {
  /** @type {import('./new-formulas.js').Formula[]} */
  const all = inputs.expressions;
  const earlier = all.slice(
    0,
    all.findIndex(({ name }) => name === output),
  );
  const expressions = [...earlier, { name: output, formula: operand }];
  return { ...inputs, expressions, type: undefined, range: undefined, colormap: undefined };
}
