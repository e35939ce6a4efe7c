// @ts-check
// True colour of a job's own scenes below its result.

/** Leaflet, which has no types here. @type {any} */
const L = Reflect.get(window, 'L');

/**
 * Whether mosaics show a change, a trend or classes, in which nobody recognises the land.
 * @param {{ kind?: string, hasAreas?: boolean, period?: string }[]} indices
 */
export const needsLand = (indices) => indices.some(({ kind, hasAreas, period }) => !period && (kind || hasAreas));

/**
 * One picture of a result's area and its surroundings. It stays unseen where the scenes give none.
 * @param {any} map of Leaflet
 * @param {string} job
 * @param {any} area bounds of Leaflet
 * @param {string} pane
 */
export function landLayer(map, job, area, pane) {
  const bounds = area.pad(0.25).extend(area.getCenter().toBounds(800));
  const options = { pane, zIndex: 4, className: 'backdrop', alt: '', opacity: 0 };
  const layer = L.imageOverlay(`jobs/${job}/land.png?bbox=${bounds.toBBoxString()}`, bounds, options);
  const note = 'True colour: newest clear scenes';
  layer.on('load', () => {
    if (!map.hasLayer(layer)) return;
    map.attributionControl.addAttribution(note);
    layer.setOpacity(1).once('remove', () => map.attributionControl.removeAttribution(note));
  });
  return layer.addTo(map);
}
