// The values of a mosaic at one place, in a popup on the map.
/* global L */
import { h, fill, nodeName } from './dom.js';
import { ask } from './api.js';
import { Cross } from './cross.js';
import { Dock } from './dock.js';
import { className, outputTitle } from './legend.js';
import { series, seriesOf, reasons } from './series.js';
import { periodMedians } from './series-periods.js';

export { legend, nameOf } from './legend.js';

/**
 * A layer whose pixels can be read: the result of a `job`, or a preview with its own way to `read` them.
 * @typedef {object} PixelSource
 * @property {string} [job]
 * @property {(place: { lng: number, lat: number }) => Promise<object>} [read] returns values and time series
 * @property {PixelSource['read']} [readAll] also returns the dates outside its `brackets`
 * @property {string} index the name of the index that is shown
 * @property {import('./legend.js').Index[]} indices
 * @property {string[]} [brackets] the periods in its formulas, as STAC intervals
 */

/**
 * Parts of the map that other things cover, in pixels from its corners.
 * @typedef {{ topLeft: [number, number], bottomRight: [number, number] }} Covered
 */
const buttons = { topLeft: [52, 16], bottomRight: [16, 24] };

/** Pixels of a popup beside its content. */
const sides = 34;
/** A popup takes no more of the free height, so that the mosaic stays in view; on a phone it needs more. */
const most = () => (innerWidth > 720 ? 0.6 : 0.85);

/**
 * Shows the values of the pixel that is clicked, or that the keyboard's cross is on when Enter is pressed.
 * @param {L.Map} map
 * @param {(place: L.LatLng) => PixelSource | null | undefined} current what is shown there
 * @param {() => Covered} [covered] keeps the values out from below other things
 */
export function watchPoints(map, current, covered = () => buttons) {
  const dock = new Dock(map);
  const show = (place, isTyped) => {
    const shown = current(place);
    if (!shown?.job && !shown?.read) return;
    const time = dock.open();
    const box = openPopup(map, place, covered());
    if (isTyped) box.element.focus();
    const where = place.wrap();
    const [lon, lat] = [where.lng.toFixed(7), where.lat.toFixed(7)];
    const values = shown.read?.(where) ?? ask(`/jobs/${shown.job}/point/${lon},${lat}`);
    const fewer = async ({ message }) => ({ ...(await values), doubt: `Other dates are missing: ${message}` });
    const all = shown.readAll?.(where).then(withDoubt, fewer);
    const history = shown.read ? (all ?? values) : ask(`/jobs/${shown.job}/pixel?lon=${lon}&lat=${lat}`);
    Promise.all([showHistory(time, history, shown, where), showPoint(box, values, shown, where)]).then(
      ([answer]) => answer && showPeriods(box, answer, shown),
    );
  };
  // The click that ends a drawing arrives when its tool is already off.
  let wasDrawing = false;
  const element = map.getContainer();
  element.addEventListener('pointerdown', () => (wasDrawing = element.matches('.drawing')), true);
  map.on('click', (event) => wasDrawing || show(event.latlng, false));
  new Cross(map, (place) => show(place, true));
}

/** Shows the reasons why a history is approximate below its plot. */
const withDoubt = (answer) => ({ ...answer, doubt: [answer.doubt, ...answer.approximate].join(' ').trim() });

/** An empty popup; `fit` gives it the size of what is in it. */
function openPopup(map, place, { topLeft, bottomRight }) {
  const close = (event) => {
    if (event.key !== 'Escape') return;
    // In this order, browsers go on to show where the focus is.
    map.getContainer().focus();
    map.closePopup(popup);
  };
  const element = h(
    'div',
    { class: 'popup', tabindex: '-1', onkeydown: close },
    h('p', { class: 'soft' }, 'Loading…'),
  );
  const { x, y } = map.getSize();
  const popup = L.popup({
    autoPanPaddingTopLeft: topLeft,
    autoPanPaddingBottomRight: bottomRight,
    maxWidth: Math.min(340, x - topLeft[0] - bottomRight[0] - sides),
    maxHeight: Math.max(120, most() * (y - topLeft[1] - bottomRight[1])),
  })
    .setLatLng(place)
    .setContent(element)
    .openOn(map);
  const fit = () => {
    // Leaflet takes the content out and puts it back, which would lose the focus and the place.
    const focused = document.activeElement;
    const box = element.parentElement;
    const { scrollTop } = box;
    popup.update();
    box.scrollTop = scrollTop;
    if (element.contains(focused)) focused.focus({ preventScroll: true });
  };
  return { element, fit };
}

const row = (name, value, kind) => [h('dt', {}, name), h('dd', { class: kind }, value)];

/** The value of one index, or why there is none. */
function valueOf(value, index = {}) {
  const isKnown = value.value !== undefined || value.colour !== undefined;
  const day = () => new Date(value.date).toLocaleDateString([], { dateStyle: 'medium' });
  return [
    h(
      'div',
      {},
      h('span', { class: 'soft' }, `${value.title} `),
      h(
        'div',
        { class: 'value', data: { index: value.index, value: value.value ?? '' } },
        value.colour
          ? h('span', { class: 'swatch', style: { background: value.colour }, title: value.colour })
          : (className(index, value.value) ?? value.value?.toFixed(index.hasAreas ? 0 : 4) ?? '–'),
      ),
    ),
    h(
      'dl',
      {},
      !isKnown && row('Reason', reasons[value.reason] ?? value.reason),
      value.scene && row('Scene', value.scene),
      value.date && row('Date', day()),
    ),
  ];
}

/** Fills the dock with the history of the pixel, and returns that history if it can be read. */
async function showHistory(time, history, shown, where) {
  try {
    fill(time, series(await history, shown, where));
  } catch (error) {
    fill(time, h('p', { class: 'small soft' }, error.message));
    return undefined;
  }
  const chosen = time.querySelector('tr.chosen');
  if (chosen) chosen.closest('.rows').scrollTop = chosen.offsetTop - 50;
  return history;
}

/** Adds the values before and after a change to the popup. */
function showPeriods({ element, fit }, answer, { index, brackets = [] }) {
  const rows = [...seriesOf(answer)].flatMap(([key, moments]) => {
    const [input, output] = key.split(' for ');
    return (output === index ? periodMedians(moments, brackets) : []).map(({ name, median, count }) =>
      row(name, count ? `${outputTitle(input)} ${median.toFixed(4)} (median of ${count})` : 'no clear date'),
    );
  });
  if (!rows.length) return;
  element.querySelector('dl')?.append(...rows.flat());
  fit();
}

/** Fills a popup with what the mosaic has there. */
async function showPoint({ element, fit }, pending, { index, indices }, where) {
  try {
    const answer = await pending;
    // Of many periods the one on the map; the others stand below.
    const values = answer.values
      .filter((value) => !value.period || value.index === index)
      .sort((a, b) => (b.index === index) - (a.index === index));
    fill(
      element,
      values.map((value) => valueOf(value, indices.find(({ name }) => name === value.index))),
      h(
        'dl',
        {},
        row('Lat, lon', `${where.lat.toFixed(5)}, ${where.lng.toFixed(5)}`, 'num'),
        row('Column, row', `${answer.column}, ${answer.row}`, 'num'),
        answer.node && row('Rendered on', nodeName(answer.node)),
      ),
      answer.approximate?.map((reason) => h('div', { class: 'small soft' }, `Approximate: ${reason}`)),
    );
  } catch (error) {
    fill(element, error.status === 404 ? 'This point is outside the mosaic.' : error.message);
  }
  fit();
}
