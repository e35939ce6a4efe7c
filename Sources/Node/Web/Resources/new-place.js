// @ts-check
// The map of the page *New job*, with the tools for the bounding box, the zones and the clip polygons.
import { makeMap } from './basemap.js';
import { say } from './dom.js';
import { NodeData, squareDegrees } from './map-data.js';
import { AreaPicker, boundsOf } from './new-area.js';
import { BoxDrawing } from './new-drawing.js';
import { PolygonPicker } from './new-polygons.js';
import { maxSearchArea } from './new-search.js';
import { watchPoints } from './point.js';
import { trackView, workspace } from './workspace.js';

/** @type {Record<'fields' | 'clip', import('./new-polygons.js').Words>} */
const words = {
  fields: {
    key: 'fields',
    one: 'Zone',
    most: 48,
    effect: (source) => `Zones: ${source}. The job writes one table per index, and no rasters.`,
  },
  clip: {
    key: 'clip',
    one: 'Polygon',
    most: 4,
    effect: (source) => `Polygons: ${source}. The mosaic is clipped to these polygons.`,
  },
};

/**
 * Returns a slightly larger box, so that it is not empty and rounding cuts nothing off.
 * @param {any} bounds of Leaflet
 */
const boxAround = (bounds) => ({
  west: bounds.getWest() - 1e-4,
  south: bounds.getSouth() - 1e-4,
  east: bounds.getEast() + 1e-4,
  north: bounds.getNorth() + 1e-4,
});

/** No drawn polygon is so many levels of zoom smaller than the view, so drawing never moves the map. */
const drawnLevels = 6;

export class Place {
  /**
   * The centre of the map after the last `zoomTo`, and the centre of what it showed beside the panels.
   * @type {{ centre: any, target: any } | undefined}
   */
  #fitted;

  /**
   * @param {Record<string, any>} parts of the page
   * @param {() => void} changed
   * @param {() => import('./point.js').PixelSource | undefined} pixels returns the layer that a click reads
   */
  constructor(parts, changed, pixels) {
    this.parts = parts;
    this.changed = changed;
    /** @type {any} */
    const map = (this.map = makeMap(parts.map));
    if (workspace.view) map.setView(...workspace.view, { animate: false });
    trackView(map);
    // This comes before the drawing tools, so that it ignores the key or the click that ends a drawing.
    watchPoints(map, pixels, () => this.#covered(24));
    const zoomTo = (/** @type {any} */ bounds) => this.zoomTo(bounds);
    this.data = new NodeData(map, (bounds) => {
      zoomTo(bounds);
      // The list has served its purpose, and would cover the preview.
      const { element } = this.data;
      if (element.contains(document.activeElement)) element.querySelector('summary')?.focus();
      element.open = false;
    });
    const { north, west, south, east } = parts.form.elements;
    this.area = new AreaPicker(map, { north, west, south, east }, parts.areaProblem, changed, zoomTo);
    this.area.restore();
    const box = new BoxDrawing(map, parts.draw, parts.hint, {
      sketch: (bounds) => this.area.sketch(bounds),
      done: (bounds) => this.area.set(bounds),
      dropped: () => this.area.drop(),
    });
    this.zones = new PolygonPicker(map, parts.fields, words.fields, () => this.#takeZones());
    this.clip = new PolygonPicker(map, parts.clip, words.clip, () => this.#takeClip());
    /** @type {any[]} */
    this.tools = [box, this.zones.drawing, this.clip.drawing];
    for (const tool of this.tools)
      tool.button.addEventListener('click', this.#prepare.bind(this, tool), true);
    parts.clip.draw.addEventListener('click', changed);
    parts.view.addEventListener('click', () => this.#takeView());
    parts.clear.addEventListener('click', () => this.area.set(null));
    parts.form.addEventListener('focusin', (/** @type {any} */ { target }) => this.#uncover(target));
  }

  /**
   * Moves a formula between the map and the keyboard of a phone.
   * @param {HTMLElement} field
   */
  #uncover(field) {
    if (getComputedStyle(this.parts.map.parentElement).position !== 'sticky') return;
    this.map.closePopup();
    // The tap has to place the caret first.
    requestAnimationFrame(() => field.scrollIntoView());
  }

  get #isTable() {
    return this.parts.form.elements.question.value === 'table';
  }

  /**
   * The latitude and longitude of the centre, and the zoom. The whole world is no view worth keeping.
   * @returns {number[] | undefined}
   */
  get view() {
    const [{ lat, lng }, zoom] = [this.map.getCenter().wrap(), this.map.getZoom()];
    return zoom > this.map.getMinZoom() ? [lat, lng, zoom].map((one) => Number(one.toFixed(6))) : undefined;
  }

  /** Says that polygons of the request were lost in a reload, or is empty. */
  get loss() {
    return (this.#isTable && this.zones.loss) || this.clip.loss;
  }

  get isDrawing() {
    return this.tools.some((tool) => tool.isOn);
  }

  /**
   * The area in which scenes are searched.
   * @returns {import('./new-area.js').Box | null}
   */
  get box() {
    return this.#isTable && this.zones.bounds ? boxAround(this.zones.bounds) : this.area.box;
  }

  /**
   * Leads a user who has no area yet to the scenes on the nodes.
   * @param {boolean} isSearch
   */
  presentData(isSearch) {
    const { data, map } = this;
    const needsArea = isSearch && !this.box;
    if (needsArea && data.scenes.length && !this.view) this.zoomTo(data.shapes.getBounds());
    // The list opens only where it covers no preview.
    const view = map.getBounds();
    data.element.open = needsArea && (squareDegrees(view) > maxSearchArea || !data.within(view).length);
  }

  /** Ends an unfinished drawing, and returns whether there was one. */
  cancelDrawing() {
    const tool = this.tools.find(({ isOn }) => isOn);
    tool?.turn(false);
    if (tool) this.changed();
    return Boolean(tool);
  }

  /** Shows the box and the polygons that undo has put into the fields. */
  restore() {
    const former = JSON.stringify([this.area.box, this.zones.bounds]);
    say(this.parts.areaProblem, '');
    for (const picker of [this.area, this.zones, this.clip]) picker.restore();
    const hasChanged = former !== JSON.stringify([this.area.box, this.zones.bounds]);
    if (hasChanged && this.box) this.reveal(boundsOf(this.box), drawnLevels);
  }

  /** Shows the zones and their options only while the result is a table. */
  showZones() {
    const { columns } = this.zones;
    this.zones.use(this.#isTable);
    const { by, columns: added } = this.parts.form.elements;
    const hasOptions = this.zones.value || by.value || added.value;
    this.parts.form.querySelector('.table-rules').hidden = !(this.#isTable && hasOptions);
    say(this.parts.columns, columns.length ? `Columns: ${columns.join(', ')}` : '');
  }

  /** @param {any} bounds of Leaflet */
  zoomTo(bounds) {
    const { topLeft, bottomRight } = this.#covered(innerWidth > 720 ? 150 : 24);
    this.map.fitBounds(bounds, { paddingTopLeft: topLeft, paddingBottomRight: bottomRight, animate: false });
    this.#fitted = { centre: this.map.getCenter(), target: bounds.getCenter() };
  }

  /**
   * Moves the map to bounds that are out of view or too small to see.
   * @param {any} bounds of Leaflet
   * @param {number} levels of zoom by which the view may be wider than the bounds
   */
  reveal(bounds, levels = 2) {
    const isLarge = this.map.getZoom() >= this.map.getBoundsZoom(bounds) - levels;
    if (!isLarge || !this.map.getBounds().intersects(bounds)) this.zoomTo(bounds);
  }

  /**
   * @param {number} bottom in pixels
   * @returns {import('./point.js').Covered}
   */
  #covered(bottom) {
    const { aside } = this.parts;
    const right = getComputedStyle(aside).position === 'absolute' ? aside.offsetWidth : 0;
    return { topLeft: [24, 116], bottomRight: [right + 24, bottom] };
  }

  /**
   * Clears the map for a tool whose button is being pressed.
   * @param {object} tool
   * @param {MouseEvent} click
   */
  #prepare(tool, click) {
    // The keyboard draws at the centre of the map, which should start on what the map has zoomed to.
    if (click.detail === 0 && this.#fitted?.centre.equals(this.map.getCenter())) {
      this.map.panTo(this.#fitted.target, { animate: false });
    }
    this.map.closePopup();
    this.data.element.open = false;
    for (const other of this.tools) if (other !== tool && other.isOn) other.turn(false);
  }

  /** Takes the view as the area, without the margins in which the nodes have no scene to search. */
  #takeView() {
    const { way, service } = this.parts.form.elements;
    const view = this.map.getBounds();
    const scenes = way.value === 'search' && service.value === 'nodes' ? this.data.within(view) : [];
    const extent = scenes.reduce((all, { bounds }) => all.extend(bounds), scenes[0]?.bounds.pad(0) ?? view);
    const box = {
      west: Math.max(view.getWest(), extent.getWest()),
      south: Math.max(view.getSouth(), extent.getSouth()),
      east: Math.min(view.getEast(), extent.getEast()),
      north: Math.min(view.getNorth(), extent.getNorth()),
    };
    this.data.element.open = false;
    this.area.set(boundsOf(box));
  }

  #takeZones() {
    const { form } = this.parts;
    form.elements.field_id.value = this.zones.columns[0] ?? '';
    if (this.zones.value) form.querySelector('[name=question][value=table]').click();
    if (this.zones.bounds) this.reveal(boundsOf(boxAround(this.zones.bounds)), drawnLevels);
    this.changed();
  }

  #takeClip() {
    if (this.clip.bounds) {
      const bounds = boundsOf(boxAround(this.clip.bounds));
      this.area.set(bounds);
      this.reveal(bounds, drawnLevels);
    }
    this.changed();
  }
}
