// What the fields of a form say, kept while their reader is on another page or reloads this one.

/** Fields that say something by being chosen. */
const isChoice = (field) => field.type === 'checkbox' || field.type === 'radio';

/** Thousands of fields are more than a browser stores. The form then works without a draft. */
function store(key, draft) {
  try {
    sessionStorage.setItem(key, JSON.stringify(draft));
  } catch {
    sessionStorage.removeItem(key);
  }
}

/**
 * @param {HTMLFormElement} form
 * @param {string} key a name in the tab's storage
 * @param {Record<string, string[]>} [given] values in place of those that were kept
 */
export function keepDraft(form, key, given) {
  const fields = () => [...form.elements].filter((field) => field.name);
  const kept = given ?? JSON.parse(sessionStorage.getItem(key) ?? 'null');
  for (const field of kept ? fields() : []) {
    const values = kept[field.name];
    if (!values) continue;
    const before = isChoice(field) ? field.checked : field.value;
    if (isChoice(field)) field.checked = values.includes(field.value);
    else if (field.tagName !== 'SELECT' || [...field.options].some((one) => one.value === values[0])) {
      [field.value] = values;
    }
    // What decides must not be out of sight.
    const isOther = before !== (isChoice(field) ? field.checked : field.value);
    for (let part = isOther && field.closest('details'); part; part = part.parentElement.closest('details')) {
      part.open = true;
    }
  }
  const keep = () => {
    const draft = {};
    for (const field of fields()) {
      draft[field.name] ??= [];
      if (!isChoice(field) || field.checked) draft[field.name].push(field.value);
    }
    store(key, draft);
  };
  form.addEventListener('input', keep);
  form.addEventListener('change', keep);
  if (given) store(key, given);
  return { keep, isRestored: kept !== null, service: kept?.service?.[0] };
}
