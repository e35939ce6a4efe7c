// What takes the room on each node's disks, with the jobs that have the largest mosaics there.

import { h, fill, amount, nodeName, scrollFrame } from './dom.js';
import { onMembers } from './api.js';
import { maxDetailed, sorted } from './node-list.js';

const columns = ['Free', 'Results', 'Task cache', 'Map entries', 'Journal'];

/**
 * Adds the panel to a page. It follows the members until the page is left.
 * @param {HTMLElement} main
 */
export function showRoom(main) {
  const body = h('tbody', {});
  const names = [
    h('th', {}, 'Node'),
    columns.map((name) => h('th', { class: 'n' }, name)),
    h('th', {}, 'Largest jobs'),
  ];
  const table = h('table', { class: 'cards' }, h('thead', {}, h('tr', {}, names)), body);
  const frame = scrollFrame('Disk usage', table);
  const panel = h(
    'section',
    { class: 'panel room', style: { 'margin-top': 'var(--gap)' } },
    h('h2', {}, 'Disk usage'),
    frame,
    h(
      'p',
      { class: 'small soft' },
      'Cached task results speed up later jobs. Each node deletes the oldest when its cache exceeds the limit.',
    ),
  );
  main.append(panel);
  let before = '';
  const forget = onMembers(({ members }) => {
    if (!panel.isConnected) return setTimeout(() => forget());
    const all = members
      .filter((member) => member.state === 'alive' && member.facts?.room)
      .map((member) => ({ node: member.node, room: member.facts.room }));
    const isLarge = members.length > maxDetailed;
    const known = isLarge ? sorted(all, ({ room }) => -room.free) : sorted(all);
    table.className = isLarge ? 'compact' : 'cards';
    frame.classList.toggle('bounded', isLarge);
    panel.hidden = !known.length;
    const text = JSON.stringify(known);
    if (text === before) return undefined;
    before = text;
    return fill(body, known.map(row));
  });
}

function row({ node, room }) {
  const cell = (label, bytes, ...more) => h('td', { class: 'n', data: { label } }, amount(bytes, 'B'), more);
  return h(
    'tr',
    { data: { node } },
    h('td', {}, nodeName(node)),
    cell('Free', room.free),
    cell('Results', room.mosaics),
    cell(
      'Task cache',
      room.tasks,
      h('div', { class: 'small soft' }, `limit ${amount(room.tasksLimit, 'B')}`),
    ),
    cell('Map entries', room.entries),
    cell('Journal', room.journal),
    h(
      'td',
      { class: 'wide', data: { label: 'Largest jobs' } },
      room.largest.length
        ? room.largest.map(({ job, title, bytes }) =>
            h(
              'div',
              { class: 'small' },
              h('a', { href: `#/job/${job}` }, title || 'Untitled'),
              ` ${amount(bytes, 'B')}`,
            ),
          )
        : '–',
    ),
  );
}
