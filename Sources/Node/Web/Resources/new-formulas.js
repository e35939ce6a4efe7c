// @ts-check
// What the form needs to know about the text of formulas. Only the node parses them.
import { endsOf } from './period.js';

/**
 * @typedef {{ name: string, formula: string }} Formula
 * @typedef {{ indices?: string[], expressions?: Formula[], lets?: Formula[], rgb?: string[] }} Outputs
 */

/** @param {Outputs} inputs */
const textOf = ({ expressions, lets }) =>
  [lets, expressions]
    .flat()
    .map((line) => line?.formula ?? '')
    .join('\n');

/**
 * Returns the names and periods in the formulas. Numbers and operators have no effect on a search.
 * @param {Outputs} inputs
 */
export const termsOf = (inputs) =>
  [...new Set(textOf(inputs).match(/\[[^\]]*\]|"[^"]*"|[\p{L}_][\p{L}\w]*/gu))].sort();

/**
 * Returns the periods in brackets, as STAC intervals.
 * @param {Outputs} inputs
 */
export function bracketsOf(inputs) {
  const spans = termsOf(inputs).filter((term) => /^\[\s*(\d{4}|\.\.)/.test(term));
  return spans.map((term) => {
    const [first, last] = endsOf(term.slice(1, -1));
    return `${first ? `${first}T00:00:00Z` : '..'}/${last ? `${last}T23:59:59Z` : '..'}`;
  });
}

/**
 * Returns a request whose formulas read all dates, in place of the periods in their brackets.
 * @param {Outputs} inputs
 */
export function withoutBrackets(inputs) {
  const [expressions, lets] = [inputs.expressions, inputs.lets].map((lines) =>
    lines?.map((line) => ({ ...line, formula: line.formula.replace(/\[\s*(\d{4}|\.\.)[^\]]*\]/g, '') })),
  );
  return { ...inputs, expressions, lets, type: undefined };
}

/**
 * Returns the output to preview after an edit: one that is new or changed, or else the one that is shown.
 * @param {Outputs | undefined} before
 * @param {Outputs} after
 * @param {string | undefined} shown
 */
export function editedOutput(before, after, shown) {
  const [old, now] = [before ?? {}, after].map(({ indices, expressions, rgb }) => {
    const plain = [indices ?? []].flat().map((name) => ({ name, formula: '' }));
    const colours = rgb ? [{ name: 'rgb', formula: String(rgb) }] : [];
    return new Map([colours, expressions ?? [], plain].flat().map((line) => [line?.name, line?.formula]));
  });
  const edited = [...now.keys()].filter((name) => old.get(name) !== now.get(name));
  // An output that builds on the edited one has changed too.
  const words = (shown && now.get(shown)?.match(/\w+/g)) || [''];
  if (edited.length && edited.every((name) => old.has(name) && words.includes(name))) return shown;
  // A later formula usually builds on the earlier ones.
  const last = edited.filter((name) => now.get(name)).at(-1) ?? edited[0];
  return last ?? (shown && old.has(shown) && !now.has(shown) ? undefined : shown);
}

/**
 * Finds the part of a field's text that an error message is about.
 * @param {string} text a condition, or lines of the form `name = formula`
 * @param {string} message
 * @returns {[number, number] | undefined} the start and the end; they are equal where something is missing
 */
export function locateMistake(text, message) {
  const syntax = /expression "(.*?)(…?)" at character (\d+)/.exec(message);
  if (syntax) {
    const [, quoted, cut, character] = syntax;
    const lines = [...text.matchAll(/^([^=<>!\n]*=(?!=))?[ \t]*(.*)$/gm)];
    const found = lines.filter(([, , formula]) =>
      cut ? formula.startsWith(quoted) : formula.trim() === quoted,
    );
    // Long formulas that begin alike cannot be told apart.
    if (new Set(found.map((line) => line[2])).size !== 1) return undefined;
    const [{ 0: line, 2: formula, index = 0 }] = found;
    const rest = formula.slice(Number(character) - 1);
    const start = index + line.length - rest.length;
    return [start, start + (/^(\w+|\S)/.exec(rest)?.[0].length ?? 0)];
  }
  // Other messages quote a name or a line. The name of an output only says which formula is meant.
  // A misspelled name may also pass for a band that the scenes lack.
  const bands = /no (?:scene with|band) (\w+(?:, \w+)*)/.exec(message)?.[1].split(', ') ?? [];
  for (const quoted of [...bands, ...[...message.matchAll(/["“](.+?)["”]/g)].map((match) => match[1])]) {
    const escaped = quoted.replace(/[^\w\s]/g, '\\$&');
    const start = text.search(new RegExp(`(?<!\\w)${escaped}(?!\\w|\\s*=[^=])`));
    if (start >= 0) return [start, start + quoted.length];
  }
  return undefined;
}
