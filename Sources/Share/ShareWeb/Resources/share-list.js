// A list of any length: only the rows in view are elements. Arrow keys move in it, Enter opens.
import { h, icon } from './dom.js';
import { kindOf } from './share-entries.js';

const rowHeight = 60;
/** Rows that are drawn above and below the view. */
const spare = 6;
export const kinds = { point: 'Point', line: 'Line', area: 'Area', overlay: 'Overlay' };

const days = new Intl.DateTimeFormat([], { dateStyle: 'medium' });
/** A day as people here write it. */
export const dayOf = (date) => (date ? days.format(new Date(`${date.slice(0, 10)}T12:00:00`)) : '');

/** What is special about an entry now; empty when nothing is. */
function stateOf({ feature, waits }) {
  if (waits?.problem) return 'Refused';
  if (waits) return 'Waiting';
  return feature.properties.others?.length ? 'Two versions' : '';
}

/** The list of entries. */
export class EntryList {
  /** @type {import('./share-entries.js').Item[]} */
  #items = [];
  #active = -1;
  /** @type {Map<import('./share-entries.js').Item, HTMLElement>} */
  #drawn = new Map();

  /**
   * @param {HTMLElement} element an empty element that scrolls
   * @param {(item: import('./share-entries.js').Item) => void} open
   */
  constructor(element, open) {
    Object.assign(this, { element, open });
    this.rows = h('div', { class: 'rows', role: 'presentation' });
    element.append(this.rows);
    element.addEventListener('scroll', () => this.#draw(), { passive: true });
    element.addEventListener('keydown', (event) => this.#press(event));
    element.addEventListener('click', (event) => {
      const row = event.target.closest('[role=option]');
      if (!row) return;
      this.#active = Number(row.dataset.place);
      open(this.#items[this.#active]);
    });
    this.size = new ResizeObserver(() => this.#draw());
    this.size.observe(element);
  }

  /** @param {import('./share-entries.js').Item[]} items */
  show(items) {
    const id = this.#items[this.#active]?.id;
    this.#items = items;
    this.#active = id ? items.findIndex((item) => item.id === id) : -1;
    this.rows.style.height = `${items.length * rowHeight}px`;
    this.#draw();
  }

  /** Marks an entry and scrolls to it. @param {string} id */
  choose(id) {
    this.#go(this.#items.findIndex((item) => item.id === id));
  }

  close() {
    this.size.disconnect();
  }

  #press(event) {
    const page = Math.max(1, Math.floor(this.element.clientHeight / rowHeight) - 1);
    const steps = {
      ArrowDown: 1,
      ArrowUp: -1,
      PageDown: page,
      PageUp: -page,
      Home: -Infinity,
      End: Infinity,
    };
    if (event.key === 'Enter' || event.key === ' ') {
      if (this.#items[this.#active]) this.open(this.#items[this.#active]);
    } else if (event.key in steps && this.#items.length) {
      this.#go(Math.max(0, Math.min(this.#items.length - 1, this.#active + steps[event.key])));
    } else return;
    event.preventDefault();
  }

  #go(place) {
    this.#active = place;
    const top = place * rowHeight;
    const { scrollTop, clientHeight } = this.element;
    if (place >= 0 && top < scrollTop) this.element.scrollTop = top;
    else if (top + rowHeight > scrollTop + clientHeight)
      this.element.scrollTop = top + rowHeight - clientHeight;
    this.#draw();
  }

  #draw() {
    const { scrollTop, clientHeight } = this.element;
    const first = Math.max(0, Math.floor(scrollTop / rowHeight) - spare);
    const last = Math.min(this.#items.length, Math.ceil((scrollTop + clientHeight) / rowHeight) + spare);
    const drawn = new Map();
    for (let place = first; place < last; place += 1) {
      const item = this.#items[place];
      // A row that is replaced while it is pressed would not hear the click.
      const old = this.#drawn.get(item);
      const row = old?.dataset.place === String(place) ? old : this.#row(item, place);
      row.setAttribute('aria-selected', String(place === this.#active));
      row.setAttribute('aria-setsize', String(this.#items.length));
      drawn.set(item, row);
      if (row !== old) this.rows.append(row);
    }
    for (const [item, row] of this.#drawn) if (drawn.get(item) !== row) row.remove();
    this.#drawn = drawn;
    // A screen reader is told of the active row while that is there.
    const active = this.#active >= first && this.#active < last;
    if (active) this.element.setAttribute('aria-activedescendant', `entry-${this.#active}`);
    else this.element.removeAttribute('aria-activedescendant');
  }

  #row(item, place) {
    const { name, creator, shared, photos } = item.feature.properties;
    const kind = kindOf(item.feature);
    const state = stateOf(item);
    const details = [
      dayOf(item.date),
      creator,
      shared && 'shared',
      photos?.length && `${photos.length} photo${photos.length > 1 ? 's' : ''}`,
    ];
    return h(
      'div',
      {
        id: `entry-${place}`,
        role: 'option',
        class: 'entry',
        data: { place },
        'aria-posinset': String(place + 1),
        style: { top: `${place * rowHeight}px` },
      },
      h('span', { class: `kind ${shared ? 'shared' : 'mine'}`, title: kinds[kind] }, icon(kind)),
      h('b', {}, name || 'Untitled'),
      h('span', { class: 'small soft' }, details.filter(Boolean).join(' · ')),
      state && h('span', { class: 'state' }, state),
    );
  }
}
