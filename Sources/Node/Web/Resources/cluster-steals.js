import { h, duration, nodeName } from './dom.js';
import { maxDetailed, sorted } from './node-list.js';

/** @typedef {import('./cluster-row.js').Member} Member */

/**
 * How many tasks idle nodes took from busy ones.
 * @typedef {object} Steals
 * @property {(victim: string, thief: string) => number} between
 * @property {(thief: string) => number} by
 * @property {(victim: string) => number} from
 * @property {number} most between two nodes
 */

/**
 * Each coordinator counts the steals of its jobs; of two counts the higher is the newer one.
 * @param {Member[]} members
 * @returns {Steals}
 */
export function countSteals(members) {
  const counts = new Map();
  for (const { victim, thief, count } of members.flatMap((member) => member.facts?.steals ?? [])) {
    const key = `${victim} ${thief}`;
    counts.set(key, Math.max(counts.get(key) ?? 0, count));
  }
  const [taken, given] = [new Map(), new Map()];
  let most = 0;
  for (const [key, count] of counts) {
    const [victim, thief] = key.split(' ');
    taken.set(thief, (taken.get(thief) ?? 0) + count);
    given.set(victim, (given.get(victim) ?? 0) + count);
    most = Math.max(most, count);
  }
  return {
    between: (victim, thief) => counts.get(`${victim} ${thief}`) ?? 0,
    by: (thief) => taken.get(thief) ?? 0,
    from: (victim) => given.get(victim) ?? 0,
    most,
  };
}

/** What the counts cover: a node that starts begins anew. @param {Member[]} members */
export function coverOfSteals(members) {
  const started = members.filter(({ state, facts }) => state === 'alive' && facts);
  if (!started.length) return '';
  const last = started.reduce((a, b) => (b.facts.uptime < a.facts.uptime ? b : a));
  const time = duration(Math.floor(last.facts.uptime / 60) * 60);
  return [
    'The counts cover the latest jobs that each node has coordinated since it started. Last start: ',
    nodeName(last.node),
    last.facts.uptime < 60 ? ', just now.' : `, ${time} ago.`,
  ];
}

/** Names the nodes that took and gave the most tasks, where a matrix of all pairs would be too large. */
function stealRanking(members, steals) {
  const line = (title, tasksOf) => {
    const involved = members.filter(({ node }) => tasksOf(node));
    const top = sorted(involved, ({ node }) => tasksOf(node)).slice(0, 6);
    const items = top.map(({ node }) => h('span', {}, nodeName(node), ' ', h('b', {}, tasksOf(node))));
    return h('p', { class: 'row small ranking' }, h('span', { class: 'soft' }, title), items);
  };
  const total = members.reduce((sum, { node }) => sum + steals.by(node), 0);
  return h(
    'div',
    {},
    h('p', { class: 'small ranking' }, `Stolen tasks: ${total.toLocaleString()}`),
    line('Took the most', steals.by),
    line('Gave the most', steals.from),
  );
}

/**
 * Thieves as rows, victims as columns.
 * @param {Member[]} members
 * @param {Steals} steals
 * @returns {HTMLElement}
 */
export function stealTable(members, steals) {
  if (!steals.most) {
    const text = 'No steals yet. Idle nodes take work from busy ones while a job runs.';
    return h('p', { class: 'soft small' }, text);
  }
  const nodes = members
    .filter(({ state, node }) => state === 'alive' || steals.by(node) || steals.from(node))
    .map(({ node }) => node);
  if (nodes.length > maxDetailed) return stealRanking(members, steals);
  const cell = (victim, thief) => {
    const count = steals.between(victim, thief);
    const depth = Math.round(8 + (42 * count) / steals.most);
    const background = `color-mix(in srgb, var(--accent) ${depth}%, transparent)`;
    return h(
      'td',
      { class: count ? 'num' : 'zero', style: count ? { background } : {} },
      thief === victim ? '–' : String(count),
    );
  };
  const names = nodes.map((node) => h('th', {}, nodeName(node)));
  return h(
    'table',
    { class: 'matrix' },
    h('thead', {}, h('tr', {}, h('th', {}, 'Tasks taken by ↓ from →'), names)),
    h(
      'tbody',
      {},
      nodes.map((thief) =>
        h(
          'tr',
          {},
          h('th', { scope: 'row' }, nodeName(thief)),
          nodes.map((victim) => cell(victim, thief)),
        ),
      ),
    ),
  );
}
