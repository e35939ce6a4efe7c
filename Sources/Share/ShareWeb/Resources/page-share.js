// The page *Data share*: what people added to the map, in a list and on the map, and more of it.
import { say, styles } from './dom.js';
import { ask, onReach } from './api.js';
import { makeMap } from './basemap.js';
import { downloadAddress, entries, versionsOf } from './share-entries.js';
import { newFeature, takeFiles } from './share-files.js';
import { openDraft } from './share-form.js';
import { Layers } from './share-layers.js';
import { buildPage } from './share-layout.js';
import { EntryList } from './share-list.js';
import { Markers } from './share-markers.js';
import { newsOf, waitingView } from './share-news.js';
import { outbox } from './share-outbox.js';
import { Side } from './share-side.js';
import { Tools } from './share-tools.js';

const refreshEvery = 30000;
const numbers = new Intl.NumberFormat();
const databases = {
  connected: 'Shared entries are also stored in the team’s database.',
  away: 'The team’s database does not answer. Shared entries will be sent when it is back.',
};

/** The view of the map outlives a visit. */
const memory = { view: null };

/** The page, as long as it is shown. */
class DataShare {
  #ends = new AbortController();

  constructor(parts) {
    this.parts = parts;
    const { map, list, pictures } = parts;
    this.map = makeMap(map);
    if (memory.view) this.map.setView(...memory.view, { animate: false });
    this.markers = new Markers(this.map);
    this.layers = new Layers(this.map, pictures);
    this.list = new EntryList(list, (item) => this.side.open(item.id, true));
    this.side = new Side(this);
    this.tools = new Tools(this.map, parts, (geometry) =>
      this.side.edit(newFeature(geometry, this.owner), []),
    );
    parts.name.value = localStorage.getItem('arbutus.name') ?? '';
    parts.shared.checked = localStorage.getItem('arbutus.shares') === 'true';
    this.#listen();
  }

  get owner() {
    return { creator: this.parts.name.value.trim(), shared: this.parts.shared.checked };
  }

  #listen() {
    const { filter, name, shared, upload, page } = this.parts;
    const { signal } = this.#ends;
    this.map.on('moveend', () => {
      memory.view = [this.map.getCenter(), this.map.getZoom()];
      if (filter.elements.view.checked) this.show();
    });
    this.map.on('click', (event) => this.#tap(event));
    filter.addEventListener('input', () => this.show());
    filter.addEventListener('submit', (event) => event.preventDefault());
    name.addEventListener('change', () => this.remember(this.owner));
    shared.addEventListener('change', () => this.remember(this.owner));
    upload.addEventListener('change', () => {
      this.take([...upload.files]);
      upload.value = '';
    });
    page.addEventListener('dragover', (event) => event.preventDefault());
    page.addEventListener('drop', (event) => {
      event.preventDefault();
      this.take([...event.dataTransfer.files]);
    });
    outbox.addEventListener('change', () => this.#arrange(), { signal });
    outbox.addEventListener('progress', () => this.#follow(), { signal });
    outbox.addEventListener('accepted', ({ detail }) => this.#accept(detail), { signal });
    outbox.addEventListener('imported', ({ detail }) => this.#welcome(detail), { signal });
    addEventListener('themechange', () => this.markers.draw(), { signal });
  }

  /** Keeps the reader's name, and whether new entries are shared. */
  remember({ creator, shared }) {
    this.parts.name.value = creator;
    this.parts.shared.checked = shared;
    localStorage.setItem('arbutus.name', creator);
    localStorage.setItem('arbutus.shares', String(shared));
    this.show();
  }

  /** Loads what there is, and follows what changes. */
  async begin() {
    const draft = openDraft();
    await outbox.begin();
    if (this.#ends.signal.aborted) return;
    this.#arrange();
    if (draft) this.side.edit(draft.feature, draft.versions);
    const forget = onReach((isUp) => isUp && this.refresh());
    this.#ends.signal.addEventListener('abort', forget);
    this.timer = setInterval(() => document.hidden || this.refresh(), refreshEvery);
  }

  async refresh() {
    if (this.isAsking) return;
    this.isAsking = true;
    const changed = () => {
      this.show();
      this.#follow();
    };
    try {
      const { database, message, creatorLimit } = await ask('/share');
      if (creatorLimit) this.parts.name.maxLength = creatorLimit;
      say(this.parts.status, message || databases[database] || '');
      await (entries.items.length ? entries.refresh(changed) : entries.load(changed));
      this.show();
      // The first visit begins where the entries are.
      if (!memory.view) this.look(entries.items);
    } catch (error) {
      // The list stays as it was; the frame says that the node does not answer.
      if (error.status) say(this.parts.status, error.message);
      this.show();
    }
    this.isAsking = false;
  }

  // MARK: List and map

  filter() {
    const { whose, q, kind, from, to, view } = this.parts.filter.elements;
    const bounds = this.map.getBounds();
    const box = [bounds.getWest(), bounds.getSouth(), bounds.getEast(), bounds.getNorth()];
    return {
      whose: whose.value,
      me: this.owner.creator,
      q: q.value.trim(),
      kind: kind.value,
      from: from.value,
      to: to.value,
      box: view.checked ? box : undefined,
    };
  }

  show() {
    if (this.#ends.signal.aborted) return;
    const filter = this.filter();
    const found = entries.filtered(filter);
    this.list.show(found);
    this.markers.show(found);
    this.#offerRemoval(found.filter(({ feature }) => feature.properties.creator === filter.me));
    const count = numbers.format(found.length);
    const all = Math.max(entries.items.length, entries.matched);
    const text = found.length === all ? count : `${count} of ${numbers.format(all)}`;
    say(this.parts.count, `${text} ${all === 1 ? 'entry' : 'entries'}`);
    for (const link of this.parts.page.querySelectorAll('a[data-format]')) {
      link.href = downloadAddress(link.dataset.format, filter);
    }
  }

  /** Lets the reader delete what is listed, if it is the reader's. The second press means it. */
  #offerRemoval(items) {
    const { remove } = this.parts;
    const mine = items.length === 1 ? 'my entry' : `my ${numbers.format(items.length)} entries`;
    const text = `Delete ${mine} listed below`;
    remove.hidden = !items.length;
    if (remove.dataset.text === text) return;
    remove.dataset.text = text;
    say(remove, text);
    let isSure = false;
    remove.onclick = async () => {
      if (isSure) for (const { feature } of items) await outbox.remove(feature, versionsOf(feature));
      isSure = !isSure;
      say(remove, isSure ? 'Press again to delete them for everybody' : text);
    };
  }

  /** What waits changed. */
  #arrange() {
    entries.arrange();
    this.show();
    this.#follow();
  }

  /** Keeps in step what shows how things that wait stand. */
  #follow() {
    waitingView(this.parts.waiting, (id) => this.side.open(id, true));
    this.side.follow();
  }

  #accept({ id, feature }) {
    if (feature) entries.take([feature]);
    else entries.forget(id);
    this.#arrange();
  }

  #welcome(report) {
    entries.take(report.entries);
    this.show();
    this.parts.news.append(newsOf(report));
    const ids = new Set(report.entries.map(({ id }) => id));
    this.look(entries.items.filter(({ id }) => ids.has(id)));
  }

  #tap({ latlng, containerPoint }) {
    if (this.tools.tap(latlng)) return;
    if (this.side.form) {
      this.side.form.tap(latlng);
      return;
    }
    const mark = this.markers.at(containerPoint);
    if (!mark) return;
    const [first] = mark.items;
    if (mark.items.length === 1 || this.map.getZoom() >= this.map.getMaxZoom()) {
      // Of many at one place each press opens the next one.
      const next = mark.items.findIndex(({ id }) => id === this.side.id) + 1;
      this.side.open((mark.items[next] ?? first).id, false);
    } else this.look(mark.items);
  }

  /** Moves the map to entries. @param {import('./share-entries.js').Item[]} items */
  look(items) {
    const boxes = items.map(({ bbox }) => bbox).filter((box) => !Number.isNaN(box[0]));
    if (!boxes.length) return;
    const side = (place, choose) => boxes.reduce((most, box) => choose(most, box[place]), boxes[0][place]);
    const [south, west] = [side(1, Math.min), side(0, Math.min)];
    const [north, east] = [side(3, Math.max), side(2, Math.max)];
    const corners = [
      [south, west],
      [north, east],
    ];
    this.map.fitBounds(corners, {
      padding: [60, 60],
      maxZoom: Math.max(14, this.map.getZoom() + 2),
      animate: false,
    });
  }

  /** Takes files that were chosen or dropped. */
  async take(files) {
    const { fileProblem, name } = this.parts;
    if (!this.owner.creator) {
      say(fileProblem, 'Enter your name first; it is shown with your entries.');
      name.focus();
      return;
    }
    const { lat, lng } = this.map.getCenter().wrap();
    const problem = await takeFiles(files, this.owner, {
      save: (feature) => outbox.save(feature, []),
      edit: (feature) => this.side.edit(feature, []),
      middle: () => ({ type: 'Point', coordinates: [Number(lng.toFixed(6)), Number(lat.toFixed(6))] }),
      askForBox: (text, take) => this.tools.askForBox(text, take),
    });
    say(fileProblem, problem);
  }

  close() {
    this.#ends.abort();
    clearInterval(this.timer);
    this.side.close();
    this.list.close();
    this.map.remove();
  }
}

/** Lets the page open without a connection, where browsers allow it: over https, or at localhost. */
async function stayReady() {
  if (!navigator.serviceWorker || navigator.serviceWorker.controller) return;
  try {
    await navigator.serviceWorker.register('offline.js');
    const { active } = await navigator.serviceWorker.ready;
    active.postMessage(performance.getEntriesByType('resource').map(({ name }) => name));
  } catch {
    // A browser that keeps nothing shows the page all the same.
  }
}

export async function show(main) {
  await Promise.all([styles('new.css'), styles('share.css')]);
  main.classList.add('full');
  const parts = buildPage();
  main.append(parts.page);
  const page = new DataShare(parts);
  page.begin();
  stayReady();
  return () => page.close();
}
