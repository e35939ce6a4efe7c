// @ts-check
// What the map shows, as a picture to keep: the mosaics, their legends and the credits.
import { classTitle, isTrueColour, marksOf, nameOf, titleOf } from './legend.js';

/**
 * @typedef {import('./legend.js').Index} Index
 * @typedef {{ title: string, index: Index, pane: HTMLElement }} Side
 */

/** Pixels of the strip below the map, and of its margins. */
const [strip, margin] = [104, 16];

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
 * @param {CanvasRenderingContext2D} pen
 * @param {Side} side
 * @param {number[]} box left, top and width
 */
function drawLegend(pen, { title, index }, [left, top, width]) {
  pen.textAlign = 'left';
  pen.fillStyle = '#1b1f23';
  pen.font = '600 14px system-ui, sans-serif';
  pen.fillText(index.caption && !index.period ? title : `${title}: ${nameOf(index)}`, left, top + 20, width);
  if (isTrueColour(index)) return;
  pen.font = '12px system-ui, sans-serif';
  if (index.classes) {
    const column = width / Math.ceil(index.classes.length / 3);
    index.classes.forEach((member, place) => {
      const [x, y] = [left + Math.floor(place / 3) * column, top + 38 + (place % 3) * 17];
      pen.fillStyle = member.colour;
      pen.fillRect(x, y - 10, 11, 11);
      pen.fillStyle = '#1b1f23';
      pen.fillText(classTitle(member), x + 15, y, column - 19);
    });
    return;
  }
  pen.fillText(titleOf(index), left, top + 38, width);
  marksOf(index).forEach((text, place) => {
    pen.textAlign = /** @type {CanvasTextAlign} */ (['left', 'center', 'right'][place]);
    pen.fillText(text, left + (place * width) / 2, top + 73);
  });
  const ramp = pen.createLinearGradient(left, 0, left + width, 0);
  index.colours.forEach((colour, place) => ramp.addColorStop(place / (index.colours.length - 1), colour));
  pen.fillStyle = ramp;
  pen.fillRect(left, top + 46, width, 12);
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
 * Offers the view as a PNG file.
 * @param {HTMLElement} map its element
 * @param {Side[]} sides one, or those to the left and the right of a line
 * @param {number} line pixels from the left edge
 */
export async function savePicture(map, sides, line) {
  const frame = map.getBoundingClientRect();
  const canvas = document.createElement('canvas');
  [canvas.width, canvas.height] = [frame.width, frame.height + strip].map((size) => size * devicePixelRatio);
  const pen = canvas.getContext('2d');
  if (!pen) throw new Error('This browser cannot draw the image.');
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
  pen.fillStyle = '#ffffff';
  if (sides.length > 1) pen.fillRect(line - 1, 0, 2, frame.height);
  pen.fillRect(0, frame.height, frame.width, strip);
  drawScale(pen, map, frame);
  const room = frame.width / sides.length;
  sides.forEach((side, place) => drawLegend(pen, side, [place * room + margin, frame.height, Math.min(420, room - 2 * margin)]));
  const credits = map.querySelector('.leaflet-control-attribution')?.textContent ?? '';
  Object.assign(pen, { font: '10px system-ui, sans-serif', textAlign: 'left', fillStyle: '#57606a' });
  // The streets are not in the picture.
  pen.fillText(credits.split(', ').filter((text) => !text.includes('OpenStreetMap')).join(', '), margin, frame.height + strip - 10, frame.width - 2 * margin);
  /** @type {Blob | null} */
  const picture = await new Promise((done) => canvas.toBlob(done));
  if (!picture) throw new Error('The map is too large to save as an image. Make the window smaller.');
  const link = Object.assign(document.createElement('a'), { href: URL.createObjectURL(picture), download: `${sides[0].index.name}.png` });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60000);
}
