// Changes on their way to the node: each waits in this browser until the node has it, also while other pages
// are shown.
import { ask, Failure, onReach } from './api.js';
import { sendChange, sendImport } from './share-send.js';
import { Shelf } from './share-store.js';
import { upload } from './share-upload.js';

/** Refusals that pass: no answer, a busy or starting node, a token that was not given. */
const passing = new Set([0, 401, 408, 429, 502, 503, 504]);
const retryAfter = 15000;
const day = 86400000;
const unclear =
  'The connection was lost during the import. Try again: entries that arrived are not added twice.';
/** Tells the other pages of the web UI that something waits. */
const waitingKey = 'arbutus.waiting';

/** Keys of the files that a change takes along. @param {import('./share-send.js').Change} [change] */
export function filesOf(change) {
  return [change?.feature, change?.earlier]
    .flatMap((feature) => [...(feature?.properties.photos ?? []), feature?.properties.overlay])
    .map((part) => part?.upload)
    .filter(Boolean);
}

/**
 * Tells `change` when what waits changed, `progress` as files advance, `accepted` for each entry, `imported`
 * for each file of entries.
 */
class Outbox extends EventTarget {
  #changes = new Shelf('changes');
  #files = new Shelf('files');
  #blobs = new Shelf('blobs');
  /** What this browser's own changes made of versions, so that an edit begun before follows them. */
  #successors = new Map();
  /** Digests of files that were sent: a form that is open may still name them by their keys. */
  #digests = new Map();
  #isSending = false;
  #isWanted = false;
  #timer = 0;
  #begun;
  /** Why nothing is sent now; empty while it is. */
  obstacle = '';

  /** Whether what waits survives when the page is closed. */
  get isLasting() {
    return this.#shelves.every((shelf) => shelf.isLasting);
  }

  get #shelves() {
    return [this.#changes, this.#files, this.#blobs];
  }

  #load() {
    return Promise.all(this.#shelves.map((shelf) => shelf.load()));
  }

  /** @returns {import('./share-send.js').Change[]} oldest first */
  get changes() {
    return [...this.#changes.items.values()].sort((a, b) => a.time - b.time);
  }

  /** @returns {import('./share-upload.js').Transfer[]} */
  get files() {
    return [...this.#files.items.values()];
  }

  /** @param {string} id */
  change(id) {
    return this.#changes.items.get(id);
  }

  /** @param {string} key */
  file(key) {
    return this.#files.items.get(key);
  }

  /** @param {string} key */
  blob(key) {
    return this.#blobs.items.get(key)?.blob;
  }

  /** Takes up what an earlier visit left. */
  begin() {
    this.#begun ??= this.#begin();
    return this.#begun;
  }

  async #begin() {
    await this.#load();
    // Files whose entry was never saved; a recent one may belong to a form that is open.
    const needed = new Set(this.changes.flatMap(filesOf));
    for (const { key, purpose, time } of this.files) {
      if (purpose !== 'import' && !needed.has(key) && time < Date.now() - day) await this.#drop(key);
    }
    onReach((isUp) => isUp && this.send());
    addEventListener('online', () => this.send());
    this.#tell();
  }

  /**
   * Keeps an entry, new or changed, and sends it as soon as the node answers.
   * @param {object} feature
   * @param {string[]} versions that it replaces
   */
  async save(feature, versions) {
    await this.#put({ id: feature.id, what: 'save', feature, versions });
  }

  /** Deletes an entry here, and at the node as soon as it answers. */
  async remove(feature, versions) {
    const waiting = this.change(feature.id);
    const isUnknown = waiting && !waiting.versions.length && !waiting.isTried && !waiting.earlier;
    if (isUnknown) await this.discard(feature.id);
    else await this.#put({ id: feature.id, what: 'delete', feature, versions });
  }

  async #put(change) {
    const before = this.change(change.id);
    if (before) {
      // The node may have what was tried, without an answer so far: then this comes after that.
      change.earlier = before.earlier ?? (before.isTried ? before.feature : undefined);
      change.versions = before.versions;
    } else {
      let latest = change.versions.join() || change.id;
      while (this.#successors.has(latest)) latest = this.#successors.get(latest);
      if (latest !== change.id) change.versions = latest.split(',');
    }
    await this.#changes.put({ ...change, time: Date.now() });
    if (before) await this.#dropFiles(before);
    this.#tell();
    this.send();
  }

  /**
   * Keeps a file until an entry's change or an import has taken it to the node.
   * @param {import('./share-upload.js').Transfer} transfer
   * @param {Blob} blob
   */
  async add(transfer, blob) {
    await this.#files.put(transfer);
    await this.#blobs.put({ key: transfer.key, blob });
    this.#tell();
    if (transfer.purpose === 'import') this.send();
  }

  /** Gives a transfer its file again, after the page was closed. */
  async supply(key, blob) {
    await this.add({ ...this.file(key), problem: undefined }, blob);
    for (const change of this.changes) if (filesOf(change).includes(key)) await this.retry(change.id);
  }

  /** Forgets a change that the node does not have. */
  async discard(id) {
    const change = this.change(id);
    await this.#changes.delete(id);
    await this.#dropFiles(change);
    this.#tell();
  }

  /** Forgets a file that was to be imported. */
  async discardFile(key) {
    await this.#drop(key);
    this.#tell();
  }

  async #drop(key) {
    await this.#files.delete(key);
    await this.#blobs.delete(key);
  }

  /** Sends a refused change or file again. */
  async retry(key) {
    delete (this.change(key) ?? this.file(key)).problem;
    this.#tell();
    await this.send();
  }

  /** Sends all that waits, one after the other; later calls join in. */
  async send() {
    this.#isWanted = true;
    if (this.#isSending) return;
    this.#isSending = true;
    clearTimeout(this.#timer);
    await this.#load();
    try {
      while (this.#isWanted) {
        this.#isWanted = false;
        for (const change of this.changes) if (!change.problem) await this.#sendOne(change);
        for (const file of this.files)
          if (file.purpose === 'import' && !file.problem) await this.#import(file);
      }
      this.obstacle = '';
    } catch (error) {
      // When nothing answers, the frame of the page says so.
      this.obstacle = error.status ? error.message : '';
      // A token that the reader did not give is asked for when they say so.
      if (error.status !== 401) this.#timer = setTimeout(() => this.send(), retryAfter);
    }
    this.#isSending = false;
    this.#tell();
  }

  async #sendOne(change) {
    const next = change.earlier ? { ...change, what: 'save', feature: change.earlier } : change;
    try {
      if (next === change && !change.isTried) {
        change.isTried = true;
        await this.#changes.put(change);
      }
      const feature = await sendChange(next, (key) => this.#upload(key));
      if (feature) this.#follow(next, feature.properties.version);
      const later = this.change(change.id);
      if (later === next) await this.#changes.delete(change.id);
      else if (later) {
        // What was edited since replaces what the node has now.
        await this.#changes.put({
          ...later,
          versions: feature ? [feature.properties.version] : [],
          earlier: undefined,
        });
        this.#isWanted = true;
      }
      await this.#dropFiles(next);
      this.dispatchEvent(new CustomEvent('accepted', { detail: { id: change.id, feature } }));
    } catch (error) {
      if (passing.has(error.status)) throw error;
      const later = this.change(change.id);
      const isLast = later === next;
      if (isLast) Object.assign(later, { problem: error.message, isTried: false });
      if (later) await this.#changes.put(isLast ? later : { ...later, earlier: undefined });
      this.#isWanted ||= !isLast;
    }
    this.#tell();
  }

  #follow({ id, versions }, version) {
    this.#successors.set(versions.join() || id, version);
    // A change that was taken back leads to what was before.
    this.#successors.delete(version);
  }

  /** The digest of a file that a change takes along. */
  async #upload(key) {
    if (this.#digests.has(key)) return this.#digests.get(key);
    const transfer = this.file(key);
    const digest = await upload(transfer, this.#whole(key), async () => {
      await this.#files.put(transfer);
      this.dispatchEvent(new Event('progress'));
    });
    this.#digests.set(key, digest);
    return digest;
  }

  /** The bytes of a file; a page that was closed has lost those that the browser had no room for. */
  #whole(key) {
    const blob = this.blob(key);
    if (blob) return blob;
    throw new Failure(
      400,
      `${this.file(key)?.name ?? 'A file'} is no longer in this browser. Choose it again.`,
    );
  }

  /** After a lost answer the user decides, because an import with `again` would add its entries twice. */
  async #import(file) {
    await ask('/share');
    let problem = unclear;
    if (!file.isTried) {
      await this.#files.put(Object.assign(file, { isTried: true }));
      try {
        const blob = this.#whole(file.key);
        const answer = await sendImport(file, blob);
        await this.#drop(file.key);
        const again = () => this.add({ ...file, again: true, isTried: false, time: Date.now() }, blob);
        this.dispatchEvent(new CustomEvent('imported', { detail: { name: file.name, again, ...answer } }));
        return;
      } catch (error) {
        if (error.status) problem = error.message;
      }
    }
    await this.#files.put(Object.assign(file, { problem, isTried: false }));
    this.#tell();
  }

  /** Forgets the files of a change that is done, unless a later one of the same entry has them too. */
  async #dropFiles(change) {
    const needed = new Set(filesOf(this.change(change.id)));
    for (const key of filesOf(change)) if (!needed.has(key)) await this.#drop(key);
  }

  #tell() {
    const isWaiting = this.changes.length > 0 || this.files.some(({ purpose }) => purpose === 'import');
    if (isWaiting) localStorage.setItem(waitingKey, 'yes');
    else localStorage.removeItem(waitingKey);
    this.dispatchEvent(new Event('change'));
  }
}

/** The one outbox of this page. */
export const outbox = new Outbox();
