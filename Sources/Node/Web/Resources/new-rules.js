// The rules of a new mosaic: a field for each, a word on what it does, and beside it what is wrong with it.
import { h, say } from './dom.js';
import { send } from './api.js';
import { bandsOf } from './new-bands.js';
import { disclose } from './new-draft.js';
import { channelFields, rgbOf } from './new-false-colour.js';
import { locateMistake } from './new-formulas.js';
import { markMistake } from './new-mistake.js';
import { modelsOf } from './new-models.js';
import { layersOf } from './new-result-layers.js';

const number = (text) => {
  // A thousand in one language, and one in the next.
  if (/^[-−+]?[1-9]\d{0,2}((,\d{3})+|(\.000)+)$/.test(text))
    throw new Error(`Write ${text.replace(/[.,]/g, '')}, or use a decimal point, such as 1.5.`);
  const value = Number(text.replace(',', '.').replace('−', '-'));
  if (Number.isNaN(value)) throw new Error('Enter a number, such as 10.');
  return value;
};

/** `0 to 0.8`, `0, 0.8` */
const numbers = (text) => {
  const found = text.replaceAll('−', '-').match(/[-+]?\d*\.?\d+(?:e[-+]?\d+)?/gi) ?? [];
  if (found.length !== 2) throw new Error('Enter two numbers, such as 0 to 0.8.');
  return found.map(Number);
};

/** `red=1, nir=4` */
const pairs = (text) =>
  Object.fromEntries(
    text.split(/[,;\n]/).map((part) => {
      const [name, value] = part.split('=').map((word) => word.trim());
      if (!/^\d+$/.test(value)) throw new Error('Enter band names and numbers, such as red=1, nir=4.');
      return [name, Number(value)];
    }),
  );

/** `sr = nir / red`, one a line. */
const formulas = (text) =>
  text
    .split('\n')
    .filter((line) => line.trim())
    .map((line) => {
      const at = line.indexOf('=');
      if (at < 1) throw new Error(`Write “${line.trim()}” as name = formula, such as sr = nir / red.`);
      return { name: line.slice(0, at).trim(), formula: line.slice(at + 1).trim() };
    });

const names = (text) => text.split(',').map((name) => name.trim());

/** How what is typed becomes a value of the request; other fields hold a number or a text. */
const readers = {
  expressions: formulas,
  lets: formulas,
  bands: pairs,
  range: numbers,
  keep: names,
  columns: names,
};

/** Rules that say nothing without fields. */
export const tableRules = ['field_id', 'keep', 'radius', 'pixels', 'columns', 'by'];

/** Stands in for an error that is shown at its formula. */
export const seeFormula = 'Correct the marked formula.';

export const formulaRules = ['expressions', 'lets', 'where'];

/** A field with its help, and a place for what is wrong with it. */
export function ruleField(name, label, hint, control) {
  const [id, help, problem] = [`rule-${name}`, `help-${name}`, `problem-${name}`];
  Object.assign(control, { id, name });
  control.setAttribute('aria-describedby', `${help} ${problem}`);
  return h(
    'div',
    { class: 'rule' },
    h('label', { for: id }, label),
    control,
    h('p', { class: 'small soft', id: help }, hint),
    h('p', { class: 'error', id: problem, role: 'alert' }),
  );
}

/** The fields of the form that are rules, by their names in the request. */
export class Rules {
  /** The errors by field: the text that they are about, and the message of each source. */
  #errors = new Map();

  /**
   * @param {HTMLFormElement} form
   * @param {Record<string, string>} hints what each rule for overlapping scenes does
   */
  constructor(form, hints) {
    Object.assign(this, { form, hints });
    form.addEventListener('change', ({ target }) => {
      this.#adapt();
      const isChannel = channelFields.includes(target.name) || target.id === 'rgb-preset';
      const name = isChannel ? 'rgb' : ({ guide: 'select', class: 'mask' }[target.name] ?? target.name);
      if (['lets', 'models', 'layers', 'further'].includes(name)) this.#checkFormulas(name);
      // The name of a class output can be checked only with the whole request.
      if (!this.#problem(name) || name === 'by') return;
      this.check(name);
      if (name === 'expressions') for (const other of ['select', 'rgb']) this.check(other);
    });
    form.addEventListener('restored', () => this.#adapt());
    form.addEventListener('bands', () => this.#checkFormulas());
    this.#adapt();
  }

  /** Checks the formulas again, because the names that they may use have changed. */
  #checkFormulas(except) {
    for (const name of [...formulaRules, 'rgb']) if (name !== except) this.check(name);
  }

  #problem(name) {
    return this.form.querySelector(`#problem-${name}`);
  }

  /** Shows what belongs to a choice, and what the choice does. */
  #adapt() {
    const { select, mask } = this.form.elements;
    this.form.querySelector('.guide').hidden = !select.value.endsWith(':');
    this.form.querySelector('.classes').hidden = mask.value !== 'own';
    say(this.form.querySelector('#help-select'), this.hints[select.value]);
  }

  /**
   * A value as the request has it; undefined where the field says nothing.
   * @param {string} name
   * @throws {Error} a sentence for what cannot be read
   */
  value(name) {
    const field = this.form.elements[name];
    if (name === 'rgb') return rgbOf(this.form);
    if (name === 'mask') {
      if (field.value !== 'own') return field.value || undefined;
      if (this.value('mask_file'))
        throw new Error('Classes cannot be selected for a custom mask file. Choose “clouds, shadows”.');
      const chosen = [...this.form.querySelectorAll('input[name=class]:checked')];
      if (!chosen.length) throw new Error('Select at least one class, or choose “no mask”.');
      return chosen.map((one) => Number(one.value));
    }
    if (field.type === 'checkbox') return field.checked === field.defaultChecked ? undefined : field.checked;
    const text = field.value.trim();
    if (!text) return undefined;
    if (name === 'select' && text.endsWith(':')) return text + this.form.elements.guide.value.trim();
    return readers[name]?.(text) ?? (field.inputMode === 'decimal' ? number(text) : text);
  }

  /**
   * The values of all rules that say something.
   * @returns {object}
   * @throws {Error} a sentence, which also stands beside the field
   */
  values() {
    const values = {};
    for (const place of this.form.querySelectorAll('.rule > .error')) {
      const name = place.id.replace('problem-', '');
      this.#record(name, {});
      try {
        const value = this.value(name);
        if (value !== undefined) values[name] = value;
      } catch (error) {
        this.#complain(name, error.message);
        throw formulaRules.includes(name) ? new Error(seeFormula) : error;
      }
    }
    return values;
  }

  /** What the node needs to know besides to judge a rule for overlapping scenes. */
  #company(rule) {
    const own = this.value('expressions')?.find(({ name }) => rule.endsWith(`:${name}`));
    return own && { expressions: [own], ...this.#scope(own) };
  }

  /**
   * The variables, layers and models that some formulas may name. The check needs no model files, and refuses a
   * model that no formula calls.
   */
  #scope(formulas) {
    const calls = JSON.stringify([formulas, this.value('lets')]).toLowerCase().match(/\w+(?=\s*\()/g);
    const names = Object.keys(modelsOf(this.form) ?? {}).filter((name) => calls?.includes(name.toLowerCase()));
    const models = names.length ? Object.fromEntries(names.map((name) => [name, `/${name}.onnx`])) : undefined;
    const { layers } = JSON.parse(this.form.elements.further.value.trim() || '{}');
    const all = layers ? { ...layersOf(this.form), ...layers } : layersOf(this.form);
    return { lets: this.value('lets'), models, layers: all };
  }

  /** Tells the check which bands the scenes have. With a scene in the request, it accepts any name. */
  #bands() {
    const { way, linked, collection } = this.form.elements;
    if (way.value === 'paths' || linked.value || collection.dataset.bands === 'unknown') return { scenes: ['-'] };
    return { bands: Object.fromEntries(bandsOf(this.form).map((name, place) => [name, place + 1])) };
  }

  /**
   * Shows an error at the formula that it is about.
   * @param {string} message an empty one removes the former error of this source
   * @param {'previewed' | 'searched' | 'planned'} source
   * @returns {boolean} whether a formula has the error
   */
  blame(message, source) {
    const culprit = formulaRules.find((name) => locateMistake(this.form.elements[name].value, message));
    for (const name of formulaRules) this.#record(name, { [source]: name === culprit ? message : '' });
    if (culprit) disclose(this.form.elements[culprit]);
    return Boolean(culprit);
  }

  /** The text to which an error of a rule refers. */
  #text(name) {
    const { elements } = this.form;
    if (name !== 'rgb') return elements[name].value;
    return elements.rgb.checked ? channelFields.map((channel) => elements[channel].value).join('\n') : '';
  }

  #complain(name, text) {
    this.#record(name, { checked: text });
  }

  /** Shows the errors of a field, and drops those about a former text. */
  #record(name, news) {
    const [field, known] = [this.form.elements[name], this.#errors.get(name)];
    const value = this.#text(name);
    const errors = { ...(known?.value === value && known), ...news, value };
    this.#errors.set(name, errors);
    // A search takes a misspelt name for a band, so its error is about a consequence.
    const correction = errors.checked?.includes('unknown band') && errors.checked;
    const message = correction || errors.previewed || errors.checked || errors.searched || errors.planned || '';
    const text = message.replace('invalid request body: ', '');
    // The mark shows which formula is meant.
    const brief = text.replace(/^cannot read expression ".*?" at (?=character)/, 'At ');
    say(this.#problem(name), locateMistake(field.value, text) ? brief : text);
    if (formulaRules.includes(name)) markMistake(field, text);
    if (text) field.setAttribute('aria-invalid', 'true');
    else field.removeAttribute('aria-invalid');
  }

  /** Asks the node about a single value: whatever it finds wrong is wrong with this field. */
  async check(name) {
    const inputs = {};
    try {
      inputs[name] = this.value(name);
      if (tableRules.includes(name)) inputs.fields = 'fields';
      if (name === 'fill') Object.assign(inputs, { step: this.value('step'), each: this.value('each') });
      // Otherwise a mistake in an expression would be shown at the channels, too.
      const isNamed = (one) => inputs.rgb?.join().split(/\W/).includes(one.name);
      if (name === 'where' || (inputs.rgb && this.value('expressions')?.some(isNamed)))
        inputs.expressions = this.value('expressions');
      if ([...formulaRules, 'rgb'].includes(name)) Object.assign(inputs, this.#scope(inputs), this.#bands());
      if (name === 'select') Object.assign(inputs, this.#company(inputs.select));
    } catch (error) {
      // Another field that cannot be read shows its own error.
      this.#complain(name, name in inputs ? '' : error.message);
      return;
    }
    const asked = JSON.stringify(inputs);
    this.asked = { ...this.asked, [name]: asked };
    const value = this.#text(name);
    let problem = '';
    try {
      if (inputs[name] !== undefined) await send('/processes/mosaic/check', { inputs });
    } catch (error) {
      if (error.status !== 400) return;
      problem = error.message.replace('invalid request body: ', '').replace(/^“[^”]+” /, '');
    }
    if (this.asked[name] === asked && this.#text(name) === value) this.#complain(name, problem);
  }
}
