// @ts-check
// Draws the legends below a saved map. They get as much height as their classes need.
import { classRows, isTrueColour, marksOf, nameOf, titleOf } from './legend.js';

/**
 * @typedef {object} Legend
 * @property {string} title
 * @property {import('./legend.js').Index} index
 * @property {import('./legend.js').ClassAreas} [areas]
 * @property {boolean} [showsLand] Whether the land shows through where a condition is false.
 * @property {boolean} [hasHatching] Whether nodata is hatched.
 */

/** @typedef {{ height: number, draw: (left: number, top: number) => void }} Block */

export const margin = 16;
const [lineHeight, swatchSize, gap, rampWidth] = [18, 11, 12, 420];
/** Two legends stand below each other in an image that is narrower than this. */
const minWidthOfPair = 640;
const [ink, font] = ['#1b1f23', '12px system-ui, sans-serif'];

/**
 * @param {CanvasRenderingContext2D} pen
 * @param {string} text
 * @param {number[]} box left, the top of the line, and the greatest width
 * @param {{ font?: string, textAlign?: string }} [style]
 */
function write(pen, text, [left, top, width], style) {
  Object.assign(pen, { font, fillStyle: ink, textAlign: 'left' }, style);
  pen.fillText(text, left, top + 13, width);
}

/**
 * @param {CanvasRenderingContext2D} pen
 * @param {import('./legend.js').Index} index
 * @param {number} maxWidth
 * @returns {Block}
 */
function rampBlock(pen, index, maxWidth) {
  const width = Math.min(rampWidth, maxWidth);
  /** @type {Block['draw']} */
  const draw = (left, top) => {
    const ramp = pen.createLinearGradient(left, 0, left + width, 0);
    index.colours.forEach((colour, place) => ramp.addColorStop(place / (index.colours.length - 1), colour));
    pen.fillStyle = ramp;
    pen.fillRect(left, top + 3, width, 12);
    marksOf(index).forEach((text, place) => {
      const textAlign = ['left', 'center', 'right'][place];
      write(pen, text, [left + (place * width) / 2, top + lineHeight, width / 3], { textAlign });
    });
  };
  return { height: 2 * lineHeight, draw };
}

/**
 * Arranges classes in as many columns as fit without shortening a name.
 * @param {CanvasRenderingContext2D} pen
 * @param {ReturnType<typeof classRows>} rows
 * @param {number} width
 * @returns {Block}
 */
function classBlock(pen, rows, width) {
  pen.font = font;
  const widest = (/** @type {string[]} */ texts) =>
    Math.max(0, ...texts.map((text) => pen.measureText(text).width));
  const areaWidth = widest(rows.map(({ area }) => area));
  const indent = swatchSize + 5;
  const column = Math.min(width, indent + widest(rows.map(({ title }) => title)) + gap + areaWidth);
  const columns = Math.floor((width + 2 * gap) / (column + 2 * gap));
  const lines = Math.max(Math.min(rows.length, 4), Math.ceil(rows.length / columns));
  /** @type {Block['draw']} */
  const draw = (left, top) => {
    rows.forEach(({ title, colour = '#ffffff', area }, place) => {
      const x = left + Math.floor(place / lines) * (column + 2 * gap);
      const y = top + (place % lines) * lineHeight;
      Object.assign(pen, { fillStyle: colour, strokeStyle: '#8c8c8c' });
      pen.fillRect(x, y + 3, swatchSize, swatchSize);
      pen.strokeRect(x + 0.5, y + 3.5, swatchSize - 1, swatchSize - 1);
      write(pen, title, [x + indent, y, column - indent - gap - areaWidth + 1]);
      write(pen, area, [x + column, y, column], { textAlign: 'right' });
    });
  };
  return { height: lines * lineHeight, draw };
}

/**
 * @param {CanvasRenderingContext2D} pen
 * @param {Legend} legend
 * @param {string} side `Left: `, `Right: ` or nothing
 * @param {number} width
 * @returns {Block[]}
 */
function blocksOf(pen, { title, index, areas, showsLand, hasHatching }, side, width) {
  /** @type {(text: string, style?: { font: string }) => Block} */
  const line = (text, style) => ({
    height: lineHeight,
    draw: (left, top) => write(pen, text, [left, top, width], style),
  });
  const heading = index.caption && !index.period ? title : `${title}: ${nameOf(index)}`;
  const blocks = [line(side + heading, { font: '600 14px system-ui, sans-serif' })];
  if (!isTrueColour(index)) {
    const rows = classRows(index, areas).map((row) =>
      showsLand && row.value === 0 ? { ...row, title: `${row.title} (transparent)`, colour: undefined } : row,
    );
    blocks.push(line(titleOf(index)));
    blocks.push(rows.length ? classBlock(pen, rows, width) : rampBlock(pen, index, width));
  }
  const notes = [areas && 'Areas are for the whole result.', hasHatching && 'Grey hatching is nodata.'];
  return notes.some(Boolean) ? [...blocks, line(notes.filter(Boolean).join(' '))] : blocks;
}

/**
 * Measures the legends, so that the canvas can get its size before they are drawn.
 * @param {CanvasRenderingContext2D} pen
 * @param {Legend[]} legends one, or those of the left and the right side
 * @param {number} width of the image
 * @returns {{ height: number, draw: (top: number) => void }}
 */
export function layOutLegends(pen, legends, width) {
  const columns = width < minWidthOfPair ? 1 : legends.length;
  const bottoms = Array(columns).fill(0);
  const placed = legends.flatMap((legend, place) => {
    const column = place % columns;
    const side = legends.length > 1 ? ['Left: ', 'Right: '][place] : '';
    bottoms[column] += margin / 2;
    return blocksOf(pen, legend, side, width / columns - 2 * margin).map((block) => {
      const y = bottoms[column];
      bottoms[column] += block.height;
      return { block, x: (column * width) / columns + margin, y };
    });
  });
  return {
    height: Math.max(...bottoms),
    draw: (top) => placed.forEach(({ block, x, y }) => block.draw(x, top + y)),
  };
}
