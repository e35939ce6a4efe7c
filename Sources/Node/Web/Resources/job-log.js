// What happens to a job while it runs, newest first; single tasks are told by the map.
import { h, clock, nodeName } from './dom.js';
import { cluster, onMembers } from './api.js';
import { count, doing, sentence } from './job-words.js';
import { stateOf } from './node-list.js';

/** Lines that are kept. */
const most = 300;

/** Troubles of tasks, in words. */
const troubles = { failed: 'failed', waiting: 'waiting for scenes' };

export class JobLog {
  element = h('ol', { class: 'log', tabindex: '0', 'aria-label': 'Events' });
  #state = '';
  #phase = '';
  /** Lines by what they tell, and how often it was told. */
  #lines = new Map();
  /** Tasks by their trouble. */
  #tasks = new Map();
  /** Lines about dead nodes. */
  #dead = [];
  /** Ends listening. */
  close = onMembers(({ members }) => this.#explain(members));

  get isEmpty() {
    return !this.element.firstChild;
  }

  /** @param {import('./job-feed.js').JobNow & { time: number }} news an event of the job */
  state(news) {
    if (news.state === 'running' && news.phase !== this.#phase) {
      this.#write(news, '', doing({ phase: news.phase }));
    }
    this.#phase = news.phase;
    this.note(news.state, news.time);
  }

  /**
   * Adds the takeovers from a job's history, because the events of a new coordinator begin after its takeover.
   * @param {{ time: number, text: string }[]} takeovers
   */
  tell(takeovers) {
    for (const event of takeovers) {
      const key = `takeover ${event.time}`;
      if (!this.#lines.has(key)) this.#put(event, 'bad', key, event.text);
    }
  }

  /** Tells the end of a job that was seen running, from whoever says it first. */
  note(state, time) {
    if (this.#state === 'running' && state !== 'running') {
      this.#write({ time }, state === 'failed' ? 'bad' : '', state === 'failed' ? 'The job failed' : `The job is ${state}`);
    }
    this.#state = state;
  }

  /** Tasks in the same trouble share a line. */
  task(news) {
    const trouble = troubles[news.state];
    if (!trouble) return;
    const text = `${trouble}. ${sentence(news.reason ?? '')}`;
    const tasks = (this.#tasks.get(text) ?? new Set()).add(news.task);
    this.#tasks.set(text, tasks);
    const more = tasks.size > 1 ? ` and ${tasks.size - 1} more` : '';
    const words = `Task ${[...tasks][0]}${more}${news.state === 'waiting' ? ':' : ''} ${text}`;
    this.#put(news, news.state === 'failed' ? 'bad' : '', text, words);
  }

  stolen(news) {
    const what = ` took ${count(news.count, 'task')} from `;
    this.#write(news, 'steal', nodeName(news.thief), what, nodeName(news.victim));
  }

  member(news) {
    const { node, state, epoch } = news;
    const words = h('span', {}, state);
    const kind = state === 'alive' ? '' : 'bad';
    const line = this.#put(news, kind, `${node} ${epoch} ${state}`, 'Node ', nodeName(node), ' is ', words);
    if (state === 'dead') this.#dead.push({ node, epoch, line, words });
    this.#explain(cluster.members);
  }

  /** Events call a node dead that was shut down; the list of members, a moment later, tells them apart. */
  #explain(members) {
    for (const { node, epoch, line, words } of this.#dead) {
      const member = members.find((one) => one.node === node && one.epoch === epoch);
      if (!member?.hasShutDown) continue;
      line.className = '';
      words.textContent = stateOf(member);
    }
  }

  /** Tells something; what was told before moves to the top, with a count. */
  #write(news, kind, ...text) {
    const key = h('span', {}, text).textContent;
    const times = (this.#lines.get(key)?.times ?? 0) + 1;
    this.#put(news, kind, key, text, times > 1 && ` (${times} times)`);
    this.#lines.get(key).times = times;
  }

  /** Inserts a line by its time, in place of the one with the same key. Events may arrive out of order. */
  #put({ time = Date.now() / 1000 }, kind, key, ...text) {
    const isTop = this.element.scrollTop < 8;
    const moment = h('time', {}, clock(time));
    const line = h('li', { class: kind, data: { time } }, moment, h('span', {}, text));
    this.#lines.get(key)?.line.remove();
    this.#lines.set(key, { line });
    const earlier = [...this.element.children].find((other) => Number(other.dataset.time) <= time);
    this.element.insertBefore(line, earlier ?? null);
    if (this.element.children.length > most) {
      // The steals of many nodes must not push the failures out of the list.
      ([...this.element.querySelectorAll('.steal')].at(-1) ?? this.element.lastChild).remove();
    }
    if (isTop) this.element.scrollTop = 0;
    return line;
  }
}
