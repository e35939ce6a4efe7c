// @ts-check
// Lets a page repeat its failed requests when the live connection reports that a node has returned.
import { onMembers, onReach } from './api.js';

/** The milliseconds before each attempt. A request that breaks the connection must not repeat quickly. */
const delays = [250, 500, 1000, 2000, 4000, 8000, 15000];
/** After this many milliseconds without an attempt, the delays begin again. */
const calm = 20000;

export class Recovery {
  #attempts = 0;
  #lastAttempt = 0;
  #timer = 0;

  /**
   * @param {() => void} recover is called after this node has returned, or another one has joined
   * @param {AbortSignal} signal ends the calls
   */
  constructor(recover, signal) {
    this.recover = recover;
    this.signal = signal;
    let [wasUp, wereAlive] = [true, Infinity];
    const ends = [
      onReach((/** @type {boolean} */ isUp) => {
        if (isUp && !wasUp) this.#schedule();
        wasUp = isUp;
      }),
      onMembers((/** @type {{ members: { state: string }[] }} */ { members }) => {
        const { length } = members.filter(({ state }) => state === 'alive');
        if (length > wereAlive) this.#schedule();
        wereAlive = length;
      }),
    ];
    signal.addEventListener('abort', () => ends.forEach((end) => end()));
  }

  /** Asks for another attempt, because the node answers but is not ready. There are only a few of these. */
  repeat() {
    if (this.#attempts < delays.length) this.#schedule();
  }

  #schedule() {
    if (this.#timer) return;
    if (Date.now() - this.#lastAttempt > calm) this.#attempts = 0;
    const attempt = () => {
      [this.#timer, this.#lastAttempt] = [0, Date.now()];
      this.#attempts += 1;
      if (!this.signal.aborted) this.recover();
    };
    this.#timer = setTimeout(attempt, delays[Math.min(this.#attempts, delays.length - 1)]);
  }
}
