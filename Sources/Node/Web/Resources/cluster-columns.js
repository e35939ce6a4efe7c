// @ts-check
// The columns of the node table, each with a short subtitle and a full explanation.
import { h } from './dom.js';

const columns = [
  {
    name: 'Node',
    hint: 'name, address and id',
    text: 'The address is the one at which the other nodes connect to it.',
  },
  {
    name: 'State',
    hint: 'and time to answer',
    text: 'A node that stops answering is first suspected, and then declared dead.',
  },
  {
    name: 'Coordinator of',
    hint: 'running jobs',
    text:
      'A coordinator plans a job and tracks its tasks. A standby stores a replica of the job record, and ' +
      'takes over if the coordinator fails.',
  },
  {
    name: 'Holds',
    hint: 'replicas of results',
    text: 'Each finished result is stored on two nodes. A large result is stored in parts, and each part counts.',
  },
  {
    name: 'Tasks',
    hint: 'running and stolen',
    text: 'A slot runs one task at a time. Idle nodes steal queued tasks from busy ones.',
  },
  {
    name: 'CPU',
    hint: 'use and load',
    text:
      "The percentage and the chart are the node's own use. Load is the one-minute load average of the " +
      'whole machine: above the number of cores, processes wait for a core or a disk.',
  },
  { name: 'Network', hint: 'bytes per second', text: 'This includes other nodes and scene servers.' },
  { name: 'Memory', hint: 'use and limit', text: 'The limit is set with --memory.' },
  {
    name: 'Epoch',
    hint: 'rises at each start',
    text: 'The epoch increases each time the node starts. The version of Arbutus stands below it.',
  },
];

/** Returns the heading row of the table. */
export function headings() {
  const cells = columns.map(({ name, hint, text }, index) =>
    h('th', { class: index > 3 ? 'n' : '', title: text }, name, h('div', { class: 'hint' }, hint)),
  );
  return h('tr', {}, cells);
}

/** Returns the explanations as a list that also works without a mouse, and on a phone. */
export function explanations() {
  return h(
    'details',
    { class: 'columns small' },
    h('summary', {}, 'What the columns mean'),
    h(
      'dl',
      {},
      columns.map(({ name, text }) => [h('dt', {}, name), h('dd', {}, text)]),
    ),
  );
}
