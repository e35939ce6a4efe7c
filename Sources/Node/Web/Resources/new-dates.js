// @ts-check
// The dates on which the area has scenes, and the date range that the form proposes.
import { currentEnds, dayOf, daysSince, followingType } from './new-range.js';
import { Timeline, daysOf } from './new-timeline.js';

/** @typedef {{ day: string, cloud: number | undefined }} Dated */

/** The number of days that a mosaic covers until the user chooses dates. */
const usualDays = 90;

/**
 * Returns the first and the last day to search.
 * @param {string[]} days on which the area is known to have scenes, in order
 * @param {number | undefined} years that the type of result needs
 * @param {number} now in milliseconds
 */
export function proposedRange(days, years, now) {
  const last = days.at(-1) ?? dayOf(now);
  const first = dayOf(Date.parse(last) - (years ? years * 366 : usualDays) * 86400000);
  return [years ? (days[0] ?? first) : first, last];
}

export class SceneDates {
  /** The scenes found in this area so far, so that a longer range can be chosen again. */
  #found = new Map();
  #area = '';

  /**
   * @param {any} map of Leaflet
   * @param {HTMLFormElement} form
   * @param {import('./new-periods.js').ChangePeriods} periods
   */
  constructor(map, form, periods) {
    /** @type {any} */
    this.fields = form.elements;
    this.timeline = new Timeline(this.fields, periods);
    const { element } = this.timeline;
    const isWide = matchMedia('(min-width: 721px)');
    const place = () => {
      element.classList.toggle('float', isWide.matches);
      if (isWide.matches) map.getContainer().parentElement.append(element);
      else form.querySelector('.search')?.before(element);
    };
    isWide.addEventListener('change', place);
    map.on('unload', () => isWide.removeEventListener('change', place));
    place();
    const credits = map.attributionControl.getContainer();
    const { style } = map.getContainer().parentElement;
    const resize = new ResizeObserver(() => style.setProperty('--credits', `${credits.offsetHeight}px`));
    resize.observe(credits);
    map.on('unload', () => resize.disconnect());
    for (const name of ['from', 'dates'])
      this.fields[name].addEventListener('change', () => this.#countDays());
  }

  get #range() {
    const { dates, from, to, days } = this.fields;
    return { dates: dates.value, from: from.value, to: to.value, days: days.value.trim() };
  }

  #countDays() {
    const { from, days } = this.fields;
    if (from.value) days.value = daysSince(from.value, Date.now());
  }

  /**
   * Makes a fixed range end now.
   * @param {boolean} keepsStart
   */
  followNow(keepsStart) {
    this.fields.dates.value = followingType(this.#range, keepsStart, Date.now());
    this.#countDays();
  }

  /** Shows the fields of the chosen type of range, with the dates that it means today. */
  showRange() {
    const { dates, from, to, days } = this.fields;
    const [first, last] = currentEnds(this.#range, Date.now());
    // Setting a date field interrupts the typing in it.
    if (from.value !== first) from.value = first;
    if (to.value !== last) to.value = last;
    from.parentElement.hidden = dates.value === 'last';
    to.parentElement.hidden = dates.value !== 'fixed';
    days.parentElement.hidden = dates.value !== 'last';
    dates.parentElement.classList.toggle('wide', dates.value === 'fixed');
  }

  /**
   * Fits the date range to the area and the type of result, unless the user has chosen dates.
   * @param {Dated[]} scenes of the area, as far as they are known without a search
   * @param {number | undefined} years that the type of result needs
   */
  propose(scenes, years) {
    const { dates, from, to, proposed, cloud: limit } = this.fields;
    if (dates.value !== 'fixed' || proposed.value !== `${from.value}/${to.value}`) return;
    const clear = scenes.filter(({ cloud = 0 }) => cloud <= Number(limit.value));
    const days = daysOf(clear.length && !years ? clear : scenes).map(({ day }) => day);
    const range = proposedRange(days, years, Date.now());
    if (proposed.value === range.join('/')) return;
    [from.value, to.value] = range;
    proposed.value = range.join('/');
  }

  /**
   * @param {string} area identifies the searched area
   * @param {import('./new-choice.js').Choice[]} choices what the last search found
   * @param {Dated[]} own the scenes of the area on the nodes
   */
  showSearched(area, choices, own) {
    const service = this.fields.service.value;
    const key = area + service + this.fields.collection.value;
    if (this.#area !== key) this.#found.clear();
    this.#area = key;
    for (const choice of choices) this.#found.set(choice.id, choice);
    if (service === 'nodes') this.timeline.show('Scenes on the nodes.', daysOf(own));
    else this.timeline.show('Scenes found.', daysOf([...this.#found.values()]));
  }

  /** @param {Dated[]} scenes whose paths were entered, so that the date range does not apply */
  showEntered(scenes) {
    const days = daysOf(scenes);
    this.timeline.show('Entered scenes.', days.length > 1 ? days : [], true);
  }
}
