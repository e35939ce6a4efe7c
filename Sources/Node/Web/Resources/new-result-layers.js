// @ts-check
// The option `layers`: finished results that formulas use by name. A hidden input holds them as JSON, so the
// draft of the form keeps them.
import { ask, send } from './api.js';
import { fill, h, say } from './dom.js';
import { isTrueColour, outputOf } from './legend.js';
import { dateScenes, listResults, mosaicsOf, namesOf } from './map-list.js';

/**
 * Returns the sources of a form's layers by name, or undefined if it has none.
 * @param {HTMLFormElement} form
 * @returns {Record<string, string> | undefined}
 */
export function layersOf(form) {
  const layers = JSON.parse(String(new FormData(form).get('layers') || '{}'));
  return Object.keys(layers).length ? layers : undefined;
}

/**
 * Returns the outputs that can be a layer: each single-band raster, and a whole series of months of the year.
 * @param {import('./legend.js').Index[]} rasters of a job
 */
export function layerOutputs(rasters) {
  const values = rasters.filter((raster) => !isTrueColour(raster));
  const monthly = values.filter(({ period }) => period?.startsWith('month-')).map(outputOf);
  return [...new Set([...monthly, ...values.map(({ name }) => name)])];
}

const option = (/** @type {string} */ value, text = value) => h('option', { value }, text);

/** The section of the form that lists, adds and removes layers. */
export class LayerPicker {
  #value = h('input', { type: 'hidden', name: 'layers' });
  #list = h('ul', {});
  #result = h('select', { onchange: () => this.#listOutputs() });
  #output = h('select', { disabled: true });
  #name = h('input', {
    autocomplete: 'off',
    spellcheck: 'false',
    value: 'base',
    onkeydown: (/** @type {KeyboardEvent} */ event) => {
      if (event.key !== 'Enter' || event.isComposing) return;
      event.preventDefault();
      this.#add();
    },
  });
  #button = h('button', { type: 'button', onclick: () => this.#add() }, 'Add the layer');
  #problem = h('p', { class: 'error', role: 'alert' });
  element = h(
    'details',
    { class: 'result-layers', ontoggle: () => this.element.open && this.#listResults() },
    h('summary', {}, 'Results as layers'),
    h(
      'div',
      { class: 'stack tight' },
      this.#list,
      h(
        'p',
        { class: 'small soft' },
        'Use a layer by its name in an expression: ',
        h('code', {}, 'anomaly = median(ndvi) - base'),
      ),
      h('label', {}, 'Finished job', this.#result),
      h(
        'div',
        { class: 'fields' },
        h('label', {}, 'Raster', this.#output),
        h('label', {}, 'Identifier in formulas', this.#name),
      ),
      h('div', { class: 'row' }, this.#button),
      this.#problem,
      this.#value,
    ),
  );

  get #layers() {
    return layersOf(this.#value.form) ?? {};
  }

  /** Lists the layers. Call it after a draft has been restored. */
  show() {
    const rows = Object.entries(this.#layers).map(([name, source]) => {
      const button = { type: 'button', class: 'quiet small', 'aria-label': `Remove ${name} from the inputs` };
      const onclick = () => {
        this.#set(name, undefined);
        this.#result.focus();
      };
      const remove = h('button', { ...button, onclick }, 'Remove');
      const origin = h('span', { class: 'small grow' }, source);
      return h('li', { class: 'row' }, h('code', {}, name), origin, remove);
    });
    fill(this.#list, rows);
    if (rows.length) this.element.open = true;
  }

  async #listResults() {
    try {
      const jobs = mosaicsOf(await listResults());
      await dateScenes(jobs);
      const rasters = jobs.filter(({ hasTables }) => !hasTables);
      const [titles, chosen] = [namesOf(rasters), this.#result.value];
      const options = rasters.map(({ name, jobID, state }) =>
        state === 'partial'
          ? option(`${jobID}+partial`, `${titles.get(jobID)} (with gaps)`)
          : option(name ?? jobID, titles.get(jobID)),
      );
      fill(this.#result, option('', options.length ? 'Choose…' : 'No job has rasters yet'), options);
      if (options.some(({ value }) => value === chosen)) this.#result.value = chosen;
    } catch (error) {
      say(this.#problem, `The results cannot be listed: ${/** @type {Error} */ (error).message}`);
    }
  }

  async #listOutputs() {
    const job = this.#result.value;
    fill(this.#output).disabled = true;
    say(this.#problem, '');
    if (!job) return;
    const answer = await ask(`/jobs/${job.replace('+partial', '')}/tasks`).catch((error) => error);
    if (job !== this.#result.value) return;
    const options = layerOutputs(answer.indices ?? []).map((name) => option(name));
    fill(this.#output, options).disabled = !options.length;
    if (answer instanceof Error) say(this.#problem, answer.message);
    else if (!options.length) say(this.#problem, 'A colour image cannot be a layer. Choose another job.');
  }

  async #add() {
    const [name, source] = [this.#name.value.trim(), `job:${this.#result.value}/${this.#output.value}`];
    try {
      if (!this.#result.value || !this.#output.value) throw new Error('Choose a job and one of its rasters.');
      if (Object.hasOwn(this.#layers, name)) throw new Error(`The layer ${name} exists. Enter another name.`);
      // Only the node knows which names are reserved.
      await send('/processes/mosaic/check', { inputs: { layers: { [name]: source } } });
      say(this.#problem, '');
      this.#set(name, source);
    } catch (error) {
      const { message } = /** @type {Error} */ (error);
      say(this.#problem, message.replace('invalid request body: ', ''));
    }
  }

  /**
   * @param {string} name
   * @param {string | undefined} source undefined removes the layer
   */
  #set(name, source) {
    this.#value.value = JSON.stringify({ ...this.#layers, [name]: source }).replace(/^{}$/, '');
    this.show();
    this.#value.dispatchEvent(new Event('change', { bubbles: true }));
  }
}
