// @ts-check
// What a new mosaic is to answer. Each question fills the form, and brings up the fields that it has filled.
import { h, say } from './dom.js';
import { disclose } from './new-draft.js';
import { ChangePeriods, halves, sameSeasons } from './new-periods.js';

/**
 * @typedef {object} Subject
 * @property {string} index
 * @property {string} each the period of a series
 * @property {string} from
 * @property {string} to
 * @property {string[]} days
 * @property {boolean} isSouth
 * @property {string[]} searched
 *
 * @typedef {object} Question
 * @property {string} title
 * @property {(subject: Subject) => string} hint
 * @property {(subject: Subject) => Record<string, string>} fills values by the names of the form's fields
 * @property {number} [years] that it needs of a catalogue
 * @property {string[]} shows names of the fields that stand below it
 */

const day = 86400000;
const years = (/** @type {Subject} */ { from, to }) => (Date.parse(to) - Date.parse(from)) / day / 365.25;

/** Above what an index says yes: to plants, to snow, and else to what is positive, such as water. */
const thresholds = new Map([
  ['ndvi', 0.5],
  ['evi', 0.3],
  ['savi', 0.3],
  ['ndsi', 0.4],
]);

/** @param {Subject} subject */
const mosaicHint = ({ each }) =>
  each
    ? 'The job computes one mosaic per period. The map has a date slider.'
    : 'The job combines all scenes into one mosaic.';

/** @type {Record<string, Question>} */
const questions = {
  picture: { title: 'Mosaic', hint: mosaicHint, fills: () => ({}), shows: [] },
  series: {
    title: 'Time series',
    years: 1,
    hint: mosaicHint,
    fills: () => ({ each: 'month' }),
    shows: ['each'],
  },
  change: {
    title: 'Change',
    years: 3,
    hint: ({ days, isSouth }) =>
      sameSeasons(days, isSouth) || !days.length
        ? 'The job subtracts Before from After. Drag a period on the timeline to move it.'
        : 'The job subtracts Before from After. No season has scenes in two years, so the result includes seasonal differences.',
    fills: (subject) => {
      const periods =
        sameSeasons(subject.days, subject.isSouth, subject.searched) ?? halves(subject.from, subject.to);
      const [before, after] = periods.map((dates) => `median(${subject.index}[${dates}])`);
      return { expressions: `change = ${after} - ${before}` };
    },
    shows: ['expressions'],
  },
  trend: {
    title: 'Trend',
    years: 6,
    hint: (subject) =>
      years(subject) >= 3
        ? 'The job computes the change per year from one value per summer.'
        : 'The job computes the change per year. With less than three years of data, this mostly reflects the seasons.',
    fills: (subject) =>
      years(subject) >= 3
        ? {
            expressions: `trend = sen(${subject.index})`,
            step: 'year',
            months: subject.isSouth ? '12-2' : '6-8',
          }
        : { expressions: `trend = slope(${subject.index})`, step: '', months: '' },
    shows: ['expressions', 'months', 'step'],
  },
  often: {
    title: 'Frequency',
    years: 1,
    hint: () =>
      'The job computes the fraction of clear dates on which the condition is true. For water, choose NDWI.',
    fills: ({ index }) => ({ expressions: `often = mean(${index} > ${thresholds.get(index) ?? 0})` }),
    shows: ['expressions'],
  },
  table: {
    title: 'Zonal statistics',
    years: 1,
    hint: ({ each }) =>
      `The job writes a table with one row per zone${each && ' and period'}. Draw or upload the zones.`,
    fills: () => ({ each: 'date' }),
    shows: ['fields', 'each'],
  },
};

export const isQuestion = (/** @type {string} */ name) => Object.hasOwn(questions, name);

/** The question of a form. */
const chosen = (/** @type {HTMLFormElement} */ form) => questions[String(new FormData(form).get('question'))];

/**
 * Whether the ticked index only says what a formula is about, and is no output.
 * @param {HTMLFormElement} form
 */
export const asksFormula = (form) => chosen(form).shows.includes('expressions');

/** The choice among the questions, for the top of the form. */
export const questionFields = () =>
  h(
    'fieldset',
    { class: 'chips' },
    h('legend', {}, 'Type of result'),
    Object.entries(questions).map(([value, { title }], place) =>
      h(
        'label',
        {},
        h('input', { type: 'radio', name: 'question', value, checked: place === 0 }),
        h('span', {}, title),
      ),
    ),
    h('p', { class: 'small soft', id: 'help-question', role: 'status' }),
    h('input', { type: 'hidden', name: 'filled', value: '{}' }),
  );

/** Keeps a form in step with its question. What the reader has changed by hand stays. */
export class Questions {
  /**
   * Parts of the form that stand below the question, and where they came from.
   * @type {[Element, Comment][]}
   */
  #moved = [];
  /**
   * The days of the scenes that were found last, in order.
   * @type {string[]}
   */
  #days = [];
  #north = 0;
  /** Whether the date range may leave out scenes of which the form does not know. */
  #isCut = false;

  /**
   * @param {HTMLFormElement} form
   * @param {HTMLElement} place for the fields of the question
   */
  constructor(form, place) {
    this.form = form;
    this.place = place;
    this.periods = new ChangePeriods(form);
    place.append(this.periods.element);
    /** The question before the last change. */
    this.former = this.question;
    this.#arrange();
    // Before those who read the form.
    form.addEventListener('change', ({ target }) => this.#follow(target), true);
    form.addEventListener('restored', () => {
      if (this.former !== this.question) this.#arrange();
      this.former = this.question;
    });
  }

  get question() {
    return chosen(this.form);
  }

  /** Whether the form proposes a formula that depends on the dates of the scenes. */
  get needsDates() {
    return [questions.change, questions.trend].includes(this.question) && Boolean(this.#filled);
  }

  /**
   * The values that the form has proposed last. This is null for a given request, which stays as it is.
   * @returns {Record<string, string> | null}
   */
  get #filled() {
    return JSON.parse(this.#field('filled').value);
  }

  /** The choices of what a formula can be about. */
  get #indices() {
    const boxes = [...this.form.querySelectorAll('input')];
    return boxes.filter(({ name, value }) => name === 'index' && value !== 'truecolor');
  }

  /** @param {string} name */
  #field(name) {
    return /** @type {HTMLInputElement} */ (this.form.elements.namedItem(name));
  }

  /** @returns {Subject} */
  #subject() {
    const [from, to] = [this.#field('from').value, this.#field('to').value];
    // Of a long period, scenes may cover a part.
    const days = this.#days.filter(
      (one) => this.form.dataset.way === 'paths' || (one >= from && (!to || one <= to)),
    );
    return {
      index: this.#indices.find(({ checked }) => checked)?.value ?? 'ndvi',
      each: this.#field('each').value,
      from: days[0] ?? from,
      to: days.at(-1) ?? to,
      days,
      isSouth: this.#north < 0,
      searched: this.#isCut ? [from, to] : [],
    };
  }

  /** @param {EventTarget | null} target */
  #follow(target) {
    if (!(target instanceof HTMLInputElement)) return;
    if (target.name === 'question') this.#switch();
    else if (asksFormula(this.form) && this.#indices.includes(target)) this.#chooseIndex(target);
  }

  /** Replaces the values of the former question with those of the chosen one. */
  #switch() {
    const [former, filled, formula] = [this.former, this.#filled, this.#field('expressions')];
    this.former = this.question;
    this.#arrange();
    const names = Object.keys(filled ?? former.fills(this.#subject()));
    if (this.question === questions.table && former.shows.includes('expressions')) {
      // The table measures the formula, and not the index that the formula is about.
      for (const box of this.#indices) box.checked = false;
      this.#write(Object.fromEntries(names.map((name) => [name, this.#field(name).value])));
    } else {
      const ticked = this.#indices.find(({ checked }) => checked);
      const index = ticked ?? this.#namedIndices()[0] ?? this.#indices[0];
      const isEdited = filled && formula.value !== filled.expressions;
      for (const name of ['each', ...names])
        if (name !== 'expressions' || !isEdited) this.#field(name).value = '';
      const hasOutput = formula.value || new FormData(this.form).has('index');
      if (asksFormula(this.form) || !hasOutput) for (const box of this.#indices) box.checked = box === index;
      // A formula with its own periods has no value per date.
      const isWhole = this.question === questions.table && formula.value.includes('[');
      this.#write(isWhole ? {} : this.question.fills(this.#subject()));
    }
    for (const name of ['expressions', 'months', 'step'])
      if (this.#field(name).value) disclose(this.#field(name));
  }

  /** @param {Record<string, string>} values */
  #write(values) {
    for (const [name, value] of Object.entries(values)) this.#field(name).value = value;
    this.#field('filled').value = JSON.stringify(values);
  }

  #namedIndices() {
    const words = this.#field('expressions').value.split(/\b/);
    return this.#indices.filter(({ value }) => words.includes(value));
  }

  /**
   * A formula is about one index. An edited formula takes the new index too, and keeps its periods and numbers.
   * @param {HTMLInputElement} ticked
   */
  #chooseIndex(ticked) {
    for (const box of this.#indices) box.checked = box === ticked;
    this.#refill();
    const [formula, named] = [this.#field('expressions'), this.#namedIndices()];
    if (named.length !== 1) return;
    formula.value = formula.value.replace(/\w+/g, (word) => (word === named[0].value ? ticked.value : word));
  }

  /** Updates the proposed formula and its options, except for those that the user has edited. */
  #refill() {
    const filled = this.#filled;
    if (!filled || !asksFormula(this.form)) return;
    const values = this.question.fills(this.#subject());
    for (const [name, value] of Object.entries(values)) {
      if (this.#field(name).value === filled[name]) this.#field(name).value = value;
    }
    this.#field('filled').value = JSON.stringify(values);
  }

  /**
   * Fits the question to the scenes of the area.
   * @param {{ day: string }[]} scenes
   * @param {number} north their latitude
   * @param {boolean} isCut whether these are only the scenes within the date range
   */
  see(scenes, north, isCut) {
    [this.#north, this.#isCut] = [north, isCut];
    this.#days = scenes
      .map((scene) => scene.day)
      .filter(Date.parse)
      .sort();
    this.#refill();
    // The tick follows a formula in which the user has replaced the index.
    const named = asksFormula(this.form) ? this.#namedIndices() : [];
    if (named.length === 1) for (const box of this.#indices) box.checked = box === named[0];
    this.periods.show();
    say(this.form.querySelector('#help-question'), this.question.hint(this.#subject()));
  }

  #arrange() {
    for (const [part, mark] of this.#moved) mark.replaceWith(part);
    this.#moved = this.question.shows.flatMap((name) => {
      const part = this.#field(name).closest(name === 'fields' ? 'details' : '.rule');
      if (!part) return [];
      const mark = document.createComment('');
      part.replaceWith(mark);
      this.place.append(part);
      if (part instanceof HTMLDetailsElement) part.open = true;
      return [/** @type {[Element, Comment]} */ ([part, mark])];
    });
    // The section that the formula has left would only push it out of view.
    if (asksFormula(this.form) && !this.#field('lets').value) {
      this.form.querySelector('.formulas')?.removeAttribute('open');
    }
    this.place.hidden = !this.#moved.length;
    say(this.form.querySelector('#help-question'), this.question.hint(this.#subject()));
  }
}
