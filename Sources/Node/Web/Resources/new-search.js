// The search for scenes: services to choose among, and one question at a time.
import { h, fill, say } from './dom.js';
import { ask, send } from './api.js';

const titles = {
  nodes: 'Scenes on the nodes',
  'earth-search': 'Earth Search',
  'planetary-computer': 'Planetary Computer',
  cdse: 'Copernicus Data Space',
  earthdaily: 'EarthDaily',
};
/** Milliseconds without a change before a search begins by itself. */
const pause = 700;

/** The last answer, and to what: both outlive a visit of the page. */
const last = { answer: null, question: '' };

/**
 * What a search found: footprints, and a request with the scenes.
 * @typedef {{ features: object[], notes: string[], inputs: { search: object, found: object[] } }} Answer
 */

export class SceneSearch {
  /** Why the scenes of each service cannot be read, by its name. */
  obstacles = new Map();

  /**
   * @param {Record<string, HTMLElement>} parts service, obstacle, find, findProblem and notes
   * @param {() => object} question what to search for; throws a sentence when something is missing
   * @param {(answer: Answer | null) => void} answered called with null when a new search begins
   */
  constructor(parts, question, answered) {
    Object.assign(this, { parts, question, answered });
    parts.find.addEventListener('click', () => this.find());
    parts.service.addEventListener('change', () => this.#showObstacle());
  }

  /**
   * Lists the services.
   * @param {string} [chosen] the one of the last visit
   */
  async begin(chosen) {
    const { service, findProblem } = this.parts;
    let services = [];
    try {
      ({ services } = await ask('/search/services'));
    } catch (error) {
      say(findProblem, error.message);
    }
    this.obstacles = new Map(services.map(({ name, obstacle }) => [name, obstacle]));
    fill(
      service,
      services.map(({ name, obstacle }) =>
        h('option', { value: name }, (titles[name] ?? name) + (obstacle ? ' (not set up)' : '')),
      ),
    );
    const usual = services.find(({ obstacle }) => !obstacle) ?? services[0];
    if (usual) service.value = this.obstacles.has(chosen) ? chosen : usual.name;
    this.#showObstacle();
  }

  #showObstacle() {
    const obstacle = this.obstacles.get(this.parts.service.value);
    say(this.parts.obstacle, obstacle ? `Jobs cannot read these scenes yet: ${obstacle}` : '');
  }

  /** The last answer, if it is one to what the form says now. */
  get answer() {
    if (!last.answer) return null;
    try {
      return last.question === JSON.stringify(this.question()) ? last.answer : null;
    } catch {
      return null;
    }
  }

  /** Forgets the last answer, and any question that is on its way. */
  forget() {
    this.stop();
    fill(this.parts.notes);
    say(this.parts.findProblem, '');
    this.parts.find.disabled = false;
    Object.assign(last, { answer: null, question: '' });
    this.answered(null);
  }

  /** Searches after a while without a change. */
  soon() {
    clearTimeout(this.timer);
    if (this.obstacles.size) this.timer = setTimeout(() => this.find(), pause);
  }

  /** Asks for the scenes, in place of any earlier question. */
  async find() {
    const { find, findProblem, areaProblem, service } = this.parts;
    this.forget();
    let inputs;
    try {
      inputs = this.question();
    } catch (error) {
      if (!areaProblem.textContent) say(findProblem, error.message);
      return;
    }
    const asking = new AbortController();
    this.asking = asking;
    find.disabled = true;
    say(this.parts.estimate, `Searching ${titles[service.value] ?? service.value}…`);
    try {
      const answer = await send('/search', { inputs }, 'POST', asking.signal);
      Object.assign(last, { answer, question: JSON.stringify(inputs) });
      this.show(answer);
    } catch (error) {
      if (asking.signal.aborted) return;
      fill(this.parts.estimate);
      say(findProblem, error.message);
    }
    find.disabled = false;
  }

  /** @param {Answer} answer */
  show(answer) {
    // Dates stay on one line.
    const lines = answer.notes.map((text) => text.replace(/(\d{4})-(\d\d)-(\d\d)/g, '$1\u2011$2\u2011$3'));
    fill(
      this.parts.notes,
      lines.map((text) => h('li', {}, text)),
    );
    this.answered(answer);
  }

  stop() {
    clearTimeout(this.timer);
    this.asking?.abort();
  }
}
