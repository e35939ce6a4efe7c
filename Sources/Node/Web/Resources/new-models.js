// @ts-check
// The trained models of a new job. A hidden input holds them as JSON, so the draft of the form keeps them.
import { amount, fill, h, say } from './dom.js';

/** In a request, this prefix precedes the bytes of a file. */
const inlinePrefix = 'data:;base64,';
/** The total size of the files that a request may embed, as for `arbutus submit`. */
const maxBytes = 8 << 20;

/** @param {string} source a path, a URL or an embedded file */
export const isEmbedded = (source) => source.startsWith(inlinePrefix);

/** @param {string} source */
const embeddedBytes = (source) => (isEmbedded(source) ? ((source.length - inlinePrefix.length) * 3) / 4 : 0);

/**
 * Returns the sources of a form's models by name, or undefined if it has none.
 * @param {HTMLFormElement} form
 * @returns {Record<string, string> | undefined}
 */
export function modelsOf(form) {
  const models = JSON.parse(String(new FormData(form).get('models') || '{}'));
  return Object.keys(models).length ? models : undefined;
}

/**
 * @param {File} file
 * @returns {Promise<string>}
 */
const embed = (file) =>
  new Promise((done, fail) => {
    const reader = new FileReader();
    reader.onload = () => done(inlinePrefix + (String(reader.result).split(',')[1] ?? ''));
    reader.onerror = () => fail(new Error(`${file.name} cannot be read. Choose it again.`));
    reader.readAsDataURL(file);
  });

/** The section of the form that lists, adds and removes models. */
export class ModelPicker {
  #value = h('input', { type: 'hidden', name: 'models' });
  #list = h('ul', { class: 'models' });
  #name = h('input', { autocomplete: 'off', spellcheck: false, placeholder: 'crop' });
  #problem = h('p', { class: 'error', role: 'alert' });
  #file = h('input', { type: 'file', accept: '.onnx', onchange: () => this.#add(this.#file.files[0]) });
  #path = h('input', {
    autocomplete: 'off',
    placeholder: '/data/forest.onnx',
    onchange: () => this.#add(this.#path.value.trim()),
  });
  element = h(
    'details',
    {},
    h('summary', {}, 'Trained models'),
    h(
      'div',
      { class: 'stack tight' },
      this.#list,
      h('p', { class: 'small soft' }, 'Call a model by its name in an expression: ', h('code', {}, 'class\u00a0=\u00a0crop()')),
      h('label', {}, 'Model name (default: the file name)', this.#name),
      h('label', {}, 'ONNX file', this.#file),
      h('label', {}, 'Or the path of a model on a node', this.#path),
      this.#problem,
      this.#value,
    ),
  );

  get #models() {
    return modelsOf(this.#value.form) ?? {};
  }

  /** Lists the models. Call it after a draft has been restored. */
  show() {
    const rows = Object.entries(this.#models).map(([name, source]) => {
      const size = amount(embeddedBytes(source), 'B');
      const origin = isEmbedded(source) ? h('a', { href: source, download: `${name}.onnx` }, `${name}.onnx, ${size}`) : source;
      const remove = { type: 'button', class: 'quiet small', 'aria-label': `Remove the model ${name}` };
      const button = h('button', { ...remove, onclick: () => this.#set(name, undefined) }, 'Remove');
      return h('li', { class: 'row' }, h('code', {}, `${name}()`), h('span', { class: 'small grow' }, origin), button);
    });
    fill(this.#list, rows);
    if (rows.length) this.element.open = true;
  }

  /** @param {File | string | undefined} source a file to embed, or a path */
  async #add(source) {
    if (!source) return;
    const fileName = typeof source === 'string' ? source.split('/').pop() ?? '' : source.name;
    const name = this.#name.value.trim() || fileName.replace(/\..*/, '').toLowerCase().replace(/\W/g, '_');
    const others = Object.entries(this.#models).filter(([other]) => other !== name);
    const used = others.reduce((sum, [, other]) => sum + embeddedBytes(other), 0);
    say(this.#problem, '');
    try {
      if (typeof source !== 'string' && used + source.size > maxBytes) {
        throw new Error(`Uploaded models may have 8 MiB in total. Copy ${fileName} to a node, and enter its path.`);
      }
      this.#set(name, typeof source === 'string' ? source : await embed(source));
      this.#name.value = this.#path.value = '';
    } catch (error) {
      say(this.#problem, /** @type {Error} */ (error).message);
    }
    this.#file.value = '';
  }

  /**
   * @param {string} name
   * @param {string | undefined} source undefined removes the model
   */
  #set(name, source) {
    this.#value.value = JSON.stringify({ ...this.#models, [name]: source });
    this.show();
    this.#value.dispatchEvent(new Event('change', { bubbles: true }));
  }
}
