// @ts-check
// Requests the previews of a draft: after a pause, first coarse and then sharp, and only for the latest edit.

/**
 * The response of `/processes/mosaic/preview` for an image.
 * @typedef {object} Preview
 * @property {string[]} outputs
 * @property {string} output
 * @property {string[]} periods
 * @property {string} [period]
 * @property {import('./legend.js').Index} legend
 * @property {string[]} dates
 * @property {string[]} approximate the reasons why the image may differ from the job's
 * @property {number} scale
 * @property {number[]} bbox
 * @property {string} image a PNG in base64
 * @property {import('./histogram.js').Bars} [histogram]
 * @property {import('./preview-numbers.js').Numbers} [numbers]
 * @property {boolean} isOverTime
 * @property {any} [point] the values of a pixel, which replace the image
 *
 * @typedef {{ inputs: Record<string, any>, view: Record<string, any>, zones?: object }} Query
 * @typedef {Error & { status?: number }} Failure
 *
 * @typedef {object} Callbacks
 * @property {(query: Query, signal: AbortSignal) => Promise<Preview>} send
 * @property {(preview: Preview, query: Query, isFinal: boolean) => void} show
 * @property {(error: Failure) => void} fail
 * @property {(milliseconds: number) => Promise<void>} wait
 */

/** The milliseconds without an edit before a request is sent. */
const pause = 250;
/** The milliseconds before each new attempt, if the node is busy or received two requests out of order. */
const retryDelays = [500, 2000, 5000];

export class PreviewLoader {
  #running = new AbortController();

  /** @param {Callbacks} callbacks */
  constructor(callbacks) {
    this.callbacks = callbacks;
  }

  cancel() {
    this.#running.abort();
  }

  /**
   * Loads a preview in place of the one that is being loaded.
   * @param {Query} query
   * @param {boolean} startsCoarse
   */
  async load(query, startsCoarse) {
    this.cancel();
    const { signal } = (this.#running = new AbortController());
    const { wait, show, fail } = this.callbacks;
    try {
      await wait(pause);
      for (const coarse of startsCoarse ? [true, false] : [false]) {
        const sent = this.#send({ ...query, view: { ...query.view, coarse } }, signal, retryDelays);
        const preview = await sent.catch((error) => {
          // The few dates of a coarse image may miss a view that other dates cover.
          if (!coarse || error.status !== 404) throw error;
        });
        signal.throwIfAborted();
        if (!preview) continue;
        // The coarse image of a small area already has the full resolution.
        const isFinal = !coarse || (preview.scale === 1 && !preview.approximate.length);
        show(preview, query, isFinal);
        if (isFinal) return;
      }
    } catch (error) {
      if (!signal.aborted) fail(/** @type {Failure} */ (error));
    }
  }

  /**
   * @param {Query} query
   * @param {AbortSignal} signal
   * @param {number[]} delays before the remaining attempts
   * @returns {Promise<Preview>}
   */
  async #send(query, signal, delays) {
    signal.throwIfAborted();
    try {
      return await this.callbacks.send(query, signal);
    } catch (error) {
      const { status } = /** @type {Failure} */ (error);
      // An edit may have removed the chosen period or output.
      const choice = status === 400 && ['period', 'output'].find((name) => query.view[name]);
      if (choice)
        return this.#send({ ...query, view: { ...query.view, [choice]: undefined } }, signal, delays);
      if ((status !== 409 && status !== 503) || !delays.length) throw error;
      await this.callbacks.wait(delays[0]);
      return this.#send(query, signal, delays.slice(1));
    }
  }
}
