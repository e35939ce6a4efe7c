// @ts-check
// What a new mosaic is to answer. Each question fills the form, and brings up the fields that it has filled.
import { h, say } from './dom.js';
import { ChangePeriods, halves, sameSeasons } from './new-periods.js';

/**
 * @typedef {{ index: string, from: string, to: string, days: string[], isSouth: boolean, searched: string[] }} Subject
 * @typedef {object} Question
 * @property {string} title
 * @property {(subject: Subject) => string} hint
 * @property {(subject: Subject) => Record<string, string>} fills values by the names of the form's fields
 * @property {number} [years] that it needs of a catalogue
 * @property {string[]} shows names of the fields that stand below it
 */

/** Days that are searched unless the reader or a question says otherwise. */
export const usualDays = 90;
const day = 86400000;
const dayOf = (/** @type {number} */ time) => new Date(time).toISOString().slice(0, 10);
const years = (/** @type {Subject} */ { from, to }) => (Date.parse(to) - Date.parse(from)) / day / 365.25;

/** Above what an index says yes: to plants, to snow, and else to what is positive, such as water. */
const thresholds = new Map([['ndvi', 0.5], ['evi', 0.3], ['savi', 0.3], ['ndsi', 0.4]]);

/** @type {Record<string, Question>} */
const questions = {
  picture: { title: 'Mosaic', hint: () => 'The job combines all scenes into one mosaic.', fills: () => ({}), shows: [] },
  series: {
    title: 'Time series',
    years: 1,
    hint: () => 'The job computes one mosaic per period. The map has a date slider.',
    fills: () => ({ each: 'month', select: 'median' }),
    shows: ['each'],
  },
  change: {
    title: 'Change',
    years: 3,
    hint: ({ days, isSouth }) =>
      sameSeasons(days, isSouth) || !days.length
        ? 'The job subtracts Before from After. Drag on the timeline to choose other periods.'
        : 'The job subtracts Before from After. No season has scenes in two years, so the result includes seasonal differences.',
    fills: (subject) => {
      const periods = sameSeasons(subject.days, subject.isSouth, subject.searched) ?? halves(subject.from, subject.to);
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
        ? { expressions: `trend = sen(${subject.index})`, step: 'year', months: subject.isSouth ? '12-2' : '6-8', select: 'median' }
        : { expressions: `trend = slope(${subject.index})`, step: '', months: '', select: 'first' },
    shows: ['expressions', 'months', 'step'],
  },
  often: {
    title: 'Frequency',
    years: 1,
    hint: () => 'The job computes the fraction of clear dates on which the condition is true. For water, choose NDWI.',
    fills: ({ index }) => ({ expressions: `often = mean(${index} > ${thresholds.get(index) ?? 0})` }),
    shows: ['expressions'],
  },
  table: {
    title: 'Zonal statistics',
    years: 1,
    hint: () => 'The job writes a table with one row per zone and date. Draw the zones, or upload a file.',
    fills: () => ({ each: 'date' }),
    shows: ['fields', 'each'],
  },
};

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
      h('label', {}, h('input', { type: 'radio', name: 'question', value, checked: place === 0 }), h('span', {}, title)),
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

  /**
   * @param {HTMLFormElement} form
   * @param {HTMLElement} place for the fields of the question
   */
  constructor(form, place) {
    this.form = form;
    this.place = place;
    this.periods = new ChangePeriods(form);
    place.append(this.periods.element);
    /**
     * The first day of the scenes that are searched, where it is known.
     * @type {() => string | undefined}
     */
    this.firstDay = () => undefined;
    /** The first date that a question has set. */
    this.widened = '';
    /** The names of the fields that the question fills. */
    this.names = Object.keys(this.question.fills(this.#subject()));
    this.#arrange();
    // Before those who read the form.
    form.addEventListener('change', ({ target }) => this.#follow(target), true);
  }

  get question() {
    return chosen(this.form);
  }

  /** @param {string} name */
  #field(name) {
    return /** @type {HTMLInputElement} */ (this.form.elements.namedItem(name));
  }

  /** @returns {Subject} */
  #subject() {
    const ticked = new FormData(this.form).getAll('index').map(String);
    const [from, to] = [this.#field('from').value, this.#field('to').value];
    // Of a long period, scenes may cover a part.
    const days = this.#days.filter((one) => this.form.dataset.way === 'paths' || (one >= from && (!to || one <= to)));
    return {
      index: ticked.find((name) => name !== 'truecolor') ?? 'ndvi',
      from: days[0] ?? from,
      to: days.at(-1) ?? to,
      days,
      isSouth: (Number.parseFloat(this.#field('north').value) || this.#north) < 0,
      // The dates of own scenes are those that there are, and cut nothing.
      searched: this.form.dataset.way === 'paths' || this.firstDay() ? [] : [from, to],
    };
  }

  /** @param {EventTarget | null} target */
  #follow(target) {
    if (!(target instanceof HTMLInputElement)) return;
    if (target.name === 'index' && target.checked && asksFormula(this.form)) this.#chooseIndex(target);
    if (target.name === 'question') this.#arrange();
    if (target.name === 'question') this.#widen();
    if (['question', 'index', 'from', 'to', 'north'].includes(target.name)) this.fill(target.name === 'question');
  }

  /**
   * A formula is about one index. An edited formula takes the new index too, and keeps its periods and numbers.
   * @param {HTMLInputElement} ticked
   */
  #chooseIndex(ticked) {
    const boxes = [...this.form.querySelectorAll('input')].filter(({ name }) => name === 'index');
    for (const box of boxes) box.checked = box === ticked;
    this.fill();
    const formula = this.#field('expressions');
    const words = formula.value.split(/\b/);
    const named = boxes.filter(({ value }) => words.includes(value));
    if (named.length !== 1 || ticked.value === 'truecolor') return;
    formula.value = words.map((word) => (word === named[0].value ? ticked.value : word)).join('');
  }

  /**
   * Writes what the question says of the index and the dates.
   * @param {boolean} [isNew] it is another question, whose values replace those of the reader
   */
  fill(isNew = false) {
    const subject = this.#subject();
    const values = this.question.fills(subject);
    // The draft keeps what was written last. It is null for the request of a former job, which stays as it is.
    const filled = JSON.parse(this.#field('filled').value);
    if (filled || isNew) {
      for (const name of new Set([...this.names, ...Object.keys(values)])) {
        const field = this.#field(name);
        const isOurs = !filled || field.value === filled[name] || (isNew && name in values);
        if (isOurs) field.value = values[name] ?? (name === 'select' ? 'first' : '');
      }
      this.#field('filled').value = JSON.stringify(values);
    }
    this.names = Object.keys(values);
    this.periods.show();
    say(this.form.querySelector('#help-question'), this.question.hint(subject));
  }

  /**
   * Fits the question to the scenes that a search found.
   * @param {(string | undefined)[]} days
   * @param {number} [north] their latitude, where the form has no area
   */
  see(days, north = 0) {
    this.#north = north;
    this.#days = days.flatMap((one) => (one && Date.parse(one) ? [one] : [])).sort();
    this.fill();
  }

  /** Gives a question about time the years that it needs, unless the reader has chosen the dates. */
  #widen() {
    const [from, to] = [this.#field('from'), Date.parse(this.#field('to').value)];
    if (!to || !from.value) return;
    const usual = dayOf(to - usualDays * day);
    if (![usual, this.widened].includes(from.value)) return;
    const needed = this.question.years;
    from.value = this.widened = needed ? (this.firstDay() ?? dayOf(to - needed * 366 * day)) : usual;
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
    this.place.hidden = !this.#moved.length;
    say(this.form.querySelector('#help-question'), this.question.hint(this.#subject()));
  }
}
