// @ts-check
// The table of nodes. A large cluster has one line for each node, which opens the node's full row.
import { columns, explanations, headings } from './cluster-columns.js';
import { memberRows } from './cluster-row.js';
import { countSteals } from './cluster-steals.js';
import { called, h, say, scrollFrame } from './dom.js';
import { look, matches, maxDetailed, reasons, searchText, severity, sorted, stateOf } from './node-list.js';

/** @typedef {import('./cluster-row.js').Member} Member */

/**
 * Sets the children of an element. Those that keep their order are not moved, because that would take their
 * focus away and cancel a click.
 * @param {HTMLElement} parent
 * @param {HTMLElement[]} children
 */
function arrange(parent, children) {
  const focused = /** @type {HTMLElement | null} */ (parent.querySelector(':focus'));
  /** @type {Set<Element>} */
  const wanted = new Set(children);
  for (const child of [...parent.children]) if (!wanted.has(child)) child.remove();
  let next = parent.firstElementChild;
  for (const child of children) {
    if (child === next) next = child.nextElementSibling;
    else parent.insertBefore(child, next);
  }
  focused?.focus({ preventScroll: true });
}

/** The single line of a node in a large cluster. */
class Line {
  isOpen = false;
  #name = h('button', { class: 'plain' });
  #chip = h('span', {});
  #reason = h('span', {});
  #figures = columns.slice(2).map((column) => ({ column, cell: h('td', { class: 'n' }) }));
  element = h(
    'tr',
    {},
    h('td', {}, this.#name),
    h('td', {}, this.#chip, ' ', this.#reason),
    this.#figures.map(({ cell }) => cell),
  );

  /** @param {() => void} toggled */
  constructor(toggled) {
    this.element.addEventListener('click', () => {
      this.isOpen = !this.isOpen;
      toggled();
    });
  }

  /** @param {Member} member */
  show(member) {
    this.element.className = `line ${look(member)} ${severity(member) === 1 ? 'impaired' : ''}`;
    Object.assign(this.element.dataset, { node: member.node, state: member.state });
    say(this.#name, called(member.node));
    this.#name.title = called(member.node);
    this.#name.setAttribute('aria-expanded', String(this.isOpen));
    this.#chip.className = `chip ${look(member)}`;
    say(this.#chip, stateOf(member));
    this.#reason.className = severity(member) ? 'troubled' : 'soft';
    this.#reason.title = reasons(member).join('; ') || (member.isSelf ? 'this node' : '');
    say(this.#reason, this.#reason.title);
    for (const { column, cell } of this.#figures) {
      const value = column.value?.(member);
      say(cell, value === undefined ? '–' : (column.format?.(value, member) ?? value));
    }
  }
}

export class MemberTable {
  /** @type {Member[]} */
  #members = [];
  #steals = countSteals([]);
  /** @type {Map<string, Line>} */
  #lines = new Map();
  /** The State column puts the nodes with trouble first. */
  #order = columns[1];
  #isReversed = false;
  #filter = h('input', {
    type: 'search',
    'aria-label': 'Filter the nodes',
    placeholder: 'Filter by name, address, state or version',
    oninput: () => this.#drawFromTop(),
  });
  #count = h('span', { class: 'small soft', role: 'status' });
  #tools = h('div', { class: 'row tools' }, this.#filter, this.#count);
  #headings = headings((column) => {
    this.#isReversed = column === this.#order && !this.#isReversed;
    this.#order = column;
    this.#drawFromTop();
  });
  #body = h('tbody', {});
  #table = h('table', { class: 'cards' }, h('thead', {}, h('tr', {}, this.#headings)), this.#body);
  #frame = scrollFrame('Nodes', this.#table);
  element = h('section', { class: 'panel member-table' }, this.#tools, this.#frame, explanations());

  /**
   * @param {Member[]} members
   * @param {import('./cluster-steals.js').Steals} steals
   */
  show(members, steals) {
    [this.#members, this.#steals] = [members, steals];
    const present = new Set(members.map(({ node }) => node));
    for (const node of this.#lines.keys()) if (!present.has(node)) this.#lines.delete(node);
    this.#draw();
  }

  #drawFromTop() {
    this.#draw();
    this.#frame.scrollTop = 0;
  }

  #draw() {
    const isLarge = this.#members.length > maxDetailed;
    this.#table.className = isLarge ? 'compact' : 'cards';
    const found = this.#members.filter((member) => !isLarge || matches(searchText(member), this.#filter.value));
    say(this.#count, `${found.length} of ${this.#members.length} nodes`);
    const direction = Boolean(this.#order.value) === this.#isReversed ? 'ascending' : 'descending';
    this.#headings.forEach((cell, index) => {
      cell.setAttribute('aria-sort', columns[index] === this.#order ? direction : 'none');
    });
    const rows = sorted(found, this.#order.value, this.#isReversed).flatMap((member) =>
      isLarge ? this.#compactRows(member) : this.#fullRows(member),
    );
    arrange(this.#body, rows);
  }

  /** @param {Member} member */
  #fullRows(member) {
    const old = this.#body.querySelector(`tr[data-node="${member.node}"]:not(.line)`);
    return memberRows(member, this.#steals, old);
  }

  /** @param {Member} member */
  #compactRows(member) {
    const line = this.#lines.get(member.node) ?? new Line(() => this.#draw());
    this.#lines.set(member.node, line);
    line.show(member);
    return [line.element, ...(line.isOpen ? this.#fullRows(member) : [])];
  }
}
