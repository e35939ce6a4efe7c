// One stream of events from the node, handed on to all who listen. Browsers open six connections to a host,
// whatever their tabs ask for.

/** Milliseconds without a sign of life, which comes each second, until the node is asked how it is. */
const silence = 1900;
/** Milliseconds that it has for its answer; with the silence before, less than 5 s. */
const patience = 2000;
/** Milliseconds between two questions to a node that does not answer. */
const pause = 1000;
/** Events of a job that are kept for listeners who come later. */
const mostKept = 500;

/** Whether an event came after another; ids are `term.number`. */
export function isAfter(id, last) {
  if (!last) return true;
  const [[term, number], [oldTerm, oldNumber]] = [id, last].map((text) => text.split('.').map(Number));
  return term === oldTerm ? number > oldNumber : term > oldTerm;
}

export class LiveHub {
  /** Nobody looks: there is no stream. Takes effect with `open()`. */
  isPaused = false;
  /** Listeners with the jobs that they watch: port → key → { job, last, names }. */
  #ports = new Map();
  #source;
  /** What the stream tells: job → { from, events }, the events that came after `from`. */
  #jobs = new Map();
  #names = new Set();
  #timer;
  /** The node is being asked how it is, or will be unless it speaks. */
  #isWatched = false;
  #change;
  #tidying;
  #tries = 0;
  #heard = 0;
  #isUp = true;
  #members;

  /** Adds a listener: whatever has `postMessage`. It is told `isUp`, `members` and the events of its jobs. */
  join(port) {
    this.#ports.set(port, new Map());
    if (this.#members) port.postMessage({ members: this.#members });
    if (!this.#isUp) port.postMessage({ isUp: false });
    if (!this.#source) this.open();
  }

  leave(port) {
    this.#ports.delete(port);
    this.#tidy();
  }

  /** Begins to tell a listener the events of a job; `watch` has the job, the last event known, the names. */
  watch(port, key, watch) {
    this.#ports.get(port)?.set(key, watch);
    const job = this.#jobs.get(watch.job);
    const isToldHere = job && (!watch.last || (job.from && !isAfter(job.from, watch.last)));
    if (isToldHere && watch.names.every((name) => this.#names.has(name))) {
      if (watch.last) for (const event of job.events) this.#pass(port, key, watch, event);
      return;
    }
    // Once for all that begins now.
    clearTimeout(this.#change);
    this.#change = setTimeout(() => this.open(), 20);
  }

  forget(port, key) {
    this.#ports.get(port)?.delete(key);
    this.#tidy();
  }

  /** Leaves out of the stream what nobody watches any more, unless somebody comes back soon. */
  #tidy() {
    clearTimeout(this.#tidying);
    this.#tidying = setTimeout(() => {
      const watched = new Set(this.#watches().map((watch) => watch.job));
      if ([...this.#jobs.keys()].some((job) => !watched.has(job))) this.open();
    }, 3000);
  }

  /** Opens the stream, anew if there is one. */
  open() {
    this.#close();
    if (this.isPaused) {
      clearTimeout(this.#timer);
      this.#isWatched = false;
      return;
    }
    const url = new URL('events', location.href);
    this.#names = new Set(['alive', 'members']);
    this.#jobs = new Map();
    for (const { job, last, names } of this.#watches()) {
      for (const name of names) this.#names.add(name);
      // From the event that the last of its listeners has; the others leave out what they know.
      const known = this.#jobs.get(job);
      if (!known || !last || (known.from && isAfter(known.from, last)))
        this.#jobs.set(job, { from: last, events: [] });
    }
    for (const [job, { from }] of this.#jobs) url.searchParams.append('job', from ? `${job}:${from}` : job);
    const source = new EventSource(url);
    for (const name of this.#names) source.addEventListener(name, (event) => this.#hear(name, event));
    source.onerror = () => {
      source.close();
      if (source !== this.#source) return;
      this.#ask();
      this.#checkSession(source);
    };
    this.#source = source;
    // The silence is the node's, and does not begin again with each stream.
    if (!this.#isWatched) this.#askIn(silence);
  }

  /** A stream does not say why it was refused, so this asks whether the session has ended. */
  async #checkSession(source) {
    const answer = await fetch('session', { signal: AbortSignal.timeout(15000) }).catch(() => undefined);
    if (answer?.status !== 401) return;
    if (source === this.#source) this.#close();
    this.#members = undefined;
    this.#tell({ isSignedOut: true });
  }

  #close() {
    clearTimeout(this.#change);
    this.#source?.close();
    this.#source = undefined;
  }

  #watches() {
    return [...this.#ports.values()].flatMap((watches) => [...watches.values()]);
  }

  #tell(message) {
    for (const port of this.#ports.keys()) port.postMessage(message);
  }

  #hear(name, event) {
    this.#heard = Date.now();
    this.#tries = 0;
    this.#askIn(silence);
    this.#reach(true);
    if (name === 'alive') return;
    const data = JSON.parse(event.data);
    if (name === 'members') {
      this.#members = data;
      this.#tell({ members: data });
    }
    const job = this.#jobs.get(data.job);
    if (!job) return;
    const news = { name, data, id: event.lastEventId };
    job.from ??= news.id;
    job.events.push(news);
    if (job.events.length > mostKept) job.from = job.events.shift().id;
    for (const [port, watches] of this.#ports)
      for (const [key, watch] of watches) if (watch.job === data.job) this.#pass(port, key, watch, news);
  }

  /** Hands an event of a job to a listener, unless that has it. */
  #pass(port, key, watch, { name, data, id }) {
    // A state for those who missed something carries the id of the last event that others have.
    const isNews = isAfter(id, watch.last) || (data.reload !== undefined && id === watch.last);
    if (!isNews) return;
    watch.last = id;
    if (watch.names.includes(name)) port.postMessage({ key, name, data, id });
  }

  #reach(isUp) {
    this.#isUp = isUp;
    this.#tell({ isUp });
  }

  #askIn(milliseconds) {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#ask(), milliseconds);
    this.#isWatched = true;
  }

  /** The stream is silent or broken: finds out whether the node answers at all, as behind a proxy that holds
   * streams back. */
  async #ask() {
    clearTimeout(this.#timer);
    const asked = Date.now();
    let isWell;
    try {
      isWell = (await fetch('healthz', { cache: 'no-store', signal: AbortSignal.timeout(patience) })).ok;
    } catch {
      isWell = false;
    }
    if (this.isPaused || this.#heard > asked) return;
    this.#reach(isWell);
    this.#tries += 1;
    if (!isWell) return this.#askIn(pause);
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.open(), Math.min(8000, 300 * this.#tries));
    this.#isWatched = false;
  }
}
