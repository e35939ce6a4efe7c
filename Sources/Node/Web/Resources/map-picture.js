// @ts-check
// What the map shows, as a picture to keep: the mosaics, their legends and the credits.
import { layOutLegends, margin } from './map-picture-legend.js';

/** @typedef {import('./map-picture-legend.js').Legend & { pane: HTMLElement }} Side */

const creditStyle = { font: '10px system-ui, sans-serif', textAlign: 'left', fillStyle: '#57606a' };
const creditHeight = 14;

/**
 * Draws the tiles of a pane where they are on the screen. Those of other servers may not be copied.
 * @param {CanvasRenderingContext2D} pen
 * @param {Element} pane
 * @param {DOMRect} frame of the map
 */
function drawPane(pen, pane, frame) {
  const height = (/** @type {Element} */ layer) => Number(getComputedStyle(layer).zIndex) || 0;
  for (const layer of [...pane.children].sort((a, b) => height(a) - height(b))) {
    pen.globalAlpha = Number(getComputedStyle(layer).opacity);
    for (const tile of [layer, ...layer.querySelectorAll('img, canvas')]) {
      const isOwn = tile instanceof HTMLImageElement && tile.naturalWidth > 0 && tile.src.startsWith(location.origin);
      if (!isOwn && !(tile instanceof HTMLCanvasElement && tile.width > 0)) continue;
      const { left, top, width, height: tall } = tile.getBoundingClientRect();
      pen.filter = getComputedStyle(tile).filter;
      pen.drawImage(/** @type {CanvasImageSource} */ (tile), left - frame.left, top - frame.top, width, tall);
    }
  }
  pen.globalAlpha = 1;
  pen.filter = 'none';
}

/**
 * The bar of distances, where the map has it.
 * @param {CanvasRenderingContext2D} pen
 * @param {HTMLElement} map
 * @param {DOMRect} frame
 */
function drawScale(pen, map, frame) {
  const bar = map.querySelector('.leaflet-control-scale-line');
  if (!bar) return;
  const { width } = bar.getBoundingClientRect();
  const [left, top] = [frame.width - margin - width, frame.height - margin - 20];
  pen.fillStyle = '#ffffffcc';
  pen.fillRect(left, top, width, 20);
  pen.fillStyle = '#1b1f23';
  pen.fillRect(left, top + 18, width, 2);
  pen.font = '12px system-ui, sans-serif';
  pen.textAlign = 'center';
  pen.fillText(bar.textContent ?? '', left + width / 2, top + 14);
}

/**
 * Returns the credits of a map in lines that fit a width. The streets are not in the picture.
 * @param {CanvasRenderingContext2D} pen
 * @param {HTMLElement} map
 * @param {number} width
 */
function creditLines(pen, map, width) {
  const credits = map.querySelector('.leaflet-control-attribution')?.textContent?.split(', ') ?? [];
  pen.font = creditStyle.font;
  /** @type {string[]} */
  const lines = [];
  for (const credit of credits.filter((text) => !text.includes('OpenStreetMap'))) {
    const joined = `${lines.at(-1)}, ${credit}`;
    if (lines.length && pen.measureText(joined).width <= width) lines[lines.length - 1] = joined;
    else lines.push(credit);
  }
  return lines;
}

/**
 * Offers the view as a PNG file.
 * @param {HTMLElement} map its element
 * @param {Side[]} sides one, or those to the left and the right of a line
 * @param {number} line pixels from the left edge
 */
export async function savePicture(map, sides, line) {
  const frame = map.getBoundingClientRect();
  const canvas = document.createElement('canvas');
  const pen = canvas.getContext('2d');
  if (!pen) throw new Error('This browser cannot draw the image.');
  const legends = layOutLegends(pen, sides, frame.width);
  const credits = creditLines(pen, map, frame.width - 2 * margin);
  const strip = legends.height + credits.length * creditHeight + margin;
  [canvas.width, canvas.height] = [frame.width, frame.height + strip].map((size) => size * devicePixelRatio);
  pen.scale(devicePixelRatio, devicePixelRatio);
  pen.fillStyle = getComputedStyle(map).backgroundColor;
  pen.fillRect(0, 0, frame.width, frame.height);
  for (const pane of map.querySelectorAll('.leaflet-tile-pane')) drawPane(pen, pane, frame);
  const edges = sides.length > 1 ? [0, line, frame.width] : [0, frame.width];
  sides.forEach((side, place) => {
    pen.save();
    pen.beginPath();
    pen.rect(edges[place], 0, edges[place + 1] - edges[place], frame.height);
    pen.clip();
    drawPane(pen, side.pane, frame);
    pen.restore();
  });
  for (const pane of map.querySelectorAll('.leaflet-names-pane')) drawPane(pen, pane, frame);
  pen.fillStyle = '#ffffff';
  if (sides.length > 1) pen.fillRect(line - 1, 0, 2, frame.height);
  pen.fillRect(0, frame.height, frame.width, strip);
  drawScale(pen, map, frame);
  legends.draw(frame.height);
  Object.assign(pen, creditStyle);
  const top = frame.height + legends.height + margin / 4;
  credits.forEach((line, place) => pen.fillText(line, margin, top + (place + 1) * creditHeight));
  /** @type {Blob | null} */
  const picture = await new Promise((done) => canvas.toBlob(done));
  if (!picture) throw new Error('The map is too large to save as an image. Make the window smaller.');
  const link = Object.assign(document.createElement('a'), { href: URL.createObjectURL(picture), download: `${sides[0].index.name}.png` });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60000);
}
