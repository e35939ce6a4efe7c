// The values of a pixel over time: a plot, and the same as a table.
import { h } from './dom.js';
import { outputTitle } from './legend.js';
import { csvButton } from './series-csv.js';
import { isDoubtful, plot } from './series-plot.js';

/** Why a pixel has its value, or none: the API's words and ours. */
export const reasons = {
  valid: 'valid',
  outside: 'outside all scenes',
  nodata: 'nodata',
  masked: 'masked: cloud or shadow',
  undefined: 'the index is undefined here',
  readFailed: 'the scene could not be read',
  notYetMade: 'not computed yet',
  unknown: 'nodata, cause unknown',
};

const day = (text) =>
  text ? new Date(text).toLocaleDateString([], { dateStyle: 'medium', timeZone: 'UTC' }) : 'no date';
/** Where a period stands on the axis of time: in its middle. */
const middle = (period) => {
  if (period.startsWith('day-')) return Date.UTC(2001, 0, Number(period.slice(4)));
  if (period.startsWith('month-')) return Date.parse(`2000-${period.slice(6)}-16`);
  const [first, last] = period.split('_');
  if (last) return (Date.parse(first) + Date.parse(last)) / 2;
  return Date.parse(period.length === 4 ? `${period}-07-02` : period.length === 7 ? `${period}-16` : period);
};

/**
 * A value in time, or why there is none.
 * @typedef {object} Moment
 * @property {number} time milliseconds; NaN without a date
 * @property {string} [date] the time in RFC 3339, or the name of the period
 * @property {string} label
 * @property {string} title the scene
 * @property {number} [value]
 * @property {string} [colour] of true colour, in place of the value
 * @property {string} why
 * @property {number} [share] of a field, how much has a value
 * @property {boolean} [isChosen] whether the mosaic shows it
 */

/** One series for each index. @returns {Map<string, Moment[]>} */
export function seriesOf(answer) {
  const all = new Map();
  const add = (index, row) => {
    if (!all.has(index)) all.set(index, []);
    all.get(index).push(row);
  };
  if (answer.scenes.length) {
    for (const scene of answer.scenes)
      for (const value of scene.values) {
        const why =
          scene.failure ??
          (value.reason === 'masked' && scene.className
            ? `masked: ${scene.className}`
            : (reasons[value.reason] ?? value.reason));
        add(value.input ? `${value.input} for ${value.index}` : value.index, {
          time: Date.parse(scene.date),
          date: scene.date,
          label: day(scene.date),
          title: scene.scene,
          value: value.value,
          colour: value.colour,
          why,
          isChosen: value.isChosen,
        });
      }
    // The median of an odd number of observations is one of them.
    for (const { index, value } of answer.select === 'median' ? answer.mosaics : []) {
      const equal = all.get(index)?.filter((row) => value !== undefined && row.value === value);
      if (equal?.length === 1) equal[0].isChosen = true;
    }
  } else {
    for (const value of answer.mosaics)
      if (value.period) {
        add(value.index.slice(0, -value.period.length - 1), {
          time: middle(value.period),
          date: value.period.replace('_', '/'),
          label: value.period.replace('_', ' to '),
          title: value.scene,
          value: value.value,
          colour: value.colour,
          why: reasons[value.reason] ?? value.reason,
        });
      }
  }
  return all;
}

/**
 * All values, for readers.
 * @param {string} name the heading of the values
 * @param {Moment[]} rows
 */
export function table(name, rows) {
  const hasShares = rows.some((row) => row.share !== undefined);
  return h(
    'div',
    { class: 'rows', tabindex: '0', role: 'region', 'aria-label': `${name}: all values` },
    h(
      'table',
      {},
      h(
        'thead',
        {},
        h('tr', {}, h('th', { scope: 'col' }, 'Date'), h('th', { scope: 'col' }, name), hasShares && h('th', { scope: 'col' }, 'Clear')),
      ),
      h(
        'tbody',
        {},
        rows.map((row) =>
          h(
            'tr',
            { class: row.isChosen ? 'chosen' : undefined, title: row.title },
            h('th', { scope: 'row' }, row.label),
            h(
              'td',
              { class: row.value === undefined ? 'soft' : isDoubtful(row) ? 'num soft' : 'num' },
              row.colour
                ? h('span', { class: 'swatch', style: { background: row.colour }, title: row.colour })
                : (row.value?.toFixed(Math.abs(row.value) < 1e4 ? 4 : 0) ?? row.why),
              row.isChosen && h('b', {}, ' shown'),
            ),
            hasShares && h('td', { class: 'num soft' }, `${Math.round(row.share * 100)} %`),
          ),
        ),
      ),
    ),
  );
}

/**
 * What a pixel was over time; nothing where there is one moment.
 * @param {object} answer the node's time series of the pixel
 * @param {import('./point.js').PixelSource} shown its index stands before the others
 * @param {L.LatLng} where
 * @returns {(HTMLElement | HTMLElement[])[]}
 */
export function series(answer, { index: first, brackets }, where) {
  // The shown name may end with a period, and may begin with the name of another output.
  const match = (output) => (first?.startsWith(output) ? output.length : 0);
  const isShown = (name) => match(name.split(' ').at(-1));
  const all = [...seriesOf(answer)].sort(
    ([a], [b]) => isShown(b) - isShown(a),
  );
  return [
    all.map(([name, rows], place) => {
      // The observations that a statistic is computed from are named `INPUT for OUTPUT`.
      const [input, output] = name.split(' for ');
      const title = outputTitle(input) + (output ? ' observations' : '');
      const list = table(outputTitle(input), rows);
      const values = h('div', { class: 'values' }, csvButton(input, rows, where), list);
      return h(
        place ? 'details' : 'section',
        { data: { series: name } },
        place > 0 && h('summary', { class: 'small' }, output ? `${title} for ${output}` : title),
        h('div', { class: 'history' }, plot(title, rows, brackets), values),
      );
    }),
    answer.doubt && h('p', { class: 'small soft' }, answer.doubt),
  ];
}
