// @ts-check
// Shows a node's CPU use and network rates, with a small chart of the last minutes.
import { amount, draw, duration, h } from './dom.js';

/**
 * @typedef {object} Activity
 * @property {number} interval The seconds between two samples.
 * @property {number[]} cpu The number of busy cores, the latest last.
 * @property {number[]} received Bytes per second.
 * @property {number[]} sent Bytes per second.
 */

const samples = 60;
const height = 20;
/** Lower rates are gossip and questions, and should not fill a chart. */
const minTopRate = 1e6;

/** @param {number} bytes */
const rate = (bytes) => `${bytes > 0 ? amount(bytes, 'B') : '0 B'}/s`;

/**
 * @param {Record<string, number[]>} lines The values of each line by its class.
 * @param {number} top The value at the upper edge.
 * @param {string} label
 */
function chart(lines, top, label) {
  const drawn = Object.entries(lines).map(([name, values]) => {
    const points = values.map(
      (value, index) => `${samples - values.length + index},${height * (1 - Math.min(1, value / top))}`,
    );
    return draw('polyline', { class: name, points: points.join(' ') });
  });
  const frame = { viewBox: `0 -1 ${samples - 1} ${height + 2}`, preserveAspectRatio: 'none' };
  return draw('svg', { class: 'activity', role: 'img', ...frame }, draw('title', {}, label), ...drawn);
}

/** @param {{ activity?: Activity, cores: number }} [facts] */
export function cpuUse(facts) {
  if (!facts?.activity?.cpu.length) return '–';
  const { cpu, interval } = facts.activity;
  /** @param {number} busy */
  const percent = (busy) => `${Math.round((100 * busy) / facts.cores)} %`;
  const label = `CPU use of the last ${duration(samples * interval)}, at most ${percent(Math.max(...cpu))}`;
  return [percent(cpu[cpu.length - 1]), chart({ cpu }, facts.cores, label)];
}

/** @param {{ activity?: Activity }} [facts] */
export function networkRates(facts) {
  if (!facts?.activity?.sent.length) return '–';
  const { received, sent, interval } = facts.activity;
  const top = Math.max(...received, ...sent);
  const label = `Network rates of the last ${duration(samples * interval)}, at most ${rate(top)}`;
  return [
    h('div', { class: 'small rate-in' }, `${rate(received[received.length - 1])} in`),
    h('div', { class: 'small rate-out' }, `${rate(sent[sent.length - 1])} out`),
    chart({ 'rate-in': received, 'rate-out': sent }, Math.max(top, minTopRate), label),
  ];
}
