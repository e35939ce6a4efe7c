// @ts-check
// Keeps the texts of the form across reloads and visits to other pages, even if they are invalid.

const key = 'arbutus.new';

/** @param {HTMLInputElement} field */
const isChoice = (field) => field.type === 'checkbox' || field.type === 'radio';

/** @returns {Record<string, string[]>} the values by the names of the fields */
export const storedDraft = () => JSON.parse(sessionStorage.getItem(key) ?? '{}');

/** Opens the sections around a field, because a value that affects the job must be in sight. */
export function disclose(/** @type {Element} */ field) {
  const section = field.parentElement?.closest('details');
  if (!section) return;
  section.open = true;
  disclose(section);
}

/**
 * Fills a form, and stores its values after each input.
 * @param {HTMLFormElement} form
 * @param {Record<string, string[]>} given
 * @returns {() => void} stores the values, for changes that cause no event
 */
export function keepDraft(form, given) {
  const fields = () => /** @type {HTMLInputElement[]} */ ([...form.elements]).filter(({ name }) => name);
  for (const field of fields().filter(({ name }) => given[name])) {
    const [values, { checked, value }] = [given[field.name], field];
    if (isChoice(field)) field.checked = values.includes(value);
    else field.value = values[0] ?? '';
    if (field instanceof HTMLSelectElement && field.selectedIndex < 0) field.value = value;
    if (field.checked !== checked || field.value !== value) disclose(field);
  }
  const keep = () => {
    // Unlike FormData, this includes the disabled fields.
    /** @type {Record<string, string[]>} */
    const values = {};
    for (const field of fields()) {
      values[field.name] ??= [];
      const isUnlisted = field.tagName === 'SELECT' && !field.children.length;
      if (isChoice(field) ? field.checked : !isUnlisted) values[field.name].push(field.value);
    }
    // The catalogues may not be listed yet.
    if (!values.service.length) values.service = given.service ?? [];
    try {
      sessionStorage.setItem(key, JSON.stringify(values));
    } catch {
      // Thousands of zones exceed the browser's storage. The form then works without a stored draft.
      sessionStorage.removeItem(key);
    }
  };
  form.addEventListener('input', keep);
  keep();
  return keep;
}
