// @ts-check
// The search for the scenes of the form's request.
import { h, fill, say } from './dom.js';
import { ask } from './api.js';
import { inquire } from './inquiry.js';
import { sentence } from './job-words.js';
import { termsOf } from './new-formulas.js';
import { seeFormula } from './new-rules.js';

/**
 * What a search found: footprints, and a request with the scenes.
 * @typedef {{ features: object[], notes: string[], inputs: { search: any, found: object[] } }} Answer
 */

/** @type {Record<string, string>} */
const titles = {
  nodes: 'Scenes on the nodes',
  'earth-search': 'Earth Search',
  'planetary-computer': 'Planetary Computer',
  cdse: 'Copernicus Data Space',
  earthdaily: 'EarthDaily',
};
/** The milliseconds without a change before a search begins. */
const pause = 700;
/** The largest area that is searched without a click, in square degrees. */
export const maxSearchArea = 16;

/**
 * The last answer, which outlives a visit of the page.
 * @type {{ key: string, answer: Answer } | undefined}
 */
let last;

/**
 * Queries with the same key find the same scenes.
 * @param {Record<string, any>} query
 */
const keyOf = (query) => JSON.stringify({ ...query, expressions: termsOf(query), lets: undefined });

export class SceneSearch {
  /**
   * Why the scenes of each service cannot be read.
   * @type {Map<string, string | undefined>}
   */
  #obstacles = new Map();
  /** @type {Record<string, any> | undefined} */
  #query;
  #running = new AbortController();
  #timer = 0;
  /** Says why there is no answer yet. */
  status = '';

  /**
   * @param {Record<string, any>} parts of the form
   * @param {() => void} changed is called when a search begins or ends
   * @param {(message: string) => boolean} blame marks an error in a formula, and returns whether it is there
   */
  constructor(parts, changed, blame) {
    this.parts = parts;
    this.changed = changed;
    this.blame = blame;
    parts.service.addEventListener('change', () => this.#showObstacle());
    parts.form.addEventListener('restored', () => this.#showObstacle());
  }

  /** @param {string} [chosen] the service of the draft */
  async listServices(chosen) {
    const { service, findProblem } = this.parts;
    /** @type {{ name: string, collections: string[], obstacle?: string }[]} */
    let services = [];
    try {
      ({ services } = await ask('/search/services'));
    } catch (error) {
      say(findProblem, /** @type {Error} */ (error).message);
    }
    this.#obstacles = new Map(services.map(({ name, obstacle }) => [name, obstacle]));
    this.parts.collections.defaults = new Map(services.map((one) => [one.name, one.collections]));
    const options = services.map(({ name, obstacle }) =>
      h('option', { value: name }, (titles[name] ?? name) + (obstacle ? ' (not set up)' : '')),
    );
    fill(service, options);
    const usual = services.find(({ obstacle }) => !obstacle) ?? services[0];
    if (usual) service.value = chosen && this.#obstacles.has(chosen) ? chosen : usual.name;
    this.#showObstacle();
  }

  #showObstacle() {
    const obstacle = this.#obstacles.get(this.parts.service.value);
    say(this.parts.obstacle, obstacle ? `Jobs cannot read these scenes yet: ${obstacle}` : '');
  }

  /** The answer to the current query, if it has arrived. */
  get answer() {
    return this.#query && last?.key === keyOf(this.#query) ? last.answer : undefined;
  }

  /**
   * Sets the query, and searches soon unless its answer is known.
   * @param {Record<string, any> | undefined} query
   * @param {boolean} [isSmall] whether the area may be searched without a click
   */
  follow(query, isSmall = false) {
    this.parts.collections.follow();
    if (JSON.stringify(query) === JSON.stringify(this.#query)) return;
    this.#query = query;
    this.#reset();
    if (!query || this.answer) return;
    if (isSmall) this.#timer = setTimeout(() => this.find(), pause);
    else this.status = 'The area is too large for an automatic search. Press Find scenes.';
  }

  #reset() {
    clearTimeout(this.#timer);
    this.#running.abort();
    say(this.parts.findProblem, '');
    this.blame('');
    this.status = `Searching ${titles[this.parts.service.value] ?? this.parts.service.value}…`;
  }

  /**
   * Searches now.
   * @returns {Promise<boolean>} false if the search has failed or has been replaced
   */
  async find() {
    const inputs = this.#query;
    if (!inputs) return false;
    this.#reset();
    const { signal } = (this.#running = new AbortController());
    last = undefined;
    this.changed();
    const searching = this.status;
    const waits = (/** @type {string} */ wait) => {
      this.status = sentence(wait) || searching;
      this.changed();
    };
    const answer = await inquire('/search', { inputs }, waits, signal).catch((error) => error);
    if (signal.aborted) return false;
    const hasFailed = answer instanceof Error;
    const isMarked = hasFailed && this.blame(answer.message);
    if (isMarked) say(this.parts.findProblem, seeFormula);
    else if (hasFailed) say(this.parts.findProblem, answer.message.replace('invalid request body: ', ''));
    else last = { key: keyOf(inputs), answer };
    this.status = '';
    this.changed();
    return !hasFailed;
  }
}
