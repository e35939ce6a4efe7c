// The values of a pixel over time as a line.

const space = 'http://www.w3.org/2000/svg';
function draw(parent, tag, attributes, text) {
  const element = document.createElementNS(space, tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  if (text) element.textContent = text;
  parent.append(element);
  return element;
}

/**
 * A line through the values; what has none is a short line at the bottom.
 * @param {string} name of the index
 * @param {import('./series.js').Moment[]} rows
 * @returns {SVGElement | null} null where there is no line to draw
 */
export function plot(name, rows) {
  const dated = rows.filter((row) => Number.isFinite(row.time));
  const known = dated.filter((row) => row.value !== undefined);
  if (dated.length < 2 || !known.length) return null;
  const [width, height, left, right, top, bottom] = [300, 120, 36, 8, 8, 20];
  const [from, to] = [dated[0].time, dated[dated.length - 1].time];
  let [low, high] = [Math.min(...known.map((row) => row.value)), Math.max(...known.map((row) => row.value))];
  if (high - low < 0.02) [low, high] = [low - 0.01, high + 0.01];
  const x = (time) => left + (to > from ? (time - from) / (to - from) : 0.5) * (width - left - right);
  const y = (value) => top + ((high - value) / (high - low)) * (height - top - bottom);
  const svg = document.createElementNS(space, 'svg');
  svg.setAttribute('viewBox', `0 0 ${width} ${height}`);
  svg.setAttribute('class', 'series');
  svg.setAttribute('role', 'img');
  svg.setAttribute(
    'aria-label',
    `${name} from ${dated[0].label} to ${dated[dated.length - 1].label}: ` +
      `${known.length} values between ${low.toFixed(2)} and ${high.toFixed(2)}`,
  );
  for (const value of [low, high]) {
    draw(svg, 'line', { x1: left, x2: width - right, y1: y(value), y2: y(value), class: 'axis' });
    draw(svg, 'text', { x: left - 4, y: y(value) + 3, 'text-anchor': 'end' }, value.toFixed(2));
  }
  draw(svg, 'text', { x: left, y: height - 4 }, dated[0].label);
  if (to > from)
    draw(
      svg,
      'text',
      { x: width - right, y: height - 4, 'text-anchor': 'end' },
      dated[dated.length - 1].label,
    );
  draw(svg, 'polyline', {
    points: known.map((row) => `${x(row.time).toFixed(1)},${y(row.value).toFixed(1)}`).join(' '),
  });
  for (const row of dated) {
    const mark =
      row.value === undefined
        ? draw(svg, 'line', {
            x1: x(row.time),
            x2: x(row.time),
            y1: height - bottom - 5,
            y2: height - bottom,
            class: 'none',
          })
        : draw(svg, 'circle', {
            cx: x(row.time),
            cy: y(row.value),
            r: row.isChosen ? 5 : 2.5,
            class: row.isChosen ? 'chosen' : '',
          });
    draw(mark, 'title', {}, `${row.label}: ${row.value === undefined ? row.why : row.value.toFixed(4)}`);
  }
  return svg;
}
