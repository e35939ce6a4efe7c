// @ts-check
// What the pages *Map* and *New job* share, so that the user continues on the same view with the same layers.

const resultsKey = `arbutus.layers ${new URL('.', location.href).pathname}`;

/** @type {{ view: [object, number] | null, results: string[] }} */
export const workspace = {
  /** The centre and the zoom of the map. */
  view: null,
  /** The ids or names of the jobs whose results are layers. They survive a reload of the tab. */
  get results() {
    return JSON.parse(sessionStorage.getItem(resultsKey) ?? '[]');
  },
  set results(results) {
    sessionStorage.setItem(resultsKey, JSON.stringify([...new Set(results)]));
    dispatchEvent(new Event('layerschange'));
  },
};

/**
 * Records the view of a map whenever it has moved.
 * @param {any} map of Leaflet
 */
export function trackView(map) {
  map.on('moveend', () => {
    // A map that has only been resized still shows the whole world, which is not worth keeping.
    workspace.view = map.getZoom() > map.getMinZoom() ? [map.getCenter(), map.getZoom()] : null;
  });
}
