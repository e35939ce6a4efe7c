// A job as it stands, and what happens to it while it runs.
import { know } from './dom.js';
import { ask, stream } from './api.js';

/**
 * How a job stands.
 * @typedef {object} JobNow
 * @property {string} state `running`, `complete`, `partial`, `failed` or `cancelled`
 * @property {string} phase what a running job does
 * @property {string} note why it stands so, or what it waits for
 * @property {number} run
 * @property {string} coordinator
 * @property {number} [count] tasks; unknown before the job has a plan
 * @property {number} [done]
 * @property {number} [running]
 * @property {number} [queued]
 * @property {number} [givenUp]
 * @property {object[]} [nodes] what each node did
 * @property {object[]} [slowest] the tasks that took longest
 */

/**
 * A task on the map.
 * @typedef {object} Task
 * @property {number} task
 * @property {string} state
 * @property {string | null} node
 * @property {string} [stolenBy]
 * @property {number[]} outline
 */

/**
 * Who listens to a job. `isOld`: the tasks that were read know it already, as what happened before the page
 * was opened.
 * @typedef {object} Hearer
 * @property {(now: JobNow) => void} changed
 * @property {(news: JobNow & { time: number }) => void} state
 * @property {(grid: object) => void} placed the tasks were read, with their places on the map
 * @property {(news: object, isOld: boolean) => void} task
 * @property {(news: object, isOld: boolean) => void} stolen
 * @property {(news: object) => void} member
 * @property {(text: string) => void} doubted why the tasks may stand otherwise; empty when they do not
 */

/** Milliseconds between two readings of the tasks, at least, while events come. */
const rest = 5000;
/** Milliseconds between two looks at a job that has ended, which somebody may resume. */
const pause = 5000;

/** Whether an event lies before another: ids are `term.number`. */
function isBefore(id, last) {
  if (!last || !id) return false;
  const [term, number] = id.split('.').map(Number);
  const [lastTerm, lastNumber] = last.split('.').map(Number);
  return term === lastTerm && number <= lastNumber;
}

/** Reads a job and its tasks, then follows its events until it ends. */
export class JobFeed {
  /** @type {JobNow} */
  now = {};
  /** @type {Task[]} */
  tasks = [];
  #source = null;
  #timer = null;
  #isOpen = true;
  #hasGrid = false;
  /** The last event that the tasks contain. */
  #last = '';
  /** When the tasks were read. */
  #read = 0;

  /**
   * @param {string} job
   * @param {Hearer} hearer
   */
  constructor(job, hearer) {
    Object.assign(this, { job, hearer });
  }

  /**
   * Reads how the job stands.
   * @returns {Promise<object>} the job as `/jobs/ID` tells it
   */
  async look() {
    const answer = await ask(`/jobs/${this.job}`);
    this.#change({
      state: answer.state,
      phase: answer.phase,
      note: answer.message ?? '',
      cause: answer.cause,
      run: answer.run,
      coordinator: answer.coordinator,
    });
    return answer;
  }

  /** Reads the tasks, and follows the events from there. */
  async load() {
    clearTimeout(this.#timer);
    try {
      const answer = await ask(`/jobs/${this.job}/tasks`);
      if (this.#isOpen) this.#take(answer);
    } catch (error) {
      if (!this.#isOpen) return;
      if (error.status === 404) throw error;
      this.hearer.doubted(error.message);
      this.#timer = setTimeout(() => this.load(), 2000);
    }
  }

  close() {
    this.#isOpen = false;
    clearTimeout(this.#timer);
    this.#source?.close();
  }

  #change(news) {
    // A cause belongs to its note.
    const whole = 'note' in news ? { cause: undefined, ...news } : news;
    this.now = { ...this.now, ...(this.#isLate(news) ? {} : whole) };
    this.hearer.changed(this.now);
  }

  /** The end of a run may reach the page before its node: what that says of the job then is over. */
  #isLate({ run = this.now.run, state }) {
    const hasEnded = this.now.state && this.now.state !== 'running';
    return run < this.now.run || (run === this.now.run && hasEnded && state === 'running');
  }

  #take(answer) {
    know(answer.nodes);
    know((answer.progress?.nodes ?? []).map((node) => node.node));
    const thieves = new Map(this.tasks.map((task) => [task.task, task.stolenBy]));
    this.tasks = answer.tasks.map((task) => ({
      ...task,
      node: answer.nodes[task.node] ?? null,
      stolenBy: thieves.get(task.task),
      path: [],
    }));
    if (answer.bbox) {
      this.#hasGrid = true;
      this.hearer.placed(answer);
    }
    this.#change(answer.progress ?? this.#counted(answer.state));
    const isLive = this.now.state === 'running';
    this.hearer.doubted(answer.doubt && isLive ? `The task states may be out of date: ${answer.doubt}.` : '');
    this.#last = answer.last ?? this.#last;
    this.#read = Date.now();
    if (isLive) {
      this.#source ??= this.#listen();
      if (!this.#hasGrid) this.#timer = setTimeout(() => this.load(), 1000);
    } else this.#rest();
  }

  /** No events come from a job that has ended. */
  #rest() {
    this.#source?.close();
    this.#source = null;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#lookAgain(), pause);
  }

  /** Goes on with the next run, whoever began it. */
  async #lookAgain() {
    const { run } = this.now;
    try {
      if (!document.hidden) await this.look();
    } catch {
      // A node that does not answer is asked again.
    }
    if (!this.#isOpen) return;
    if (this.now.run > run || this.now.state === 'running') this.load();
    else this.#rest();
  }

  /** What the tasks alone tell, where nobody remembers who did them. */
  #counted(state) {
    const number = (wanted) => this.tasks.filter((task) => task.state === wanted).length;
    const count = this.tasks.length || undefined;
    return { state, count, done: number('done'), givenUp: number('failed'), running: 0, queued: 0 };
  }

  /** The events from the first one on: the log wants to know what happened before. */
  #listen() {
    const isOld = (id) => isBefore(id, this.#last);
    return stream(`/jobs/${this.job}/events?after=0.0`, {
      state: (news, id) => this.#state(news, isOld(id)),
      task: (news, id) => this.#task(news, isOld(id)),
      steal: (news, id) => this.#steal(news, isOld(id)),
      node: (news) => {
        know([news.node]);
        this.hearer.member(news);
      },
    });
  }

  #state(news, isOld) {
    know((news.nodes ?? []).map((node) => node.node));
    this.hearer.state(news);
    // How a job stands is said with `reload`, and with the id of an event that the page has.
    if (isOld && news.reload === undefined) return;
    const hasMoved = news.coordinator !== this.now.coordinator;
    this.#change(news);
    clearTimeout(this.#timer);
    if (news.state !== 'running') {
      this.#rest();
      this.load();
    } else if (news.reload || !this.#hasGrid) this.load();
    else if (hasMoved) this.#timer = setTimeout(() => this.load(), 1500);
    else if (this.#isBehind(news)) this.load();
  }

  /** No event tells which tasks were queued on which node: now and then the tasks are read again. */
  #isBehind(news) {
    const queued = this.tasks.filter((task) => task.state === 'queued').length;
    return queued !== news.queued && Date.now() - this.#read > rest;
  }

  #task(news, isOld) {
    const task = this.tasks[news.task];
    if (!task) return;
    if (!isOld) {
      know([news.node]);
      const isLate = news.state === 'running' && task.state === 'done';
      if (news.node && !isLate) task.node = news.node;
      if (!isLate) task.state = news.state;
    }
    this.hearer.task(news, isOld);
  }

  #steal(news, isOld) {
    know([news.victim, news.thief]);
    const taken = news.tasks.flatMap(([from, to]) => this.tasks.slice(from, to));
    for (const task of taken) {
      task.stolenBy = news.thief;
      if (!isOld && task.state !== 'done') task.node = news.thief;
    }
    this.hearer.stolen(news, isOld);
  }
}
