// A timeline of the days with scenes and their clouds, on which a reader chooses the period.
import { h, fill, say } from './dom.js';
import { cloudsOf, count, percent } from './new-choice.js';
import { periodNames, shifted } from './new-periods.js';

/**
 * @typedef {object} Day
 * @property {string} day such as 2024-07-10
 * @property {number | undefined} cloud percent, on average
 * @property {number} scenes
 */

const time = (day) => Date.parse(`${day}T00:00:00Z`);

/**
 * @param {{ day: string, cloud: number | undefined }[]} scenes
 * @returns {Day[]} the earliest first
 */
export function daysOf(scenes) {
  const days = new Map();
  for (const one of scenes) if (Date.parse(one.day)) days.set(one.day, [...(days.get(one.day) ?? []), one]);
  return [...days]
    .map(([day, taken]) => ({ day, cloud: cloudsOf(taken), scenes: taken.length }))
    .sort((a, b) => (a.day < b.day ? -1 : 1));
}

/** Bars over time: the clearer a day, the higher its bar. */
export class Timeline {
  /** @type {Day[]} */
  days = [];

  /**
   * @param {{ from: HTMLInputElement, to: HTMLInputElement }} fields the period, which both ways stay in step
   * @param {import('./new-periods.js').ChangePeriods} periods
   */
  constructor({ from, to }, periods) {
    Object.assign(this, { from, to, periods });
    this.shades = h('div', { 'aria-hidden': 'true' });
    periods.changed = () => this.#mark();
    this.title = h('span', {});
    this.note = h('output', { class: 'num' });
    this.bars = h('div', { class: 'bars', 'aria-hidden': 'true' });
    this.ends = ['First day', 'Last day'].map((name, place) => this.#end(name, place));
    this.strip = h('div', { class: 'strip' }, this.bars, this.shades, this.ends);
    this.first = h('span', { class: 'num' });
    this.last = h('span', { class: 'num' });
    const all = { type: 'button', class: 'quiet small', onclick: () => this.#all() };
    this.whole = h('button', all, 'All dates');
    this.element = h(
      'div',
      { class: 'timeline', role: 'group', 'aria-label': 'Dates with scenes', hidden: true },
      h(
        'div',
        { class: 'split small soft' },
        h('span', {}, this.title, h('span', { class: 'how' }, ' Taller bars mean fewer clouds.')),
        this.note,
      ),
      this.strip,
      h('div', { class: 'split small soft' }, this.first, this.whole, this.last),
    );
    this.strip.addEventListener('pointerdown', (event) => this.#press(event));
    this.strip.addEventListener('pointermove', (event) => this.#move(event));
    this.strip.addEventListener('pointerup', () => this.#lift(true));
    this.strip.addEventListener('pointercancel', () => this.#lift(false));
    this.strip.addEventListener('pointerleave', () => this.#tell());
    for (const field of [from, to]) field.addEventListener('change', () => this.#mark());
  }

  /**
   * @param {string} title whose days these are
   * @param {Day[]} days
   * @param {boolean} [isFixed] whether all days are used, so that there is no range to choose
   */
  show(title, days, isFixed = false) {
    this.isFixed = isFixed;
    for (const control of [...this.ends, this.whole]) control.hidden = isFixed;
    this.element.hidden = !days.length;
    if (!days.length) return;
    say(this.title, title);
    this.days = days;
    const [first, last] = [time(days[0].day), time(days.at(-1).day)];
    // Days at the ends keep their width.
    const margin = Math.max(86400000, (last - first) * 0.02);
    Object.assign(this, { begin: first - margin, length: last - first + 2 * margin });
    fill(
      this.bars,
      days.map(({ day, cloud }) =>
        h('i', {
          class: cloud === undefined ? 'unknown' : '',
          style: { left: `${this.#place(day)}%`, height: `${Math.max(6, 100 - (cloud ?? 50))}%` },
        }),
      ),
    );
    say(this.first, days[0].day);
    say(this.last, days.at(-1).day);
    this.#mark();
  }

  /** Percent of the width. */
  #place(day) {
    return Math.max(0, Math.min(100, ((time(day) - this.begin) / this.length) * 100));
  }

  // MARK: The period

  /** Those of the days that lie in the period. */
  get #chosen() {
    if (this.isFixed) return this.days;
    const [from, to] = [this.from.value || '0', this.to.value || '9'];
    return this.days.filter(({ day }) => day >= from && day <= to);
  }

  #mark() {
    if (!this.days.length) return;
    const chosen = this.#chosen;
    for (const [place, bar] of [...this.bars.children].entries())
      bar.classList.toggle('off', !chosen.includes(this.days[place]));
    for (const [place, end] of this.ends.entries()) {
      const day = [this.from.value || this.days[0].day, this.to.value || this.days.at(-1).day][place];
      end.style.setProperty('left', `${this.#place(day)}%`);
      end.setAttribute('aria-valuetext', day);
      end.setAttribute('aria-valuenow', String(Math.round(this.#place(day))));
    }
    const shade = ([first, last], place) =>
      h('div', { class: 'period', style: { left: `${this.#place(first || '0001-01-01')}%`, right: `${100 - this.#place(last || '9999-01-01')}%` } }, h('b', {}, periodNames[place]));
    fill(this.shades, this.periods.spans.map(shade));
    this.whole.disabled = chosen.length === this.days.length;
    this.#tell();
  }

  /** Says what a day has, or the whole period. */
  #tell(one) {
    if (one) return say(this.note, `${one.day} · ${percent(one.cloud)} clouds`);
    const { length } = this.#chosen;
    return say(this.note, `${length} of ${count(this.days.length, 'date')}`);
  }

  #set(from, to, isDone) {
    [this.from.value, this.to.value] = from <= to ? [from, to] : [to, from];
    this.#mark();
    if (isDone) this.from.dispatchEvent(new Event('change', { bubbles: true }));
  }

  #all() {
    this.#set(this.days[0].day, this.days.at(-1).day, true);
  }

  // MARK: Pointers

  /** The day nearest to a pointer. */
  #under({ clientX }) {
    const { left, width } = this.strip.getBoundingClientRect();
    const here = this.begin + ((clientX - left) / width) * this.length;
    const away = ({ day }) => Math.abs(time(day) - here);
    return this.days.reduce((best, one) => (away(one) < away(best) ? one : best));
  }

  /** A pressed end or period moves. Elsewhere a new period begins, which replaces the nearer one. */
  #press(event) {
    if (this.isFixed && !this.periods.spans.length) return;
    const held = [...this.shades.children].indexOf(event.target.closest('.period'));
    this.grip = held < 0 ? null : { x: event.clientX, period: this.periods.fields[held].value };
    const end = this.ends.indexOf(event.target);
    const { day } = this.#under(event);
    this.before = [this.from.value, this.to.value];
    this.fixed = end < 0 ? day : [this.to, this.from][end].value || day;
    this.strip.setPointerCapture(event.pointerId);
    const away = this.periods.spans.map((span) => Math.abs(time(span[0]) + time(span[1]) - 2 * time(day)));
    this.dragged = end < 0 && away.length ? Number(away[1] < away[0]) : undefined;
    if (this.grip) this.dragged = held;
    if (end < 0 && this.dragged === undefined) this.#set(day, day, false);
  }

  #move(event) {
    const one = this.#under(event);
    if (this.fixed && this.grip) {
      const days = (((event.clientX - this.grip.x) / this.strip.clientWidth) * this.length) / 86400000;
      this.periods.set(this.dragged, shifted(this.grip.period, days), false);
    } else if (this.fixed && this.dragged !== undefined)
      this.periods.set(this.dragged, [this.fixed, one.day].sort().join('/'), false);
    else if (this.fixed) this.#set(this.fixed, one.day, false);
    this.#tell(one);
  }

  #lift(isDone) {
    if (!this.fixed) return;
    this.fixed = null;
    if (this.dragged !== undefined) this.periods.set(this.dragged, this.periods.fields[this.dragged].value, true);
    else if (isDone) this.#set(this.from.value, this.to.value, true);
    else this.#set(...this.before, false);
  }

  // MARK: Keys

  /** An end of the period, which arrow keys move from date to date. */
  #end(name, place) {
    const end = h('span', {
      class: 'end-mark',
      role: 'slider',
      tabIndex: 0,
      'aria-label': name,
      'aria-valuemin': '0',
      'aria-valuemax': '100',
    });
    end.addEventListener('keydown', (event) => {
      const step = { ArrowLeft: -1, ArrowDown: -1, ArrowRight: 1, ArrowUp: 1 }[event.key];
      if (!step) return;
      event.preventDefault();
      const now = [this.from, this.to][place].value;
      const beyond = this.days.filter(({ day }) => (step < 0 ? day < now : day > now));
      const next = step < 0 ? beyond.at(-1) : beyond[0];
      if (!next) return;
      const period = [this.from.value, this.to.value];
      period[place] = next.day;
      if (period[0] <= period[1]) this.#set(...period, true);
    });
    return end;
  }
}
