// @ts-check
// Keeps the texts of the form across reloads and visits to other pages, even if they are invalid.

/** @typedef {Record<string, string[]>} Values by the names of the fields */

const key = 'arbutus.new';

/**
 * A draft that exceeds the browser's storage, as thousands of zones do. It lasts until a reload.
 * @type {Values | undefined}
 */
let oversized;

/** @param {HTMLInputElement} field */
const isChoice = (field) => field.type === 'checkbox' || field.type === 'radio';

/** @param {HTMLFormElement} form */
const namedFields = (form) =>
  /** @type {HTMLInputElement[]} */ ([...form.elements]).filter(({ name }) => name);

/** @returns {Values} */
export const storedDraft = () => oversized ?? JSON.parse(sessionStorage.getItem(key) ?? '{}');

export const survivesReload = () => !oversized;

/** Opens the sections around a field, because a value that affects the job must be in sight. */
export function disclose(/** @type {Element} */ field) {
  const section = field.parentElement?.closest('details');
  if (!section) return;
  section.open = true;
  disclose(section);
}

/**
 * Sets the fields that have a given value, and brings those that change into sight.
 * @param {HTMLFormElement} form
 * @param {Values} given
 */
export function fillForm(form, given) {
  for (const field of namedFields(form).filter(({ name }) => given[name])) {
    const [values, { checked, value }] = [given[field.name], field];
    if (isChoice(field)) field.checked = values.includes(value);
    else if (value !== (values[0] ?? '')) field.value = values[0] ?? '';
    if (field instanceof HTMLSelectElement && field.selectedIndex < 0) field.value = value;
    if (field.checked !== checked || field.value !== value) disclose(field);
  }
}

/**
 * Fills a form, and stores its values after each input.
 * @param {HTMLFormElement} form
 * @param {Values} given
 * @returns {() => Values} stores and returns the values, for changes that cause no event
 */
export function keepDraft(form, given) {
  fillForm(form, given);
  const keep = () => {
    // Unlike FormData, this includes the disabled fields.
    /** @type {Values} */
    const values = {};
    for (const field of namedFields(form)) {
      values[field.name] ??= [];
      // The catalogues may not be listed yet.
      if (field.tagName === 'SELECT' && !field.children.length) values[field.name] = given[field.name] ?? [];
      else if (field.checked || !isChoice(field)) values[field.name].push(field.value);
    }
    try {
      sessionStorage.setItem(key, JSON.stringify(values));
      oversized = undefined;
    } catch {
      sessionStorage.removeItem(key);
      oversized = values;
    }
    return values;
  };
  form.addEventListener('input', keep);
  keep();
  return keep;
}
