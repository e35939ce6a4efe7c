// What waits in this browser until the node has it: changed entries, and files. IndexedDB keeps it over
// reloads; a browser without one, as in some private windows, keeps it while the page is open.

const keys = { changes: 'id', files: 'key', blobs: 'key' };
/** @type {Promise<IDBDatabase | null> | undefined} */
let opening;

/** The database; null where the browser has none. */
function open() {
  opening ??= new Promise((done) => {
    let request;
    try {
      request = indexedDB.open('arbutus', 1);
    } catch {
      done(null);
      return;
    }
    request.addEventListener('upgradeneeded', () => {
      for (const [name, keyPath] of Object.entries(keys)) request.result.createObjectStore(name, { keyPath });
    });
    request.addEventListener('success', () => done(request.result));
    request.addEventListener('error', () => done(null));
  });
  return opening;
}

/** One kind of things that wait, by key. */
export class Shelf {
  /** Keys of what is on disk. */
  #stored = new Set();

  /** @param {'changes' | 'files' | 'blobs'} name */
  constructor(name) {
    this.name = name;
    this.key = keys[name];
    /** @type {Map<string, any>} */
    this.items = new Map();
  }

  /** Whether all of it survives a reload. */
  get isLasting() {
    return this.#stored.size === this.items.size;
  }

  /** Takes up what an earlier visit left, and what another tab did. */
  async load() {
    const before = new Set(this.#stored);
    const kept = new Map();
    for (const item of (await this.#run('readonly', (store) => store.getAll())) ?? [])
      kept.set(item[this.key], item);
    for (const [key, item] of kept) {
      const own = this.items.get(key);
      if (!own || own.time < item.time) this.items.set(key, item);
      this.#stored.add(key);
    }
    for (const key of before) if (!kept.has(key)) this.#forget(key);
  }

  /** Keeps an item: on disk where that is possible, and in any case while the page is open. */
  async put(item) {
    const key = item[this.key];
    this.items.set(key, item);
    const isKept = (await this.#run('readwrite', (store) => store.put(item))) !== undefined;
    if (isKept) this.#stored.add(key);
    else this.#stored.delete(key);
  }

  /** @param {string} key */
  async delete(key) {
    this.#forget(key);
    await this.#run('readwrite', (store) => store.delete(key));
  }

  #forget(key) {
    this.items.delete(key);
    this.#stored.delete(key);
  }

  /** What the database answers; undefined when it has no room, or there is none. */
  async #run(mode, work) {
    const database = await open();
    if (!database) return undefined;
    return new Promise((done) => {
      const transaction = database.transaction(this.name, mode);
      const request = work(transaction.objectStore(this.name));
      transaction.addEventListener('complete', () => done(request.result));
      transaction.addEventListener('abort', () => done(undefined));
    });
  }
}

/** An id for something new; `crypto.randomUUID` exists over TLS only. */
export function newID() {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  bytes[6] = (bytes[6] & 0x0f) | 0x40;
  bytes[8] = (bytes[8] & 0x3f) | 0x80;
  const digits = [...bytes].map((byte) => byte.toString(16).padStart(2, '0')).join('');
  return digits.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}
