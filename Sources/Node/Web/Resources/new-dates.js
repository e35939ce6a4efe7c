// When there are scenes of the area: found ones, and until then those on the nodes' own disks.
import { OwnScenes } from './map-data.js';
import { usualDays } from './new-question.js';
import { Timeline, daysOf } from './new-timeline.js';

/** The timeline of the form, and the nodes' scenes on the map. */
export class SceneDates {
  /** Found scenes by id, also those of a longer period: it can be chosen again. */
  found = new Map();
  question = '';

  /**
   * @param {L.Map} map
   * @param {HTMLFormElement} form
   * @param {import('./new-periods.js').ChangePeriods} periods
   */
  constructor(map, form, periods) {
    this.fields = form.elements;
    this.own = new OwnScenes(map);
    this.timeline = new Timeline(form.elements, periods);
    const isWide = matchMedia('(min-width: 721px)');
    const place = () => this.#place(form, isWide.matches);
    isWide.addEventListener('change', place);
    map.on('unload', () => isWide.removeEventListener('change', place));
    place();
  }

  /** The timeline lies on the map where that has room, else below the dates of the form. */
  #place(form, isWide) {
    const { element } = this.timeline;
    element.classList.toggle('float', isWide);
    if (isWide) this.own.map.getContainer().parentElement.append(element);
    else form.querySelector('.search .fields').after(element);
  }

  /**
   * Reads which scenes the nodes have.
   * @param {boolean} isFirst nobody has chosen a period yet: it becomes that of the newest scenes
   */
  async load(isFirst) {
    try {
      await this.own.load();
    } catch (error) {
      console.warn(`the map lacks the scenes on the nodes' disks: ${error.message}`);
      return;
    }
    const { service, from, to, cloud } = this.fields;
    const newest = daysOf(this.own.scenes).at(-1)?.day;
    if (!isFirst || !newest || service.value !== 'nodes') return;
    // Any limit would leave out the scenes that declare no clouds.
    if (this.own.scenes.some((scene) => scene.cloud === undefined)) {
      cloud.value = '100';
      cloud.dispatchEvent(new Event('input'));
    }
    to.value = newest;
    from.value = new Date(Date.parse(newest) - usualDays * 86400000).toISOString().slice(0, 10);
  }

  /**
   * Shows the days of an area.
   * @param {import('./new-area.js').Box | null} box
   * @param {import('./new-choice.js').Choice[]} choices what the last search found
   */
  show(box, choices) {
    const question = JSON.stringify([box, this.fields.service.value]);
    if (question !== this.question) this.found.clear();
    this.question = question;
    for (const one of choices) this.found.set(one.id, one);
    this.own.show(!choices.length);
    const isFound = this.found.size > 0 && this.fields.service.value !== 'nodes';
    const scenes = isFound ? [...this.found.values()] : this.own.within(box);
    this.timeline.show(isFound ? 'Scenes found.' : 'Scenes on the nodes.', daysOf(scenes));
  }
}
