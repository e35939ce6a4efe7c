// @ts-check
// Loads the catalogues and the scenes on the nodes for the form, and revives the page when a node returns.
import { h, say } from './dom.js';
import { Recovery } from './recovery.js';

export class NodeLists {
  /** Whether the catalogues are listed. */
  isLoaded = false;

  /**
   * @param {import('./page-new.js').NewJob} page
   * @param {string | undefined} service the catalogue of the draft that the page was opened with
   * @param {() => void} changed
   * @param {AbortSignal} signal says that the page is closed
   */
  constructor(page, service, changed, signal) {
    this.page = page;
    this.service = service;
    this.changed = changed;
    this.signal = signal;
    this.recovery = new Recovery(() => this.#recover(), signal);
    this.loading = this.#load();
  }

  async #load() {
    const { place, search, parts } = this.page;
    const { service, cloud, form } = parts;
    const hadScenes = place.data.scenes.length > 0;
    await Promise.all([this.isLoaded || search.listServices(this.service), place.data.load()]);
    if (this.signal.aborted) return;
    if (!this.isLoaded && service.length) this.#accept();
    if (!this.isLoaded || !place.data.isWhole) this.recovery.repeat();
    if (!hadScenes) {
      // Any limit would leave out the scenes that declare no cloud cover.
      const isUndeclared = place.data.scenes.some((one) => one.cloud === undefined);
      const isUsual = !this.service && service.value === 'nodes' && cloud.value === cloud.defaultValue;
      if (isUndeclared && isUsual) cloud.value = '100';
      place.presentData(form.elements.way.value === 'search');
    }
    this.changed();
  }

  /** Takes the catalogues as listed, and says if the draft's is not among them. */
  #accept() {
    const { service, findProblem, trust, obstacle } = this.page.parts;
    this.isLoaded = true;
    say(findProblem, '');
    // The URL of a catalogue is one of the other options, which override the list.
    if (!this.service || this.service.includes('/') || service.value === this.service) return;
    const note = `This node has no catalogue “${this.service}”, so the form has chosen another one.`;
    trust.before(h('b', {}, note));
    say(obstacle, note);
  }

  /** Repeats what has failed, and what depends on the scenes that a node has brought. It starts no job. */
  async #recover() {
    const { place, search, preview, estimate, entered, layers, parts } = this.page;
    await this.loading;
    const known = place.data.scenes.length;
    await (this.loading = this.#load());
    if (this.signal.aborted) return;
    const isOutdated = parts.service.value === 'nodes' && place.data.scenes.length !== known;
    // The next update then asks for the same image again.
    if (isOutdated) preview.suspend('');
    if (parts.list.querySelector('.thumb.none')) this.page.unlistScenes();
    place.clip.offer();
    for (const part of [preview, estimate, entered, layers]) part.retry();
    if (parts.findProblem.textContent || (isOutdated && search.answer)) search.find();
    this.changed();
  }
}
