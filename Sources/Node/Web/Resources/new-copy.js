// The request of the form in other words: as a command, in Python, and as JSON.
import { h, fill, say } from './dom.js';
import { isEmbedded } from './new-models.js';

/** Characters of GeoJSON that a command may have; longer ones need a file. */
const longest = 4000;

/** A word of a shell's command. */
const quoted = (text) => (/^[\w./:,=@%+-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

/**
 * Replaces embedded models and code with file names, which the command and Python embed again.
 * @returns {{ request: object, notes: string[] }}
 */
function withModelFiles({ function_code: code, ...request }) {
  const notes = code ? ['# First save the Python code as methods.py.'] : [];
  const names = Object.keys(request.models ?? {}).filter((name) => isEmbedded(request.models[name]));
  if (!names.length) return { request, notes };
  const files = Object.fromEntries(names.map((name) => [name, `${name}.onnx`]));
  for (const file of Object.values(files)) notes.push(`# First download ${file} from the section Trained models.`);
  return { request: { ...request, models: { ...request.models, ...files } }, notes };
}

/** The URL of this node, which may include the path of a portal. */
const nodeURL = () => new URL('.', location.href).href.slice(0, -1);

const byName = (formulas) => Object.fromEntries(formulas.map(({ name, formula }) => [name, formula]));

/**
 * What both the command and Python call options, with their values.
 * @param {object} request as the API takes it
 * @returns {{ words: Record<string, unknown>, notes: string[] }} notes: what there is to do first
 */
function options(whole) {
  const { request, notes } = withModelFiles(whole);
  const { indices, expressions, lets, models, layers, bbox, search, scenes, found, ...rules } = request;
  const words = {};
  if (indices.length) words.index = indices;
  if (lets) words.let = byName(lets);
  if (models) words.model = models;
  if (layers) words.layer = layers;
  if (expressions) words.expression = byName(expressions);
  const { collections, ...asked } = search ?? {};
  Object.assign(words, asked, collections && { collection: collections }, bbox && { bbox }, rules);
  // With temporal resampling or gap filling, the default method is the median.
  if (words.select === 'first' && !words.step && !words.fill) delete words.select;
  for (const name of ['clip', 'fields']) {
    if (!words[name]?.startsWith('{') || words[name].length <= longest) continue;
    words[name] = `${name}.geojson`;
    notes.push(`# First save the value of "${name}" from the JSON request as ${words[name]}.`);
  }
  return { words, notes };
}

/** An option of the command line with its value; several for formulas. */
function flags(name, value) {
  if (value === null) return [];
  const flag = name.replaceAll('_', '-');
  if (typeof value === 'boolean') return [`--${value ? '' : 'no-'}${flag}`];
  const texts =
    value.constructor === Object
      ? Object.entries(value).map(([key, text]) => `${key}=${text}`)
      : [value].flat();
  if (['expression', 'let', 'model', 'layer'].includes(name))
    return texts.map((text) => `--${flag} ${quoted(text)}`);
  const text = texts.join(',');
  // Such a word would be taken for an option.
  return [`--${flag}${/^-(?![\d.,-]+$)/.test(text) ? '=' : ' '}${quoted(text)}`];
}

/**
 * @param {object} request
 * @param {boolean} [isChosen] some found scenes are left out, so that a search would make another mosaic
 * @param {import('./new-schedule.js').Schedule} [schedule]
 */
export function command(request, isChosen, schedule) {
  const program = `arbutus submit --node ${quoted(nodeURL())}`;
  const start = [program, ...Object.entries(schedule ?? {}).flatMap((pair) => flags(...pair))];
  if (isChosen) {
    if (request.function) start.push('--allow-function');
    const { request: short, notes } = withModelFiles(request);
    return [...notes, `${start.join(' ')} --request - <<'END'`, JSON.stringify(short), 'END'].join('\n');
  }
  const { words, notes } = options(request);
  const all = Object.entries(words).flatMap(([name, value]) => flags(name, value));
  return [...notes, [...start, ...(request.scenes ?? []).map(quoted), ...all].join(' \\\n  ')].join(
    '\n',
  );
}

/**
 * @param {object} request
 * @param {boolean} [isChosen] as for `command`
 * @param {import('./new-schedule.js').Schedule} [schedule]
 */
export function python(request, isChosen, schedule) {
  const { words, notes } = options(request);
  if (isChosen && request.found) words.found = request.found;
  const all = Object.entries({ ...schedule, ...words }).map(([name, value]) => `${name}=${literal(value)}`);
  if (request.scenes) all.unshift(literal(request.scenes));
  const address = JSON.stringify(nodeURL());
  const call = `job = ab.Client(${address}).submit(\n    ${all.join(',\n    ')},\n)`;
  return ['import arbutus_eo as ab\n', ...notes, call].join('\n');
}

/** Texts and numbers are the same in Python. */
function literal(value) {
  if (value === null) return 'None';
  if (typeof value === 'boolean') return value ? 'True' : 'False';
  if (Array.isArray(value)) return `[${value.map(literal).join(', ')}]`;
  if (typeof value !== 'object') return JSON.stringify(value);
  const pairs = Object.entries(value).map(([key, one]) => `${literal(key)}: ${literal(one)}`);
  return `{${pairs.join(', ')}}`;
}

/** With a schedule, this is the body for `POST /names/NAME`. */
const json = (inputs, _, schedule) =>
  JSON.stringify(schedule ? { every: schedule.every, inputs } : inputs, null, 2);

/** A part of the page that shows the request when it is opened. */
export class RequestText {
  /**
   * @param {() => object} read the whole request; throws a sentence when something is missing
   * @param {() => boolean} isChosen whether some of the found scenes are left out
   * @param {() => import('./new-schedule.js').Schedule | undefined} schedule
   */
  constructor(read, isChosen, schedule) {
    Object.assign(this, { read, isChosen, schedule });
    this.text = h('pre', { class: 'small copied', tabindex: '0' });
    this.kind = h(
      'select',
      { 'aria-label': 'Request format', onchange: () => this.show() },
      Object.keys(RequestText.kinds).map((name) => h('option', {}, name)),
    );
    this.copy = h('button', { type: 'button', onclick: () => this.#copy() }, 'Copy');
    this.element = h(
      'details',
      { ontoggle: () => this.show() },
      h('summary', {}, 'Copy as a command, Python or JSON'),
      h('div', { class: 'row' }, this.kind, this.copy),
      this.text,
    );
  }

  static kinds = { 'Command line': command, Python: python, JSON: json };

  /** Writes it anew, if it can be seen. */
  show() {
    if (!this.element.open) return;
    say(this.copy, 'Copy');
    try {
      fill(this.text, RequestText.kinds[this.kind.value](this.read(), this.isChosen(), this.schedule()));
      this.copy.disabled = false;
    } catch (error) {
      fill(this.text, error.message);
      this.copy.disabled = true;
    }
  }

  async #copy() {
    try {
      await navigator.clipboard.writeText(this.text.textContent);
      say(this.copy, 'Copied');
    } catch {
      // Pages without encryption may not copy: the text is marked for the reader's own keys.
      getSelection().selectAllChildren(this.text);
    }
  }
}
