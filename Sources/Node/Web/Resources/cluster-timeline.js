// @ts-check
// Shows the joins, suspicions, deaths, drains and takeovers that the page's node has seen, as one lane for
// each node and as a list.
import { ask } from './api.js';
import { called, clock, fill, h, nodeName } from './dom.js';
import { maxDetailed, sorted } from './node-list.js';

/**
 * An event of `/members/history`.
 * @typedef {object} ClusterEvent
 * @property {number} number
 * @property {number} time Seconds since 1970.
 * @property {string} kind
 * @property {string} node
 * @property {string} [job]
 * @property {string} text
 */

/**
 * The state of a node after each kind of event. Other kinds leave it alive.
 * @type {Record<string, string>}
 */
const stateAfter = {
  suspected: 'suspect',
  died: 'dead',
  shutDown: 'left',
  left: 'left',
  draining: 'draining',
};
const legend = {
  alive: 'alive',
  suspect: 'suspected',
  dead: 'dead',
  draining: 'draining',
  left: 'shut down or left',
  takeover: 'took over a job',
};
/** The choices for the time that the lanes cover, in seconds. */
const spans = {
  '1 minute': 60,
  '3 minutes': 180,
  '10 minutes': 600,
  '1 hour': 3600,
  '1 day': 86400,
  'All events': Infinity,
};
const defaultSpan = spans['10 minutes'];

/** @param {number} time */
function moment(time) {
  const date = new Date(time * 1000);
  const isToday = date.toDateString() === new Date().toDateString();
  return isToday ? clock(time) : `${date.toLocaleDateString([], { dateStyle: 'medium' })}, ${clock(time)}`;
}

/**
 * Draws the states of one node between two times.
 * @param {ClusterEvent[]} events The events of that node.
 * @param {number} begin
 * @param {number} end
 */
function lane(events, begin, end) {
  /** @param {number} time */
  const percent = (time) => (100 * (Math.max(begin, time) - begin)) / (end - begin);
  const changes = events.filter(({ kind }) => kind !== 'takeover');
  const bars = changes.map(({ kind, time, text }, index) => {
    const until = changes[index + 1]?.time ?? end;
    const style = { left: `${percent(time)}%`, width: `${percent(until) - percent(time)}%` };
    const title = `${moment(time)}: ${text}`;
    return until > begin && h('i', { class: `is-${stateAfter[kind] ?? 'alive'}`, style, title });
  });
  const marks = events
    .filter(({ kind, time }) => kind === 'takeover' && time >= begin)
    .map(({ time, text }) =>
      h('i', { class: 'is-takeover', style: { left: `${percent(time)}%` }, title: `${moment(time)}: ${text}` }),
    );
  return h('div', { class: 'lane' }, bars, marks);
}

/**
 * Chooses the nodes that get a lane. If there are too many, those with the latest incidents are preferred.
 * @param {{ node: string, kind: string }[]} events The earliest event comes first.
 */
export function chooseLanes(events) {
  const all = new Set(events.map(({ node }) => node));
  const latestFirst = [...events].reverse();
  const incidents = latestFirst.filter(({ kind }) => kind in stateAfter || kind === 'takeover');
  const chosen = [...new Set([...incidents, ...latestFirst].map(({ node }) => node))].slice(0, maxDetailed);
  const nodes = sorted(chosen.map((node) => ({ node }))).map(({ node }) => node);
  return { nodes, isComplete: nodes.length === all.size };
}

function colourKey() {
  const items = Object.entries(legend).map(([name, text]) =>
    h('span', {}, h('i', { class: `is-${name}` }), text),
  );
  return h('p', { class: 'key small soft' }, items);
}

/** @param {ClusterEvent} event */
function listItem({ kind, time, text, job }) {
  return h(
    'li',
    { data: { kind } },
    h('time', {}, moment(time)),
    h('i', { class: `is-${kind === 'takeover' ? kind : (stateAfter[kind] ?? 'alive')}` }),
    h('span', {}, job ? h('a', { href: `#/job/${job}` }, text) : text),
  );
}

/** The timeline panel. Its node keeps the events, so a page that is opened later shows them too. */
export class Timeline {
  /** @type {ClusterEvent[]} */
  #events = [];
  /** The seconds by which the node's clock is ahead of the browser's. */
  #offset = 0;
  #isLoading = false;
  /** Changes when the node has a new event, or has restarted. */
  #loaded = '';
  #lanes = h('div', { class: 'lanes', 'aria-hidden': 'true' });
  #list = h('ol', { class: 'events', tabindex: '0', 'aria-label': 'Events, the latest first' });
  #source = h('p', { class: 'small soft' });
  #span = /** @type {HTMLSelectElement} */ (
    h(
      'select',
      { 'aria-label': 'Time shown', onchange: () => this.#drawLanes() },
      Object.entries(spans).map(([name, seconds]) =>
        h('option', { value: String(seconds), selected: seconds === defaultSpan }, name),
      ),
    )
  );
  #now = 0;

  element = h(
    'section',
    { class: 'panel cluster-timeline' },
    h('div', {}, h('div', { class: 'title' }, h('h2', {}, 'Timeline'), this.#span), this.#lanes, colourKey()),
    h('div', {}, this.#list, this.#source),
  );

  /**
   * Extends the lanes to the present, and loads the events if the member list announces a new one.
   * @param {{ node: string, lastEvent?: number, members: { node: string, epoch: number }[] }} cluster
   */
  async update({ node, lastEvent, members }) {
    const wanted = `${members.find((member) => member.node === node)?.epoch} ${lastEvent}`;
    if (wanted !== this.#loaded && !this.#isLoading) await this.#load(node, wanted);
    this.#now = Date.now() / 1000 + this.#offset;
    this.#drawLanes();
  }

  /**
   * @param {string} node
   * @param {string} wanted
   */
  async #load(node, wanted) {
    this.#isLoading = true;
    try {
      const { now, events } = await ask('/members/history');
      [this.#events, this.#offset, this.#loaded] = [events, now - Date.now() / 1000, wanted];
      fill(this.#list, this.#events.map(listItem).reverse());
      fill(this.#source, `These are the latest events that ${called(node)} has seen since it started.`);
    } catch (error) {
      // The next member list causes another attempt.
      fill(this.#source, `The events cannot be loaded. ${/** @type {Error} */ (error).message}`);
    } finally {
      this.#isLoading = false;
    }
  }

  #drawLanes() {
    if (!this.#events.length) return;
    const end = Math.max(this.#now, this.#events[this.#events.length - 1].time + 1);
    const begin = Math.max(this.#events[0].time, end - Number(this.#span.value));
    const { nodes, isComplete } = chooseLanes(this.#events);
    const rows = nodes.map((node) => {
      const events = this.#events.filter((event) => event.node === node);
      return [nodeName(node), lane(events, begin, end)];
    });
    const axis = [begin, end].map((time) => h('span', {}, moment(time)));
    const text = `Only the ${nodes.length} nodes with the latest incidents or joins have a lane.`;
    const note = !isComplete && h('p', { class: 'ends small soft' }, text);
    fill(this.#lanes, rows, h('div', { class: 'ends small soft' }, axis), note);
  }
}
