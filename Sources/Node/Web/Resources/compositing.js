// @ts-check
// Which outputs of a request depend on its compositing method. A statistic over time replaces the method.

/** @typedef {{ name: string, formula: string }} Formula */

const statistic =
  /^(mean|median|min|max|sum|std|count|mode|earliest|latest|p\d\d?|slope|sen|kendall|welch)$/;

/**
 * Returns the names in a formula, and whether it calls a statistic over time.
 * @param {string} formula
 */
function scan(formula) {
  const words = [...(formula.toLowerCase().match(/[\p{L}_][\p{L}\w]*|[(),]/gu) ?? [])];
  /** @type {string[]} */
  const open = [];
  let hasStatistic = false;
  for (const [at, word] of words.entries()) {
    if (word === '(') open.push(words[at - 1] ?? '');
    else if (word === ')') hasStatistic = statistic.test(open.pop() ?? '') || hasStatistic;
    // With two arguments, these functions compare values of the same date.
    else if (word === ',' && /^(min|max)$/.test(open.at(-1) ?? '')) open[open.length - 1] = '';
  }
  return { words, hasStatistic };
}

/**
 * Returns the names of the expressions on which the compositing method certainly has no effect.
 * @param {Record<string, any>} inputs
 * @returns {string[]}
 */
export function uncomposited({ expressions, lets, step, fill, models }) {
  /** @type {Formula[]} */
  const all = [lets, expressions].flat().filter((line) => typeof line?.formula === 'string');
  const scanned = all.map(({ name, formula }) => ({ name, ...scan(formula) }));
  // Time steps, filled gaps, the features of models and area statistics are made of composites.
  const hasAreas = scanned.some(({ words }) => words.some((word) => word.startsWith('area_')));
  if (step || fill || hasAreas || Object.keys(models ?? {}).length) return [];
  const reduced = new Set(scanned.filter(({ hasStatistic }) => hasStatistic));
  // The loop also visits the formulas that it adds.
  for (const { name } of reduced) {
    for (const line of scanned) if (line.words.includes(String(name).toLowerCase())) reduced.add(line);
  }
  const names = [...reduced].map(({ name }) => name);
  return [expressions].flat().flatMap((line) => (names.includes(line?.name) ? [line.name] : []));
}

/**
 * Returns whether the compositing method may affect any output.
 * @param {Record<string, any>} inputs
 */
export function usesMethod(inputs) {
  const { length } = uncomposited(inputs);
  return Boolean(!length || length < inputs.expressions.length || inputs.indices?.length || inputs.rgb);
}
