// @ts-check
// The two periods of a change. The brackets of the formula hold them; two fields and the timeline edit them.
import { h } from './dom.js';
import { endsOf } from './period.js';

const day = 86400000;
const dayOf = (/** @type {number} */ time) => new Date(time).toISOString().slice(0, 10);
/** @param {number} month counted from January of the year 0 */
const monthName = (month) => `${Math.floor(month / 12)}-${String((month % 12) + 1).padStart(2, '0')}`;
const season = (/** @type {number} */ start) => `${monthName(start)}/${monthName(start + 2)}`;

/**
 * The same three months of the first and the last year that have them, summer if possible.
 * @param {string[]} days with scenes, in order
 * @param {boolean} isSouth
 * @param {string[]} [searched] the first and the last day of a search, which may cut a season
 * @returns {string[] | undefined} before and after; undefined where no season is seen twice
 */
export function sameSeasons(days, isSouth, searched = []) {
  const [from, to] = searched;
  const months = [...new Set(days.map((one) => Number(one.slice(0, 4)) * 12 + Number(one.slice(5, 7)) - 1))];
  for (const shift of [0, 1, -1, 2, -2, 3, -3, 4, -4, 5, -5, 6]) {
    const offset = (/** @type {number} */ month) => (month - (isSouth ? 11 : 5) - shift) % 12;
    const starts = months.filter((month) => offset(month) < 3).map((month) => month - offset(month));
    // A season with scenes in two of its months is better than one that the dates cut.
    const full = starts.filter((start, place) => start === starts[place + 1]);
    const uncut = starts.filter((start) => {
      const [first, last] = endsOf(season(start));
      return (!from || from <= first) && (!to || last <= to);
    });
    const found = [full.filter((start) => uncut.includes(start)), uncut, full, starts].find(
      (all) => all[0] !== all.at(-1),
    );
    if (found) return [found[0], found[found.length - 1]].map(season);
  }
  return undefined;
}

/**
 * @param {string} from
 * @param {string} to
 */
export function halves(from, to) {
  const [first, last] = [Date.parse(from), Date.parse(to)];
  if (!(first < last)) return [from || 'FIRST/LAST', to || 'FIRST/LAST'];
  const length = Math.floor(((last - first) / day + 1) / 2) * day;
  return [`${dayOf(first)}/${dayOf(first + length - day)}`, `${dayOf(last - length + day)}/${dayOf(last)}`];
}

/**
 * Moves a period without changing its length. Whole years and whole months stay whole, and a move by about a
 * year keeps the season.
 * @param {string} period
 * @param {number} days
 */
export function shifted(period, days) {
  const years = Math.round(days / 365.25);
  const distance = years && Math.abs(days - years * 365.25) < 45 ? years * 365.25 : days;
  return period.replace(/(\d{4})(?:-(\d\d))?(-\d\d)?/g, (date, year, month, dayOfMonth) => {
    if (dayOfMonth) return dayOf((Date.parse(date) || 0) + Math.round(distance) * day);
    if (month) return monthName(year * 12 + (month - 1) + Math.round(distance / 30.44));
    return String(Number(year) + years);
  });
}

const bracket = /(?<=\[)[^\]]*(?=\])/g;
export const periodNames = ['Before', 'After'];

export class ChangePeriods {
  /** @param {HTMLFormElement} form */
  constructor(form) {
    this.form = form;
    this.formula = /** @type {HTMLTextAreaElement} */ (form.elements.namedItem('expressions'));
    /** @type {HTMLInputElement[]} */
    this.fields = periodNames.map((_, place) =>
      h('input', { autocomplete: 'off', oninput: () => this.set(place, this.fields[place].value, true) }),
    );
    this.element = h(
      'div',
      { class: 'fields periods' },
      periodNames.map((name, place) => h('label', {}, name, this.fields[place])),
    );
    this.changed = () => {};
    this.formula.addEventListener('input', () => this.show());
  }

  /** Before and after; none where the form asks something else. */
  get #texts() {
    const found = this.formula.value.match(bracket) ?? [];
    return new FormData(this.form).get('question') === 'change' && found.length === 2
      ? [...found].reverse()
      : [];
  }

  get spans() {
    return this.#texts.map(endsOf);
  }

  /**
   * @param {number} place 0 for before, 1 for after
   * @param {string} period
   * @param {boolean} isDone false while a pointer still drags it
   */
  set(place, period, isDone) {
    const texts = this.#texts;
    texts[place] = period.replace(/[[\]]/g, '');
    this.formula.value = this.formula.value.replace(bracket, () => texts.pop() ?? '');
    this.show();
    if (isDone) this.formula.dispatchEvent(new Event('change', { bubbles: true }));
  }

  show() {
    const texts = this.#texts;
    this.element.hidden = !texts.length;
    for (const [place, text] of texts.entries()) this.fields[place].value = text;
    this.changed();
  }
}
