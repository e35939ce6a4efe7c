// @ts-check
// Draws the histogram of the values in view.
import { draw } from './dom.js';
import { figure } from './legend.js';

/** @typedef {{ counts: number[], low?: number, high?: number, usual?: number[] }} Bars */

/**
 * @param {Bars | null} bars null while they are being counted
 * @param {{ low: number, high: number }} axis
 * @param {(value: number) => string} colourOf
 */
export function histogram(bars, { low, high }, colourOf) {
  /** @type {Bars} */
  const { counts, low: first = 0, high: last = 0, usual } = bars ?? { counts: [] };
  let text = bars ? 'No values in view' : 'Counting the values in view…';
  if (usual?.length) text = `Values in view: most lie between ${figure(usual[0])} and ${figure(usual[1])}`;
  const step = (last - first) / counts.length;
  const width = (step / (high - low)) * 100;
  const placed = counts.map((count, number) => {
    const value = first + number * step;
    return { count, value, x: ((value - low) / (high - low)) * 100 };
  });
  const most = Math.max(...placed.filter(({ x }) => x > -1 && x < 100).map(({ count }) => count), 1);
  const rectangles = placed.map(({ count, value, x }) => {
    const height = Math.min(30, (count / most) * 30);
    return draw('rect', { x, y: 30 - height, width: width + 0.1, height, fill: colourOf(value + step / 2) });
  });
  const frame = { class: 'histogram', viewBox: '0 0 100 30', preserveAspectRatio: 'none' };
  return draw('svg', { ...frame, role: 'img', 'aria-label': text }, draw('title', {}, text), ...rectangles);
}
