// What the form of the page *New mosaic* says, as the API's request.
import { modelsOf } from './new-models.js';
import { asksFormula } from './new-question.js';
import { tableRules } from './new-rules.js';

/** The fields of the form, read when they are needed. */
export class FormRequest {
  /**
   * @param {HTMLFormElement} form
   * @param {import('./new-area.js').AreaPicker} area
   * @param {Record<'fields' | 'clip', import('./new-polygons.js').PolygonPicker>} polygons
   * @param {import('./new-rules.js').Rules} rules
   */
  constructor(form, area, polygons, rules) {
    Object.assign(this, { form, area, polygons, rules });
  }

  #text(name) {
    return this.form.elements[name].value.trim();
  }

  /** Whether scenes are searched, and not typed. */
  get isSearch() {
    return this.form.querySelector('input[name=way]:checked').value === 'search';
  }

  /** Options for which the form has no field. */
  get #further() {
    try {
      return { ...JSON.parse(this.#text('further') || '{}') };
    } catch {
      throw new Error('Write the other options as JSON, such as {"inset": 10}.');
    }
  }

  /** What the mosaic shows: indices, and formulas where there are any. */
  #shown() {
    const { rgb, lets = this.rules.value('lets'), indices = asksFormula(this.form) ? [] : new FormData(this.form).getAll('index') } = this.#further;
    const expressions = this.rules.value('expressions');
    if (!indices.length && !expressions && !rgb && !lets) throw new Error(asksFormula(this.form) ? 'Enter an expression.' : 'Choose at least one index.');
    const models = modelsOf(this.form);
    return { indices, ...(expressions && { expressions }), ...(lets && { lets }), ...(models && { models }) };
  }

  #bbox() {
    const box = this.area.value();
    return box && [box.west, box.south, box.east, box.north];
  }

  /**
   * The part that decides which scenes a search finds.
   * @returns {{ search: object, bbox: number[], indices: string[], expressions?: object[] }}
   * @throws {Error} a sentence that says what is missing
   */
  search() {
    const bbox = this.#bbox();
    if (!bbox) throw new Error('Draw a box on the map, or enter the bounding box.');
    const [from, to] = [this.#text('from'), this.#text('to')];
    if (from && to && from > to) throw new Error('The start date is after the end date.');
    const search = { stac: this.#text('service'), max_cloud: Number(this.#text('cloud')) };
    if (search.max_cloud === 100) delete search.max_cloud;
    if (from || to) search.datetime = `${from || '..'}/${to || '..'}`;
    return { bbox, ...this.#shown(), ...this.#further, search: { ...search, ...this.#further.search } };
  }

  /**
   * The whole request.
   * @param {{ search: object, found: object[] }} chosen what a search found, where scenes are searched
   * @returns {object}
   * @throws {Error} a sentence that says what is missing
   */
  whole(chosen) {
    const result = { ...this.#shown(), ...this.rules.values(), ...this.#further };
    const bbox = this.#bbox();
    const [fields, clip] = [result.fields ?? this.polygons.fields.value, this.polygons.clip.value];
    if (!fields && this.form.elements.question.value === 'table')
      throw new Error('Zonal statistics need zones. Draw them, or upload a file.');
    if (fields && clip)
      throw new Error('Zonal statistics cannot be clipped. Remove either the zones or the clip polygons.');
    // The area around the fields decides, which may be a bit larger than the box.
    if (fields) result.fields = fields;
    else if (bbox) result.bbox = bbox;
    if (!fields) for (const name of tableRules) delete result[name];
    if (clip) result.clip = clip;
    if (!this.isSearch) return { ...result, scenes: this.#paths() };
    if (!chosen.found.length) throw new Error('Select at least one scene.');
    return { ...result, ...chosen };
  }

  /** Typed paths, a line each. */
  #paths() {
    const paths = this.#text('scenes')
      .split('\n')
      .map((line) => line.trim())
      .filter(Boolean);
    if (paths.length) return paths;
    throw new Error('Enter at least one scene: the path of a SAFE folder, a folder of bands, or a raster.');
  }
}
