// @ts-check
// Completes the names in formulas. They come from the node and from the other fields of the form.
import { bandsOf, isAvailable } from './new-bands.js';
import { modelsOf } from './new-models.js';
import { layersOf } from './new-result-layers.js';
import { Suggestions } from './new-suggestions.js';

/**
 * @typedef {{ name: string, about: string, isCall?: boolean }} Name
 * @typedef {{ name: string, title: string }[]} Choices
 */

/** In these fields, each line has the form `name = formula`. */
const definingFields = ['lets', 'expressions'];

/**
 * Returns the start and the end of the word at the caret, unless no known name can stand there.
 * @param {string} text
 * @param {number} caret
 * @param {boolean} isDefining whether each line begins with a new name
 * @returns {[number, number] | undefined}
 */
export function wordAt(text, caret, isDefining) {
  const line = text.slice(0, caret).replace(/[^]*\n/, '');
  const typed = /[\w.]*$/.exec(line)?.[0] ?? '';
  const isEnclosed = /\[[^\]]*$/.test(line) || line.split('"').length % 2 === 0;
  if (isEnclosed || /^\d|\./.test(typed) || (isDefining && !line.includes('='))) return undefined;
  const rest = typed && /^\w*/.exec(text.slice(caret))?.[0];
  return [caret - typed.length, caret + (rest?.length ?? 0)];
}

/**
 * Returns the names that begin with a text, and then those in which a later word does.
 * @param {Name[]} names
 * @param {string} typed
 */
export function matching(names, typed) {
  const start = typed.toLowerCase();
  const first = names.filter(({ name }) => name.toLowerCase().startsWith(start));
  return [...new Set([...first, ...names.filter(({ name }) => name.toLowerCase().includes(`_${start}`))])];
}

/**
 * @param {string} text lines of the form `name = formula`
 * @returns {Name[]}
 */
const definitionsIn = (text) =>
  [...text.matchAll(/^[ \t]*(\w+)[ \t]*=(.*)$/gm)].map(([, name, formula]) => ({
    name,
    about: `= ${formula.trim()}`,
  }));

/**
 * Returns the variables and expressions that a formula may use. It cannot refer to itself or to later lines.
 * @param {HTMLFormElement} form
 * @param {HTMLTextAreaElement} field
 */
function definedBefore(form, field) {
  const data = new FormData(form);
  const place = definingFields.indexOf(field.name);
  const texts = definingFields.slice(0, place < 0 ? undefined : place).map((name) => data.get(name));
  if (place >= 0) texts.push(field.value.slice(0, field.selectionStart).replace(/.*$/, ''));
  return definitionsIn(texts.join('\n'));
}

/**
 * @param {HTMLFormElement} form
 * @param {{ indices: Choices, functions?: Choices }} offers
 * @returns {Name[]}
 */
function offeredNames(form, { indices, functions = [] }) {
  const usable = indices.filter(({ name }) => isAvailable(form, name));
  return [
    ...Object.entries(layersOf(form) ?? {}).map(([name, source]) => ({ name, about: `layer ${source}` })),
    ...usable.map(({ name, title }) => ({ name, about: title })),
    ...bandsOf(form).map((name) => ({ name, about: 'band' })),
    ...Object.keys(modelsOf(form) ?? {}).map((name) => ({ name, about: 'model', isCall: true })),
    ...functions.map(({ name, title }) => ({ name, about: title || 'function', isCall: true })),
  ];
}

/**
 * Replaces a word with a name.
 * @param {HTMLTextAreaElement} field
 * @param {[number, number]} word
 * @param {Name} name
 */
function insert(field, word, { name, isCall }) {
  const opening = isCall && field.value[word[1]] !== '(' ? '(' : '';
  field.setSelectionRange(...word);
  // Unlike setRangeText, this command keeps the browser's undo history.
  document.execCommand('insertText', false, formulaName(name) + opening);
}

/**
 * Quotes the name of a band if a formula requires that.
 * @param {string} name
 */
const formulaName = (name) => (/^[a-z_]\w*$/i.test(name) ? name : `"${name}"`);

/**
 * @param {HTMLFormElement} form
 * @param {Parameters<typeof offeredNames>[1]} offers
 * @param {string[]} fieldNames
 */
export function completeFormulas(form, offers, fieldNames) {
  for (const fieldName of fieldNames) {
    const field = /** @type {HTMLTextAreaElement} */ (form.elements.namedItem(fieldName));
    new Suggestions(field, 'Suggestions', (isAsked) => {
      const word = wordAt(field.value, field.selectionStart, definingFields.includes(fieldName));
      if (!word) return [];
      const typed = field.value.slice(word[0], field.selectionStart);
      const names = matching([...definedBefore(form, field), ...offeredNames(form, offers)], typed);
      const isComplete = names.some(({ name }) => name === field.value.slice(...word));
      if (!isAsked && (!typed || isComplete)) return [];
      return names.map((one) => ({
        name: one.isCall ? `${one.name}()` : one.name,
        about: one.about,
        accept: () => insert(field, word, one),
      }));
    });
  }
}
