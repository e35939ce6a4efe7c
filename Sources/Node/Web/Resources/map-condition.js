// @ts-check
// Makes the class "no" of a condition translucent, so that the land under it can be seen.
import { draw } from './dom.js';

/** @param {string} colour `#rrggbb` */
const channelsOf = (colour) => [1, 3, 5].map((at) => Number.parseInt(colour.slice(at, at + 2), 16) / 255);

/**
 * Returns a CSS filter whose opacity rises from the first colour of a colour map to the last.
 * @param {string[]} colours
 * @param {number} tint the opacity of "no", which distinguishes it from nodata
 */
export function conditionFilter(colours, tint = 0.2) {
  const ends = [colours[0], colours[colours.length - 1]];
  const id = `condition${ends.join('').replaceAll('#', '-')}-${100 * tint}`;
  if (ends[0] === ends[1]) return '';
  if (!document.getElementById(id)) {
    const [no, yes] = ends.map(channelsOf);
    const axis = yes.map((value, channel) => value - no[channel]);
    const weights = axis.map((value) => ((1 - tint) * value) / Math.hypot(...axis) ** 2);
    const offset = weights.reduce((rest, weight, channel) => rest - weight * no[channel], tint);
    const filter = draw(
      'filter',
      { id, 'color-interpolation-filters': 'sRGB' },
      draw('feColorMatrix', { values: `1 0 0 0 0 0 1 0 0 0 0 0 1 0 0 ${weights.join(' ')} 0 ${offset}` }),
      draw('feComposite', { in2: 'SourceAlpha', operator: 'in' }),
    );
    document.body.append(draw('svg', { class: 'hidden', 'aria-hidden': 'true' }, filter));
  }
  return `url(#${id})`;
}
