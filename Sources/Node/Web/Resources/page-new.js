// The page *New mosaic*: an area on the map, scenes that a search finds or paths that are typed, the start.
/* global L */
import { say, styles } from './dom.js';
import { setAddress } from './address.js';
import { ask, send } from './api.js';
import { makeMap } from './basemap.js';
import { draftOf } from './new-again.js';
import { AreaPicker } from './new-area.js';
import { Backdrop } from './new-backdrop.js';
import { RequestText } from './new-copy.js';
import { SceneDates } from './new-dates.js';
import { BoxDrawing } from './new-drawing.js';
import { keepDraft } from './new-draft.js';
import { Estimate } from './new-estimate.js';
import { buildPage } from './new-form.js';
import { PolygonPicker } from './new-polygons.js';
import { Questions, usualDays } from './new-question.js';
import { FormRequest } from './new-request.js';
import { Rules } from './new-rules.js';
import { SceneList } from './new-scenes.js';
import { SceneSearch } from './new-search.js';

/** Square degrees up to which a search begins by itself. */
const smallArea = 16;

/** What is said of polygons. */
const words = {
  fields: {
    key: 'fields',
    one: 'Zone',
    most: 48,
    effect: (source) => `Zones: ${source}. The job writes one table per index, and no rasters.`,
  },
  clip: {
    key: 'clip',
    one: 'Polygon',
    most: 4,
    effect: (source) => `Polygons: ${source}. The mosaic is clipped to these polygons.`,
  },
};

/** What outlives a visit besides the fields: what was unticked, the view of the map, a start that failed. */
const memory = { unwanted: new Set(), view: null, attempt: null };

const day = (time) => new Date(time).toISOString().slice(0, 10);

/** Square degrees. */
function size(box) {
  const width = (box.east < box.west ? 360 : 0) + box.east - box.west;
  return width * (box.north - box.south);
}

/** The page, as long as it is shown. */
class NewMosaic {
  /**
   * @param {Record<string, HTMLElement>} parts
   * @param {Record<string, string>} hints what each rule for overlapping scenes does
   * @param {Record<string, string[]>} [former] the request of a job, as a draft
   */
  constructor(parts, hints, former) {
    this.parts = parts;
    const { form, cloud, cloudText } = parts;
    form.elements.from.value = day(Date.now() - usualDays * 86400000);
    form.elements.to.value = day(Date.now());
    parts.paths.value = JSON.parse(localStorage.getItem('arbutus.scenes') ?? '""');
    this.draft = keepDraft(form, 'arbutus.new', former);
    parts.models.show();
    const showCloud = () => say(cloudText, `${cloud.value} %`);
    cloud.addEventListener('input', showCloud);
    showCloud();
    this.#makeMap();
    this.backdrop = new Backdrop(this.map);
    this.questions = new Questions(form, parts.asked);
    this.rules = new Rules(form, hints);
    this.request = new FormRequest(form, this.area, this.polygons, this.rules);
    this.estimate = new Estimate(parts.estimate, (answer) => this.#outline(answer));
    this.scenes = new SceneList(this.map, parts, () => this.#follow());
    this.scenes.unwanted = memory.unwanted;
    this.dates = new SceneDates(this.map, form, this.questions.periods);
    this.questions.firstDay = () => (parts.service.value === 'nodes' ? this.dates.timeline.days[0]?.day : undefined);
    this.search = new SceneSearch(
      parts,
      () => this.request.search(),
      (answer) => this.#found(answer),
    );
    this.text = new RequestText(
      () => this.#inputs(),
      () => Boolean(form.elements.further.value) || (this.request.isSearch && this.scenes.wanted.length < this.scenes.choices.length),
    );
    parts.elsewhere.append(this.text.element);
    this.#listen();
  }

  #makeMap() {
    const { form, map: element, draw, view, clear, hint, areaProblem } = this.parts;
    this.map = makeMap(element);
    this.isFresh = !memory.view;
    if (memory.view) this.map.setView(...memory.view, { animate: false });
    this.map.on('moveend', () => {
      memory.view = [this.map.getCenter(), this.map.getZoom()];
    });
    const { north, west, south, east } = form.elements;
    this.area = new AreaPicker(this.map, { north, west, south, east }, areaProblem, () => {
      this.draft.keep();
      this.#changed();
    });
    this.area.restore();
    if (this.area.box && !memory.view) this.area.look();
    this.drawing = new BoxDrawing(this.map, draw, hint, {
      sketch: (bounds) => this.area.sketch(bounds),
      done: (bounds) => this.area.set(bounds),
      dropped: () => this.area.drop(),
    });
    const { fields, clip } = this.parts;
    this.polygons = {
      fields: new PolygonPicker(this.map, fields, words.fields, (bounds) => this.#measure(bounds)),
      clip: new PolygonPicker(this.map, clip, words.clip, (bounds) => this.#surround(bounds)),
    };
    this.#offerColumns();
    const tools = [this.drawing, this.polygons.fields.drawing, this.polygons.clip.drawing];
    const end = (tool) =>
      tools.filter((other) => other !== tool && other.isOn).forEach((one) => one.turn(false));
    // Before the tool that is pressed says what to do.
    for (const tool of tools) tool.button.addEventListener('click', () => end(tool), true);
    view.addEventListener('click', () => this.area.set(this.map.getBounds()));
    clear.addEventListener('click', () => this.area.set(null));
  }

  /** There are other fields: dates tell most about them. */
  #measure(bounds) {
    const { each } = this.parts.form.elements;
    if (!each.value && this.polygons.fields.value) each.value = 'date';
    this.parts.form.elements.field_id.value = this.polygons.fields.columns[0] ?? '';
    this.#offerColumns();
    this.#surround(bounds);
  }

  /** Shows the rules of tables where there are fields, and which columns their file has. */
  #offerColumns() {
    const { value, columns } = this.polygons.fields;
    this.parts.form.querySelector('.table-rules').hidden = !value;
    say(this.parts.columns, columns.length ? `Columns: ${columns.join(', ')}` : '');
  }

  /** There are other polygons: scenes are searched around them. */
  #surround(bounds) {
    this.draft.keep();
    if (bounds) {
      // A hair wider, so that the four decimals of its sides cut nothing off.
      const [south, west, north, east] = [
        bounds.getSouth(),
        bounds.getWest(),
        bounds.getNorth(),
        bounds.getEast(),
      ];
      this.area.set(L.latLngBounds([south - 1e-4, west - 1e-4], [north + 1e-4, east + 1e-4]));
      // Whoever draws one field after the other keeps the view.
      const isNear = this.map.getBounds().contains(bounds) && this.map.getZoom() >= 12;
      if (!isNear) this.area.look();
    }
    this.#follow();
    this.text.show();
  }

  #listen() {
    const { form, estimateButton } = this.parts;
    const searched = ['from', 'to', 'service', 'cloud', 'index', 'way', 'expressions', 'lets', 'models', 'question', 'further', 'scenes'];
    form.addEventListener('change', ({ target }) => {
      if (searched.includes(target.name)) this.#changed();
      else if (target.closest('.rule, .classes')) this.#follow();
      this.text.show();
    });
    estimateButton.addEventListener('click', () => this.#try(() => this.estimate.ask(this.#inputs())));
    form.addEventListener('submit', (event) => {
      event.preventDefault();
      this.start();
    });
  }

  /** Takes the area of a link. @param {string} text west, south, east and north in degrees */
  take(text) {
    const [west, south, east, north] = text.split(',').map(Number);
    if (![west, south, east, north].every(Number.isFinite)) return;
    this.area.set(L.latLngBounds([south, west], [north, east]));
    this.area.look();
    // Reloaded, the page shows what was changed since.
    setAddress(this.parts.page, '#/new', 'replace');
  }

  /** Lists the services, and goes on with the last visit's search. */
  async begin() {
    // Typed paths wait for no answer of the node, and a late one leaves their estimate alone.
    if (!this.request.isSearch) this.#changed();
    await this.search.begin(this.draft.service);
    await this.dates.load(!this.draft.isRestored);
    if (!this.parts.page.isConnected) return;
    if (!this.area.box && this.isFresh) this.dates.own.look();
    if (this.request.isSearch) this.#changed();
    else this.dates.show(this.area.box, []);
  }

  // MARK: Scenes

  /** Something changed that the scenes depend on. */
  #changed() {
    const { form, startProblem, start } = this.parts;
    const { isSearch } = this.request;
    form.dataset.way = isSearch ? 'search' : 'paths';
    this.questions.fill();
    say(startProblem, '');
    this.search.stop();
    if (!isSearch) {
      this.scenes.clear();
      this.backdrop.show([]);
      this.dates.show(this.area.box, []);
      start.disabled = false;
      this.estimate.say('');
      if (['change', 'trend'].includes(form.elements.question.value)) this.dating = this.#dateTyped();
      return;
    }
    const { answer } = this.search;
    if (answer) {
      if (!this.scenes.choices.length) this.search.show(answer);
      return;
    }
    this.search.forget();
    const { box } = this.area;
    const isSmall = box && size(box) <= smallArea;
    if (!box) this.estimate.say(this.parts.areaProblem.textContent || 'Draw a box on the map to begin.');
    else if (!isSmall) this.estimate.say('The area is too large for an automatic search. Press Find scenes.');
    if (isSmall) this.search.soon();
  }

  /** Tells the question the dates of typed scenes. */
  async #dateTyped() {
    try {
      const inputs = { ...this.#inputs(), expressions: [], indices: new FormData(this.parts.form).getAll('index'), months: undefined };
      const { scenes, bbox } = await send('/processes/mosaic/estimate', { inputs });
      if (!this.request.isSearch) this.questions.see(scenes.map(({ date }) => date?.slice(0, 10)), bbox?.[3]);
    } catch {
      // The estimate and the start say what is wrong with the scenes.
    }
  }

  /** A search has an answer, or begins and has none yet. */
  #found(answer) {
    this.estimate.say(answer && !answer.features.length ? 'No scene was found. Extend the date range, or allow more cloud cover.' : '');
    if (answer) {
      this.scenes.show(answer, answer.inputs.search.stac, this.area.box);
      this.questions.see(this.scenes.choices.map((one) => one.day));
      // Another formula may need another search.
      if (!this.search.answer) return this.#changed();
      this.#follow();
    } else {
      this.scenes.clear();
      this.parts.start.disabled = true;
    }
    this.dates.show(this.area.box, this.scenes.choices);
    if (answer) this.backdrop.show(this.scenes.choices, answer.inputs.search);
  }

  /** Footprints of typed scenes, as the estimate found them. */
  #outline({ scenes }) {
    if (!this.request.isSearch && scenes.length) this.scenes.footprints.outline(scenes);
  }

  // MARK: The job

  #inputs() {
    const search = this.search.answer?.inputs.search;
    return this.request.whole({ search, found: this.scenes.wanted });
  }

  /** Runs what needs a whole request; what is wrong with it stands above the start. */
  #try(work) {
    say(this.parts.startProblem, '');
    try {
      return work();
    } catch (error) {
      if (!this.parts.areaProblem.textContent) say(this.parts.startProblem, error.message);
      return undefined;
    }
  }

  /** Something changed that the estimate depends on. */
  #follow() {
    if (!this.request.isSearch || !this.scenes.choices.length) return;
    this.parts.start.disabled = !this.scenes.wanted.length;
    if (this.parts.start.disabled) this.estimate.say('Select at least one scene.');
    else this.#try(() => this.estimate.follow(this.#inputs()));
  }

  async start() {
    const { start, startProblem } = this.parts;
    await this.dating;
    const inputs = this.#try(() => this.#inputs());
    if (!inputs) return;
    start.disabled = true;
    if (inputs.scenes) localStorage.setItem('arbutus.scenes', JSON.stringify(inputs.scenes.join('\n')));
    // A second try of the same request is the same job.
    const text = JSON.stringify(inputs);
    if (memory.attempt?.text !== text) {
      const bytes = [...crypto.getRandomValues(new Uint8Array(16))];
      const digits = bytes.map((byte) => byte.toString(16).padStart(2, '0')).join('');
      memory.attempt = { text, id: digits };
    }
    try {
      const { jobID } = await this.#submit({ inputs, jobID: memory.attempt.id });
      memory.attempt = null;
      // The next mosaic is another one.
      this.parts.form.elements.title.value = '';
      this.draft.keep();
      setAddress(this.parts.page, `#/job/${jobID}`, 'open');
    } catch (error) {
      say(startProblem, error.message);
      start.disabled = false;
    }
  }

  /** Submits a job, again while busy nodes do not confirm it: under the same id it stays one job. */
  async #submit(execution) {
    for (;;) {
      try {
        return await send('/processes/mosaic/execution', execution);
      } catch (error) {
        if (!error.isOpen || !this.parts.page.isConnected) throw error;
        say(this.parts.startProblem, 'The cluster is busy. Still submitting the job…');
        await new Promise((done) => setTimeout(done, 1000));
      }
    }
  }

  close() {
    this.search.stop();
    this.estimate.say('');
    this.scenes.close();
    this.map.remove();
  }
}

/**
 * @param {HTMLElement} main
 * @param {string[]} words of the address: an area, or `again` and a job
 */
export async function show(main, [area, job]) {
  const [offers] = await Promise.all([ask('/indices'), styles('new.css')]);
  main.classList.add('full');
  const parts = buildPage(offers);
  const former = job ? await draftOf(job, parts.form) : undefined;
  if (former) {
    memory.view = null;
    setAddress(main, '#/new', 'replace');
  }
  main.append(parts.page);
  const hints = Object.fromEntries(offers.selections.map(({ name, hint }) => [name, hint]));
  hints['max:'] = hints['min:'] = 'For each pixel, all indices come from the selected scene.';
  const page = new NewMosaic(parts, hints, former);
  if (area) page.take(area);
  page.begin().then(() => job && !page.request.isSearch && parts.estimateButton.click());
  return () => page.close();
}
