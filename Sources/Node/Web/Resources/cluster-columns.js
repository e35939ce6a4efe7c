// @ts-check
// The columns of the node table, each with a short subtitle and a full explanation.
import { amount, h } from './dom.js';
import { count } from './job-words.js';
import { factsOf, severity } from './node-list.js';

/** @typedef {import('./cluster-row.js').Member} Member */

/**
 * @typedef {object} Column
 * @property {string} name
 * @property {string} hint
 * @property {string} text
 * @property {(member: Member) => number | undefined} [value] The number by which the column is sorted.
 * @property {(value: number, member: Member) => string} [format] Writes that number for the compact table.
 */

/** @type {Column[]} */
export const columns = [
  {
    name: 'Node',
    hint: 'name, address and id',
    text: 'The address is the one at which the other nodes connect to it.',
  },
  {
    name: 'State',
    hint: 'and time to answer',
    text: 'A node that stops answering is first suspected, and then declared dead.',
    value: severity,
  },
  {
    name: 'Coordinator of',
    hint: 'running jobs',
    text:
      'A coordinator plans a job and tracks its tasks. A standby stores a replica of the job record, and ' +
      'takes over if the coordinator fails.',
    value: (member) => member.responsibilities?.coordinates,
    format: (jobs) => (jobs ? count(jobs, 'job') : '–'),
  },
  {
    name: 'Holds',
    hint: 'replicas of results',
    text: 'Each finished result is stored on two nodes. A large result is stored in parts, and each part counts.',
    value: (member) => member.responsibilities?.resultReplicas,
  },
  {
    name: 'Tasks',
    hint: 'running and stolen',
    text: 'A slot runs one task at a time. Idle nodes steal queued tasks from busy ones.',
    value: (member) => factsOf(member)?.running,
    format: (running, member) => `${running} of ${member.facts?.slots}`,
  },
  {
    name: 'CPU',
    hint: 'use and load',
    text:
      "The percentage and the chart are the node's own use. Load is the one-minute load average of the " +
      'whole machine: above the number of cores, processes wait for a core or a disk.',
    value(member) {
      const facts = factsOf(member);
      return facts?.activity?.cpu.length ? facts.activity.cpu.at(-1) / facts.cores : undefined;
    },
    format: (fraction) => `${Math.round(100 * fraction)} %`,
  },
  {
    name: 'Network',
    hint: 'bytes per second',
    text: 'This includes other nodes and scene servers. A single rate is the sum of both directions.',
    value(member) {
      const activity = factsOf(member)?.activity;
      return activity?.sent.length ? activity.sent.at(-1) + activity.received.at(-1) : undefined;
    },
    format: (bytes) => amount(bytes, 'B/s'),
  },
  {
    name: 'Memory',
    hint: 'use and limit',
    text: 'The limit is set with --memory.',
    value: (member) => factsOf(member)?.memory,
    format: (bytes) => amount(bytes, 'B'),
  },
  {
    name: 'Epoch',
    hint: 'rises at each start',
    text: 'The epoch increases each time the node starts. The version of Arbutus stands below it.',
    value: (member) => member.epoch,
  },
];

/**
 * Returns the heading cells of the table.
 * @param {(column: Column) => void} sortBy
 * @returns {HTMLElement[]}
 */
export const headings = (sortBy) =>
  columns.map((column, index) =>
    h(
      'th',
      { class: index > 3 ? 'n' : '', title: column.text },
      h('button', { class: 'plain', onclick: () => sortBy(column) }, column.name),
      h('div', { class: 'hint' }, column.hint),
    ),
  );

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
