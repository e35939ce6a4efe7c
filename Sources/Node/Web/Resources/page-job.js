// The page of a job: what it waits for, then who renders what and how fast, in the end the mosaic.
import { ask } from './api.js';
import { h, fill, say, called, nodeName, styles } from './dom.js';
import { downloads, itemOf } from './downloads.js';
import { JobFeed } from './job-feed.js';
import { JobHead } from './job-head.js';
import { JobLog } from './job-log.js';
import { JobMap } from './job-map.js';
import { part } from './job-parts.js';
import { JobProgress, JobShares } from './job-progress.js';
import { sizeOf } from './job-size.js';
import { follow } from './job-story.js';
import { showSummary } from './job-summary.js';
import { JobTables } from './job-tables.js';
import { newsOf, takeoversOf } from './job-takeover.js';
import { recipe } from './recipe.js';
import { scenesOf } from './job-scenes.js';
import { hasMosaic, sentence } from './job-words.js';
import { NameList } from './name-list.js';

/** All parts of the page, each told how the job stands. */
class JobPage {
  #hearers = new Set();
  #coordinators = new Set();
  #state = '';
  #timer = 0;
  #late = 0;
  #hasScenes = false;

  constructor(main, job) {
    const about = { job, watch: (heard) => this.#watch(heard) };
    Object.assign(this, { job, about });
    this.head = new JobHead(job, () => this.#again());
    this.progress = new JobProgress();
    this.map = new JobMap(job, () => this.#offer());
    this.shares = new JobShares((task) => this.map.look(task));
    this.tables = new JobTables(job);
    this.log = new JobLog();
    this.feed = new JobFeed(job, this.#hearer());
    this.#arrange(main);
    follow(this.body, about, (story) => {
      const takeovers = takeoversOf(story.events, [...this.#coordinators].map(called));
      this.head.tell(newsOf(story, takeovers));
      this.log.tell(takeovers);
    });
  }

  #arrange(main) {
    this.warnings = h('div', { class: 'stack', hidden: true });
    this.summary = h('details', { class: 'panel', id: 'job-summary', hidden: true });
    this.limit = h('p', { class: 'panel', id: 'job-limit', hidden: true });
    this.doubt = h('p', { class: 'small soft', role: 'status' });
    this.coordinator = h('p', { class: 'small soft' });
    this.size = h('p', { class: 'small soft part' });
    this.files = h('div', { class: 'part' });
    this.mosaic = h('section', { class: 'panel stack' }, this.map.legend, this.size, this.files);
    this.scenes = h('div', { class: 'place found' });
    this.work = h(
      'details',
      { class: 'panel' },
      h('summary', {}, 'Nodes'),
      this.shares.element,
      this.coordinator,
    );
    this.history = h('div', { class: 'place' });
    this.told = h('section', { class: 'panel told' }, h('h2', {}, 'Events'), this.log.element);
    this.recipe = h('section', { class: 'panel', hidden: true });
    const side = [this.mosaic, this.told, this.summary, this.recipe, this.scenes, this.work, this.history];
    const middle = [this.map.element, this.tables.element, this.doubt, part('time', this.about)];
    this.body = h(
      'div',
      { class: 'job' },
      h('div', { class: 'stack' }, middle),
      h('div', { class: 'side' }, side),
    );
    fill(main, this.head.element, h('div', { class: 'stack' }, this.progress.element, this.limit, this.warnings, this.body));
    this.head.element.after(new NameList(this.job).element);
  }

  async open() {
    await this.#look();
    fill(this.recipe, recipe(this.job)).hidden = false;
    await this.feed.load();
  }

  /** Reads the title and the times. @returns {Promise<boolean>} whether the node knows how the job stands */
  async #look() {
    const answer = await this.feed.look();
    this.head.name(answer);
    this.head.show(this.feed.now);
    return answer.state === this.feed.now.state;
  }

  /** Reads them after the job's end, which the node may hear of later than the page. */
  async #lookBack() {
    let isOver;
    try {
      isOver = await this.#look();
    } catch (error) {
      isOver = error.status === 404;
    }
    if (!isOver && this.body.isConnected) this.#late = setTimeout(() => this.#lookBack(), 1000);
  }

  close() {
    clearTimeout(this.#timer);
    clearTimeout(this.#late);
    this.feed.close();
    this.head.close();
    this.log.close();
    this.shares.close();
    this.map.close();
    this.tables.close();
  }

  /** What the page does with the job's news. */
  #hearer() {
    const isTold = (news, isOld) => !isOld || ['failed', 'waiting'].includes(news.state);
    return {
      changed: (now) => this.#show(now),
      state: (news) => this.log.state(news),
      placed: (answer) => this.#place(answer),
      task: (news, isOld) => {
        if (isTold(news, isOld)) this.log.task(news);
        if (!isOld) this.map.refresh(news.state === 'done');
      },
      stolen: (news, isOld) => {
        this.log.stolen(news);
        if (isOld) this.map.refresh(false);
        else this.map.steal(news);
      },
      member: (news) => this.log.member(news),
      doubted: (text) => say(this.doubt, text),
    };
  }

  #show(now) {
    const isLive = now.state === 'running';
    if (isLive) this.#coordinators.add(now.coordinator);
    this.head.show(now);
    this.progress.show(now);
    this.shares.show(now);
    this.map.show(now);
    this.log.note(now.state);
    this.body.classList.toggle('live', isLive);
    fill(this.coordinator, isLive && ['Coordinated by ', nodeName(now.coordinator)]);
    this.told.hidden = !isLive || this.log.isEmpty;
    this.work.hidden = !now.nodes?.length;
    this.mosaic.hidden = !this.map.index && !this.map.hasTables;
    if (now.state !== this.#state) {
      if (this.#state === 'running') this.#lookBack();
      if (this.#state === 'running') this.#warn();
      this.#state = now.state;
      this.work.open = isLive;
      showSummary(this.summary, this.limit, hasMosaic(now) ? this.job : null);
      this.#offer();
      fill(this.history, !isLive && part('history', this.about));
    }
    for (const heard of this.#hearers) heard(now);
  }

  #watch(heard) {
    this.#hearers.add(heard);
    if (this.#state) heard(this.feed.now);
  }

  #place(answer) {
    this.map.place(answer, this.feed.tasks);
    if (this.#hasScenes) return;
    this.#hasScenes = true;
    this.#warn();
    fill(
      this.scenes,
      scenesOf(this.job, (outlines) => this.map.mark(outlines)),
    );
  }

  /** Shows the warnings about the plan and the results. Older nodes have none. */
  async #warn() {
    const { warnings } = await ask(`/jobs/${this.job}/warnings`).catch(() => ({ warnings: [] }));
    const lines = warnings.map(({ text }) => h('p', { class: 'small' }, sentence(text)));
    const title = `${warnings.length} warning${warnings.length === 1 ? '' : 's'}`;
    const open = warnings.length <= 3;
    fill(this.warnings, h('details', { class: 'banner warn', open }, h('summary', {}, title), lines));
    this.warnings.hidden = !warnings.length;
  }

  /** The files of the mosaic on the map, once there are any. */
  #offer() {
    const isDone = hasMosaic(this.feed.now) && (this.map.index || this.map.hasTables);
    fill(this.files, isDone && downloads(this.job, this.map.index));
    if (this.map.hasTables) {
      this.head.hideMap();
      if (isDone) this.tables.open();
      return;
    }
    say(this.size, '');
    if (!isDone) return;
    itemOf(this.job)
      .then((item) => {
        say(this.size, sizeOf(item, this.map.index));
        this.map.frame(item.geometry);
      })
      .catch(() => say(this.size, ''));
  }

  /** The reader cancelled or resumed the job: its tasks follow a moment later. */
  async #again() {
    await this.#look();
    this.#timer = setTimeout(() => this.feed.load(), 1200);
  }
}

/**
 * Shows a job.
 * @param {HTMLElement} main
 * @param {string[]} rest the job's id, or the name of a result
 * @returns {Promise<() => void>} ends the page
 */
export async function show(main, [job]) {
  await styles('jobs.css');
  let page;
  try {
    // A name is resolved once, so that all parts of the page show the same version.
    page = new JobPage(main, /^[\da-f]+$/.test(job) ? job : (await ask(`/jobs/${job}`)).jobID);
    await page.open();
    return () => page.close();
  } catch (error) {
    page?.close();
    if (error.status === 0) throw error;
    const title = error.status === 404 ? 'This job does not exist' : 'The job could not be loaded';
    const back = h('p', {}, h('a', { href: '#/jobs' }, 'All jobs'));
    fill(main, h('div', { class: 'empty' }, h('b', {}, title), error.message, back));
    return () => {};
  }
}
