// @ts-check
// The page *New job*: a form, and a map with the preview of its request and with finished results.
//
// Every event leads to `#update`, which reads the form as one request and passes it to the search, the
// preview, the estimate, the copied command and the URL. Each of them ignores a request that it already has.
import { fill, h, say, styles } from './dom.js';
import { setAddress } from './address.js';
import { ask } from './api.js';
import { usesMethod } from './compositing.js';
import { squareDegrees } from './map-data.js';
import { DraftAddress, openDraft } from './new-address.js';
import { fieldsOf, requestFrom } from './new-again.js';
import { boundsOf, boxIn } from './new-area.js';
import { RequestText } from './new-copy.js';
import { SceneDates } from './new-dates.js';
import { fillForm, keepDraft } from './new-draft.js';
import { Estimate } from './new-estimate.js';
import { buildPage, offerIndices } from './new-form.js';
import { adaptKeyboard } from './new-keyboard.js';
import { LayerList } from './new-layers.js';
import { NodeLists } from './new-lists.js';
import { MethodField } from './new-method.js';
import { EnteredScenes } from './new-paths.js';
import { Place } from './new-place.js';
import { Questions } from './new-question.js';
import { obstacleOf, previewOf, readDraft, searchOf } from './new-request.js';
import { Rules, seeFormula } from './new-rules.js';
import { SceneList } from './new-scenes.js';
import { checkSchedule, scheduleOf, scheduleValues } from './new-schedule.js';
import { SceneSearch, maxSearchArea } from './new-search.js';
import { submit } from './new-submit.js';
import { Undo } from './new-undo.js';
import { UploadField } from './new-uploads.js';
import { PreviewLayer } from './preview-layer.js';
import { workspace } from './workspace.js';

/** @typedef {import('./new-request.js').Draft} Draft */
/** @typedef {import('./new-link.js').Link} Link */

/** These fields name files or servers, which the node must not open while a name is half typed. */
const pathFields = ['scenes', 'mask_file', 'further'];

export class NewJob {
  /**
   * The request that *Start* submits, or why there is none.
   * @type {Record<string, any> | string}
   */
  #job = 'The catalogues are not listed yet.';
  /**
   * The answer whose scenes are listed.
   * @type {import('./new-search.js').Answer | undefined}
   */
  #listed;
  #listedArea = '';
  /** Ends the listeners outside the page. */
  #closing = new AbortController();
  #isClosed = false;

  /**
   * @param {Record<string, any>} parts of the page
   * @param {Record<string, string>} hints what each compositing method does
   * @param {Record<string, string[]>} values of the fields
   * @param {Link} link says how the values were viewed
   */
  constructor(parts, hints, values, link) {
    const { form } = (this.parts = parts);
    const [update, edit] = [() => this.#update(), () => this.#update(true)];
    parts.paths.value = JSON.parse(localStorage.getItem('arbutus.scenes') ?? '""');
    offerIndices(form, values.index ?? []);
    for (const key of /** @type {const} */ (['fields', 'clip'])) {
      parts[key].uploaded = new UploadField(key);
      parts[key].drawn.after(parts[key].uploaded.element);
    }
    this.keep = keepDraft(form, values);
    parts.models.show();
    /** @type {Place} */
    this.place = new Place(parts, edit, () => this.layers.pixels);
    const { map } = this.place;
    this.questions = new Questions(form, parts.asked);
    this.rules = new Rules(form, hints);
    this.method = new MethodField(form.elements.select);
    this.dates = new SceneDates(map, form, this.questions.periods);
    this.search = new SceneSearch(parts, update, (message) => this.rules.blame(message, 'searched'));
    this.entered = new EnteredScenes(this.place, update);
    this.scenes = new SceneList(map, /** @type {any} */ (parts), edit);
    this.scenes.unwanted = new Set(JSON.parse(form.elements.without.value));
    this.estimate = new Estimate(
      parts.estimate,
      (answer) => this.entered.learn(answer),
      (message) => this.rules.blame(message, 'planned'),
    );
    this.preview = new PreviewLayer(map, form.elements.expressions, {
      busy: (isBusy) => this.estimate.hold(isBusy),
      blame: (message) => this.rules.blame(message, 'previewed'),
      located: (bounds) => this.entered.locate(bounds),
      chosen: () => this.address.write(),
    });
    if (link.shown) this.preview.restore(link.shown);
    const look = () => ({
      view: this.entered.isLocated ? this.place.view : undefined,
      shown: this.preview.choices,
      layers: workspace.results,
    });
    /** @type {DraftAddress} */
    this.address = new DraftAddress(parts, link, look, this.keep);
    this.layers = new LayerList(map, this.preview, (bounds) => this.place.zoomTo(bounds));
    this.text = new RequestText(
      () => this.#inputs(),
      () => Boolean(form.elements.further.value) || this.#deselected.length > 0,
      () => scheduleOf(form),
    );
    parts.elsewhere.append(this.text.element);
    parts.aside.append(this.layers.element, this.place.data.element);
    const [restore, cancel] = [this.#restore.bind(this), () => this.place.cancelDrawing()];
    /** @type {Undo} */
    this.undo = new Undo(parts, { read: this.keep, restore, cancel }, this.#closing.signal);
    adaptKeyboard(parts);
    this.#listen();
    this.lists = new NodeLists(this, values.service?.[0], update, this.#closing.signal);
  }

  #listen() {
    const { form, find, estimateButton, reset, trust, start, page } = this.parts;
    const edit = (/** @type {Element} */ field) => {
      this.#update(true);
      if (field.closest('.chips, .rule, .search') && !field.closest('.zones')) this.layers.showDraft();
    };
    const { scheduled } = form.elements;
    scheduled.addEventListener('change', () => scheduled.checked && this.followNow());
    form.addEventListener('change', (/** @type {any} */ { target }) => edit(target));
    form.addEventListener('input', (/** @type {any} */ { target, inputType, data }) => {
      const isComplete = ['insertFromPaste', 'insertLineBreak'].includes(inputType) || data?.length > 1;
      const isText = inputType || target instanceof HTMLTextAreaElement;
      if (isText && (pathFields.includes(target.name) ? isComplete : target.closest('.rule, .schedule')))
        edit(target);
      this.#showCloud();
    });
    start.addEventListener('click', () => this.#start());
    find.addEventListener('click', async () => {
      await this.lists.loading;
      this.#confirm();
      this.search.find();
    });
    estimateButton.addEventListener('click', () => {
      this.#confirm();
      this.estimate.ask();
    });
    trust.addEventListener('click', () => this.#confirm());
    reset.addEventListener('click', () => setAddress(page, '#/new/empty', 'open'));
    this.preview.panel.keep.addEventListener('click', () => {
      const { low, high, colormap } = this.preview.panel.colours.shown;
      [form.elements.range.value, form.elements.colormap.value] = [`${low} to ${high}`, colormap];
      form.elements.range.closest('details').open = true;
      this.#update(true);
    });
    // Without an area, the proposed dates follow the view.
    this.place.map.on('moveend', () => (this.place.box ? this.address.write() : this.#update()));
    addEventListener('layerschange', () => this.address.write(), { signal: this.#closing.signal });
  }

  /**
   * @param {import('./new-area.js').Box | null} area replaces the bounding box of the draft
   * @param {any} [result] the bounds of the result that the draft derives from
   * @param {number[]} [view] of a link
   */
  begin(area, result, view) {
    if (area) this.place.area.set(boundsOf(area));
    const { box } = this.place;
    if (view) {
      this.entered.follow(this.#paths, true);
      this.place.map.setView(view.slice(0, 2), view[2], { animate: false });
    } else if (area) this.place.zoomTo(boundsOf(area));
    else if (result || box) this.place.reveal(box ? boundsOf(box) : result);
    this.#update();
    if (result) this.entered.locate(result);
  }

  /** @param {Record<string, string[]>} values of an earlier or later step */
  #restore(values) {
    const { form, models } = this.parts;
    offerIndices(form, values.index);
    fillForm(form, values);
    models.show();
    this.scenes.unwanted = new Set(JSON.parse(values.without[0]));
    this.unlistScenes();
    form.dispatchEvent(new Event('restored'));
    this.place.restore();
    this.#update();
  }

  /** Makes the next update list the found scenes again. */
  unlistScenes() {
    this.scenes.clear();
    this.#listed = undefined;
  }

  /** Lets the dates follow now, as a new schedule needs, and asks for its name. */
  followNow() {
    this.dates.followNow(Boolean(this.questions.question.years));
    this.parts.form.elements.result_name.focus();
  }

  get #isSearch() {
    return this.parts.form.elements.way.value === 'search';
  }

  get #paths() {
    return this.#isSearch ? '' : this.parts.paths.value.trim();
  }

  get #searchesNodes() {
    return this.parts.service.value === 'nodes';
  }

  /** The ids of the listed scenes that the user does not want. */
  get #deselected() {
    return this.scenes.choices.map(({ id }) => id).filter((id) => this.scenes.unwanted.has(id));
  }

  #showCloud() {
    say(this.parts.cloudText, `${this.parts.cloud.value} %`);
  }

  /** Allows the node to work on a draft that came from a link. */
  #confirm() {
    this.parts.form.elements.linked.value = '';
    this.#update();
  }

  /** @param {boolean} isEdit whether the user has changed the form, so that undo gets a new step */
  #update(isEdit = false) {
    if (this.#isClosed || this.place.area.isSketching) return;
    this.undo.note(isEdit);
    const { form, startProblem, linkNotice } = this.parts;
    const { way, linked, without } = form.elements;
    form.dataset.way = way.value;
    linkNotice.hidden = !linked.value;
    say(startProblem, '');
    this.#showCloud();
    this.place.showZones();
    this.dates.showRange();
    this.entered.follow(this.#paths);
    if (this.#isSearch && !this.lists.isLoaded) return;
    this.#propose();
    const typed = this.#read();
    const request = typeof typed === 'string' ? typed : this.method.apply(typed);
    const draft = linked.value ? 'Check the request of the link, and press Show the preview.' : request;
    this.#followSearch(draft);
    if (this.#listScenes()) {
      // The dates of other scenes may change the proposed formula.
      this.#update();
      return;
    }
    if (typeof draft === 'string') this.preview.suspend(draft);
    else this.#followPreview(draft);
    this.#job = typeof draft === 'string' ? draft : this.#complete(draft);
    if (typeof this.#job === 'string') this.estimate.say(this.#job);
    else this.estimate.follow(this.#job);
    this.text.show();
    const unwanted = [...this.scenes.unwanted];
    without.value = JSON.stringify(unwanted);
    const { inputs, question } = typeof typed === 'string' ? /** @type {Link} */ ({}) : typed;
    this.keep();
    this.address.follow(inputs && { inputs, question, without: unwanted, schedule: scheduleOf(form) });
  }

  /** Fits the dates and the formula that the form proposes to the scenes of the area. */
  #propose() {
    const { box, map, data } = this.place;
    const { choices } = this.scenes;
    data.showOutlines(!choices.length);
    if (!this.#isSearch) {
      this.dates.showEntered(this.entered.scenes);
      this.questions.see(this.entered.scenes, box?.north ?? this.entered.north, false);
      return;
    }
    const bounds = box ? boundsOf(box) : map.getBounds();
    const near = data.within(bounds);
    // Until there is an area, a view without scenes shows the dates of all scenes.
    const own = !this.#searchesNodes ? [] : box || near.length ? near : data.scenes;
    this.dates.propose(own, this.questions.question.years);
    this.dates.showSearched(JSON.stringify(box), this.search.answer ? choices : [], own);
    const clear = own.filter(({ cloud = 0 }) => cloud <= Number(this.parts.cloud.value));
    this.questions.see(this.#searchesNodes ? clear : choices, bounds.getNorth(), !this.#searchesNodes);
  }

  /** @returns {Draft | string} the draft, or why the form cannot be read */
  #read() {
    try {
      return this.place.loss || readDraft(this.parts.form, this.place, this.rules);
    } catch (error) {
      return /** @type {Error} */ (error).message;
    }
  }

  /** @param {Draft | string} draft */
  #followSearch(draft) {
    const { box } = this.place;
    if (typeof draft === 'string' || !box || !this.#isSearch) this.search.follow(undefined);
    else {
      const query = searchOf(draft, [box.west, box.south, box.east, box.north]);
      this.search.follow(query, squareDegrees(boundsOf(box)) <= maxSearchArea);
    }
  }

  /**
   * Lists the found scenes. The list stays during a new search of its area, so that the form does not jump.
   * @returns {boolean} whether the list has changed
   */
  #listScenes() {
    const { box } = this.place;
    const isSameArea = this.#isSearch && JSON.stringify(box) === this.#listedArea;
    this.#listedArea = JSON.stringify(box);
    const answer = this.search.answer ?? (isSameArea ? this.#listed : undefined);
    this.parts.form.classList.toggle('outdated', !this.search.answer);
    this.parts.page.classList.toggle('not-found', Boolean(this.parts.findProblem.textContent));
    if (answer === this.#listed) return false;
    this.#listed = answer;
    if (answer && box) this.scenes.show(answer, answer.inputs.search.stac, box);
    else this.scenes.clear();
    // Dates stay on one line.
    const notes = answer?.notes.map((text) => text.replace(/(\d{4})-(\d\d)-(\d\d)/g, '$1\u2011$2\u2011$3'));
    fill(
      this.parts.notes,
      notes?.map((text) => h('li', {}, text)),
    );
    return true;
  }

  /** @param {Draft} draft */
  #followPreview(draft) {
    const inputs = previewOf(draft, this.place.clip.drawing.isOn);
    if (!this.#isSearch && this.questions.needsDates) {
      const indices = new FormData(this.parts.form).getAll('index');
      this.entered.date({ ...inputs, indices, expressions: [], months: undefined, step: undefined });
    }
    const found = this.scenes.wanted;
    this.preview.measure(draft.inputs);
    if (this.entered.isDating) this.preview.suspend('Reading the dates of the scenes…');
    else if (!this.#deselected.length) this.preview.follow(inputs, this.entered.isLocated);
    else if (!this.search.answer) this.preview.suspend(this.search.status);
    else if (found.length) this.preview.follow({ ...inputs, found }, true);
    else this.preview.suspend('Select at least one scene.');
  }

  /**
   * Adds the selected scenes to a draft.
   * @param {Draft} draft
   * @returns {Record<string, any> | string} the request of the job, or what it lacks
   */
  #complete(draft) {
    const [obstacle, { answer }, found] = [obstacleOf(draft), this.search, this.scenes.wanted];
    if (obstacle || !this.#isSearch) return obstacle || draft.inputs;
    if (!this.place.box) return 'Draw a box on the map, or press Use this view.';
    if (!answer) return this.search.status;
    if (!answer.features.length)
      return 'No scene was found. Extend the date range, or allow more cloud cover.';
    if (scheduleOf(this.parts.form)) {
      if (!this.#deselected.length) return draft.inputs;
      return 'A schedule uses every scene that it finds. Select all scenes, or untick Keep this up to date.';
    }
    if (!found.length) return 'Select at least one scene.';
    return { ...draft.inputs, search: answer.inputs.search, found };
  }

  #inputs() {
    if (typeof this.#job === 'string') throw new Error(this.#job);
    const schedule = scheduleOf(this.parts.form);
    if (schedule) checkSchedule(schedule);
    return this.#job;
  }

  /** Submits the job. A click during a search is not lost: it waits for the scenes. */
  async #start() {
    const { form, start, startProblem, page } = this.parts;
    start.disabled = true;
    try {
      if (this.#isSearch) await this.lists.loading;
      this.#confirm();
      await this.entered.dating;
      // The scenes may change the proposed formula, which then needs another search.
      let isFound = true;
      while (isFound && !this.search.answer) isFound = await this.search.find();
      if (this.#isClosed) return;
      const inputs = this.#inputs();
      if (inputs.scenes) localStorage.setItem('arbutus.scenes', JSON.stringify(inputs.scenes.join('\n')));
      this.estimate.hold(true);
      const job = await submit(inputs, startProblem, scheduleOf(form));
      // The next job needs a title and a name of its own.
      form.elements.title.value = form.elements.result_name.value = '';
      form.elements.scheduled.checked = false;
      this.keep();
      setAddress(page, `#/job/${job}`, 'open');
    } catch (error) {
      if (typeof this.#job === 'string') this.estimate.say('');
      this.estimate.hold(false);
      const { message } = /** @type {Error} */ (error);
      if (this.rules.blame(message, 'planned')) say(this.estimate.element, seeFormula);
      else say(startProblem, message);
      form.querySelector('textarea[aria-invalid]')?.focus();
      start.disabled = false;
    }
  }

  close() {
    this.#isClosed = true;
    this.#closing.abort();
    this.search.follow(undefined);
    this.entered.follow('');
    this.preview.suspend('');
    this.estimate.say('');
    this.scenes.close();
    this.place.map.remove();
  }
}

/**
 * @param {HTMLElement} main
 * @param {string[]} words of the URL: an area, a draft, `empty`, or an action of `requestFrom` and a job
 */
export async function show(main, [word = '', job]) {
  const [offers, source] = await Promise.all([
    ask('/indices'),
    job ? requestFrom(job, word) : undefined,
    styles('map.css'),
    styles('new.css'),
    styles('new-editing.css'),
    styles('new-formulas.css'),
    styles('new-timeline.css'),
    styles('layers.css'),
  ]);
  if (!main.isConnected) return undefined;
  main.classList.add('full');
  /** @type {Record<string, any>} */
  const parts = buildPage(offers);
  const { values, link } = source
    ? { values: fieldsOf(source.inputs, parts.form, word), link: /** @type {Link} */ ({}) }
    : openDraft(word, parts.form);
  // A job that used no compositing method leaves the form its default.
  if (source && !usesMethod(source.inputs)) delete values.select;
  workspace.results = [...workspace.results, ...(job ? [job] : (link.layers ?? []))];
  main.append(parts.page);
  const hints = Object.fromEntries(
    offers.selections.map((/** @type {any} */ { name, hint }) => [name, hint]),
  );
  hints['max:'] = hints['min:'] = 'For each pixel, all indices come from the selected scene.';
  const page = new NewJob(parts, hints, { ...values, ...scheduleValues(source?.schedule) }, link);
  if (word === 'keep') page.followNow();
  const extent = boxIn(String(source?.bbox));
  page.begin(word.startsWith('?') ? null : boxIn(word), extent && boundsOf(extent), link.view);
  page.layers.load(word === 'table' ? job : undefined);
  return () => page.close();
}
