// @ts-check
// Lists what each node does for a job. A long list gets totals, a filter and a choice of its order.
import { cluster, onMembers } from './api.js';
import { called, fill, h, nodeName, say } from './dom.js';
import { count } from './job-words.js';
import { matches, maxDetailed, reasons, severity, sorted, stateOf } from './node-list.js';

/**
 * @typedef {object} Share
 * @property {string} node
 * @property {number} done
 * @property {number} running
 * @property {number} queued
 * @property {number} stolenIn
 * @property {number} stolenOut
 * @property {import('./cluster-row.js').Member} [troubled] The node as a member, if it has trouble now.
 */

/** @type {Record<string, (share: Share) => number>} */
const orders = {
  'Trouble first': ({ troubled }) => (troubled ? severity(troubled) : 0),
  'Most done': ({ done }) => done,
  'Fewest done': ({ done }) => -done,
  'Most queued': ({ queued }) => queued,
};

/** @param {Share} share */
function troubleText({ troubled }) {
  if (!troubled) return '';
  return troubled.state === 'alive' ? reasons(troubled).join('; ') : stateOf(troubled);
}

/**
 * @param {Share} share
 * @param {boolean} isLive
 */
function item(share, isLive) {
  const { node, done, running, queued, stolenIn, stolenOut } = share;
  const parts = [`${done} done`];
  if (isLive && (running || queued)) parts.push(`${running} running, ${queued} queued`);
  if (stolenIn) parts.push(`stole ${stolenIn}`);
  if (stolenOut) parts.push(`gave up ${stolenOut}`);
  const about =
    `${done} tasks done, ${running} running, ${queued} queued; ` +
    `this node stole ${stolenIn} tasks, and other nodes stole ${stolenOut} from it`;
  return h(
    'li',
    {},
    nodeName(node),
    share.troubled && h('span', { class: 'troubled', title: troubleText(share) }, troubleText(share)),
    h('span', { class: 'num soft', title: about }, parts.join(' · ')),
  );
}

export class JobNodes {
  /** @type {Share[]} */
  #shares = [];
  #isLive = false;
  #totals = h('p', { class: 'small' });
  #filter = h('input', { type: 'search', 'aria-label': 'Filter the nodes', placeholder: 'Filter' });
  #order = h(
    'select',
    { 'aria-label': 'Order of the nodes' },
    Object.keys(orders).map((name) => h('option', {}, name)),
  );
  #tools = h('div', { class: 'fields small', oninput: () => this.#drawFromTop() }, this.#filter, this.#order);
  #list = h('ul', { class: 'shares' });
  element = h('div', { class: 'stack job-nodes' }, this.#totals, this.#tools, this.#list);
  /** Stops following the members. A job that waits for a node may send no events of its own. */
  close = onMembers(() => this.#isLive && this.show(this.#shares, true));

  /**
   * @param {Share[]} shares
   * @param {boolean} isLive
   */
  show(shares, isLive) {
    /** @type {import('./cluster-row.js').Member[]} */
    const members = isLive ? cluster.members : [];
    const troubled = new Map(members.filter(severity).map((member) => [member.node, member]));
    this.#shares = shares.map((share) => ({ ...share, troubled: troubled.get(share.node) }));
    this.#isLive = isLive;
    this.#draw();
  }

  #drawFromTop() {
    this.#draw();
    this.#list.scrollTop = 0;
  }

  #draw() {
    const all = this.#shares;
    const isLarge = all.length > maxDetailed;
    this.#totals.hidden = this.#tools.hidden = !isLarge;
    this.#list.classList.toggle('bounded', isLarge);
    this.#list.tabIndex = isLarge ? 0 : -1;
    const busy = all.filter(({ running }) => running).length;
    const troubled = all.filter((share) => share.troubled).length;
    const states = this.#isLive ? `, ${busy} busy, ${troubled} with trouble` : '';
    say(this.#totals, count(all.length, 'node') + states);
    const filter = isLarge ? this.#filter.value : '';
    const found = all.filter((share) => matches(`${called(share.node)} ${troubleText(share)}`, filter));
    const items = sorted(found, orders[this.#order.value]).map((share) => item(share, this.#isLive));
    fill(this.#list, items.length ? items : h('li', { class: 'soft' }, 'No node matches the filter.'));
  }
}
