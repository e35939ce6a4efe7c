// Values over time as lines, with axes.
import { h } from './dom.js';
import { figure } from './legend.js';

const space = 'http://www.w3.org/2000/svg';
/** Pixels of the screen for one of a chart. */
const zoom = 1.2;

/** The share of a field that has to be clear for its mean to stand for all of it. */
export const enough = 0.5;

/** Whether a value is that of a small part of its field. @param {import('./series.js').Moment} row */
export const isDoubtful = (row) => row.value !== undefined && row.share < enough;

function draw(parent, tag, attributes, text) {
  const element = document.createElementNS(space, tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  if (text) element.textContent = text;
  parent.append(element);
  return element;
}

/** Round values around a range, about so many. */
function valueMarks(low, high, count) {
  const rough = (high - low) / count;
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = [1, 2, 5, 10].find((factor) => factor * power >= rough) * power;
  const [first, last] = [Math.floor(low / step), Math.ceil(high / step)];
  return Array.from({ length: last - first + 1 }, (_, place) => (first + place) * step);
}

/** Beginnings of days, months or years within a time, at most so many, with their names. */
function timeMarks(from, to, count) {
  const [day, start] = [86400000, new Date(from)];
  const days = (to - from) / day / count;
  const name = (time, parts) => new Date(time).toLocaleDateString('en-GB', { timeZone: 'UTC', ...parts });
  const marks = [];
  const inDays = [1, 2, 5, 10, 15].find((step) => step >= days);
  if (inDays) {
    for (let time = Math.ceil(from / day) * day; time <= to; time += inDays * day)
      marks.push({ time, text: name(time, { day: 'numeric', month: 'short' }) });
    return marks;
  }
  const months = [1, 2, 3, 6, 12, 24, 60, 120].find((step) => step * 30.4 >= days) ?? 600;
  const first = Math.ceil((start.getUTCFullYear() * 12 + start.getUTCMonth()) / months) * months;
  for (let month = first; ; month += months) {
    const time = Date.UTC(Math.floor(month / 12), month % 12);
    if (time > to) return marks;
    const parts = months >= 12 ? { year: 'numeric' } : { month: 'short', year: marks.length && month % 12 ? undefined : 'numeric' };
    if (time >= from) marks.push({ time, text: name(time, parts) });
  }
}

/** A curve; a doubtful value is a ring beside it, and what has none a short line at the bottom. */
function drawCurve(svg, { name, rows, colour }, { x, y, base }, isFirst) {
  const group = draw(svg, 'g', {});
  if (colour) group.style.setProperty('--accent', colour);
  // No line crosses a time of which nothing was read.
  const gaps = rows.slice(1).map((row, place) => row.time - rows[place].time);
  const maxGap = Math.max(120 * 86400000, 4 * [...gaps].sort((a, b) => a - b)[(gaps.length - 1) >> 1]);
  const lines = [[]];
  rows.forEach((row, place) => {
    if (gaps[place - 1] > maxGap) lines.push([]);
    if (row.value !== undefined && !isDoubtful(row)) lines.at(-1).push(`${x(row.time).toFixed(1)},${y(row.value).toFixed(1)}`);
  });
  for (const points of lines) draw(group, 'polyline', { points: points.join(' ') });
  for (const row of rows) {
    if (row.value === undefined && !isFirst) continue;
    const kinds = [row.isChosen && 'chosen', isDoubtful(row) && 'doubtful'].filter(Boolean).join(' ');
    const mark =
      row.value === undefined
        ? draw(group, 'line', { x1: x(row.time), x2: x(row.time), y1: base - 5, y2: base, class: 'none' })
        : draw(group, 'circle', { cx: x(row.time), cy: y(row.value), r: row.isChosen ? 5 : 2.5, class: kinds });
    const share = row.value !== undefined && row.share < 1 ? `, ${Math.round(row.share * 100)} % clear` : '';
    draw(mark, 'title', {}, `${name}, ${row.label}: ${row.value?.toFixed(4) ?? row.why}${share}`);
  }
}

/**
 * Curves with one axis of time and one of values. They are drawn for the width that they get.
 * @param {string} title what the values are
 * @param {{ name: string, rows: import('./series.js').Moment[], colour?: string }[]} curves
 * @param {number} height in pixels of its letters
 * @param {string[]} [periods] to shade, as STAC writes them
 * @returns {HTMLElement | null} null where there is no line to draw
 */
export function chart(title, curves, height, periods = []) {
  let width = 260;
  const drawn = () => drawChart(title, curves, [width, height], periods);
  const first = drawn();
  if (!first) return null;
  const frame = h('div', { class: 'plot', style: { height: `${height * zoom}px` } }, first);
  new ResizeObserver(() => {
    const wanted = Math.max(260, frame.clientWidth / zoom);
    if (wanted === width) return;
    width = wanted;
    frame.replaceChildren(drawn());
  }).observe(frame);
  return frame;
}

function drawChart(title, curves, [width, height], periods) {
  const dated = curves.map((curve) => ({ ...curve, rows: curve.rows.filter((row) => Number.isFinite(row.time)) }));
  const values = dated.flatMap(({ rows }) => rows.map((row) => row.value)).filter((value) => value !== undefined);
  const { rows } = dated[0];
  if (rows.length < 2 || !values.length) return null;
  const [right, top, bottom] = [18, 18, 20];
  const [from, to] = [rows[0].time, rows.at(-1).time];
  let [low, high] = values.reduce(([a, b], value) => [Math.min(a, value), Math.max(b, value)], [Infinity, -Infinity]);
  const label = `${title} from ${rows[0].label} to ${rows.at(-1).label}: ${values.length} values between ${low.toFixed(2)} and ${high.toFixed(2)}`;
  if (high - low < 0.02) [low, high] = [low - 0.01, high + 0.01];
  const marks = valueMarks(low, high, height / 45);
  [low, high] = [marks[0], marks.at(-1)];
  const left = Math.max(40, ...marks.map((value) => 6.5 * figure(value).length + 6));
  const x = (time) => left + 6 + (to > from ? (time - from) / (to - from) : 0.5) * (width - left - right - 6);
  const y = (value) => top + ((high - value) / (high - low)) * (height - top - bottom);
  const svg = document.createElementNS(space, 'svg');
  for (const [name, value] of Object.entries({ viewBox: `0 0 ${width} ${height}`, class: 'series', role: 'img', 'aria-label': label }))
    svg.setAttribute(name, value);
  draw(svg, 'text', { x: 0, y: 9 }, title);
  for (const period of periods) {
    const [start, end] = period.split('/').map((text, side) => x(Math.max(from, Math.min(to, Date.parse(text) || [from, to][side]))));
    draw(svg, 'rect', { x: start - 4, width: end - start + 8, y: top, height: height - top - bottom, class: 'period' });
  }
  for (const value of marks) {
    draw(svg, 'line', { x1: left, x2: width - right, y1: y(value), y2: y(value), class: 'axis' });
    draw(svg, 'text', { x: left - 4, y: y(value) + 3, 'text-anchor': 'end' }, figure(value));
  }
  for (const { time, text } of timeMarks(from, to, Math.floor(width / 60))) {
    draw(svg, 'line', { x1: x(time), x2: x(time), y1: top, y2: height - bottom + 3, class: 'axis' });
    draw(svg, 'text', { x: x(time), y: height - 4, 'text-anchor': 'middle' }, text);
  }
  dated.forEach((curve, place) => drawCurve(svg, curve, { x, y, base: height - bottom }, place === 0));
  return svg;
}

/**
 * A single curve.
 * @param {string} name what the values are
 * @param {import('./series.js').Moment[]} rows
 */
export const plot = (name, rows, periods) => chart(name, [{ name, rows }], 150, periods);
