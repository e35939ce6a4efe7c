// How far a running job is, how fast it goes, and what each node does for it.
import { h, fill, say, amount, range, duration, nodeName } from './dom.js';
import { JobNodes } from './job-nodes.js';
import { maxDetailed } from './node-list.js';

/** A bar whose parts are the nodes' tasks: done in full colour, running in half. */
function drawBar(bar, now) {
  const whole = Math.max(1, now.count ?? 0);
  bar.setAttribute('aria-valuenow', String(Math.round((100 * (now.done ?? 0)) / whole)));
  const isLarge = now.nodes?.length > maxDetailed;
  const total = { node: null, done: now.done ?? 0, running: isLarge ? now.running : 0 };
  const nodes = now.nodes?.length && !isLarge ? now.nodes : [total];
  const plain = isLarge ? 'var(--accent)' : 'var(--soft)';
  const parts = nodes.flatMap(({ node, done, running }) => [
    { node, tasks: done, kind: 'done' },
    { node, tasks: running, kind: 'running' },
  ]);
  while (bar.children.length < parts.length) bar.append(h('i', {}));
  while (bar.children.length > parts.length) bar.lastChild.remove();
  parts.forEach(({ node, tasks, kind }, place) => {
    const part = bar.children[place];
    part.className = kind;
    part.style.flexBasis = `${(100 * tasks) / whole}%`;
    part.style.background = (node && nodeName(node).querySelector('i')?.style.background) || plain;
  });
}

/** The bar and the figures of a running job; gone when the job has ended. */
export class JobProgress {
  #bar = h('div', {
    class: 'bar',
    role: 'progressbar',
    'aria-label': 'Tasks done',
    'aria-valuemin': '0',
    'aria-valuemax': '100',
  });
  #figures = new Map();
  element = h('section', { class: 'stack progress', hidden: true, 'aria-label': 'Progress' });

  constructor() {
    const names = ['Tasks done', 'Running', 'Queued', 'Megapixels/s', 'Read rate', 'Time left'];
    const boxes = names.map((name) => {
      const value = h('dd', {}, '–');
      this.#figures.set(name, value);
      return h('div', {}, h('dt', {}, name), value);
    });
    fill(this.element, this.#bar, h('dl', { class: 'figures' }, boxes));
  }

  /** @param {import('./job-feed.js').JobNow} now */
  show(now) {
    this.element.hidden = now.state !== 'running' || now.count === undefined || now.count === 0;
    if (this.element.hidden) return;
    drawBar(this.#bar, now);
    const left = now.phase === 'assembling' ? 'finishing' : range(now.secondsLeft);
    const rest = now.count - now.done - (now.givenUp ?? 0) - now.running;
    const values = {
      'Tasks done': `${now.done} / ${now.count}`,
      Running: now.running,
      Queued: Math.max(0, rest),
      'Megapixels/s': now.pixelsPerSecond > 0 ? Number((now.pixelsPerSecond / 1e6).toPrecision(3)) : '–',
      'Read rate': amount(now.bytesPerSecond, 'B/s'),
      'Time left': left,
    };
    for (const [name, value] of Object.entries(values)) say(this.#figures.get(name), value);
  }
}

/** Which node did how much, and which tasks took longest. */
export class JobShares {
  #nodes = new JobNodes();
  #slowest = h('ol', { class: 'shares' });
  #slowTitle = h('h2', {}, 'Slowest tasks');
  element = h('div', { class: 'stack' }, this.#nodes.element, this.#slowTitle, this.#slowest);

  /** @param {(task: number) => void} look called with a task that the reader wants to see */
  constructor(look) {
    this.look = look;
  }

  /** @param {import('./job-feed.js').JobNow} now */
  show(now) {
    this.#nodes.show(now.nodes ?? [], now.state === 'running');
    const slowest = now.slowest ?? [];
    this.#slowTitle.hidden = slowest.length === 0;
    fill(
      this.#slowest,
      slowest.map((item) => this.#slow(item)),
    );
  }

  close() {
    this.#nodes.close();
  }

  #slow({ task, node, seconds }) {
    const time = seconds < 0.05 ? '< 0.1 s' : seconds < 60 ? `${seconds.toFixed(1)} s` : duration(seconds);
    const look = () => this.look(task);
    return h(
      'li',
      {},
      h('button', { class: 'quiet', onclick: look }, `Task ${task}`),
      nodeName(node),
      h('span', { class: 'num soft' }, time),
    );
  }
}
