// @ts-check
// Opens the draft of a URL, and keeps the URL in step with the form and the map.
import { setAddress } from './address.js';
import { h, say } from './dom.js';
import { fieldsOf } from './new-again.js';
import { storedDraft, survivesReload } from './new-draft.js';
import { addressOf, linkOf, omissions, shareable, wordOf } from './new-link.js';
import { scheduleValues } from './new-schedule.js';

/** @typedef {import('./new-link.js').Link} Link */

// Safari throws after 100 changes of the URL in 30 seconds. After a burst, changes are therefore spaced.
const burst = 30;
const spacing = 500;

/**
 * Returns the values of the fields for a URL that names no job, and the link that says how they were viewed.
 * @param {string} word of the URL
 * @param {HTMLFormElement} form
 * @returns {{ values: Record<string, string[]>, link: Link }}
 */
export function openDraft(word, form) {
  if (word === 'empty') return { values: { scenes: [''] }, link: {} };
  const [stored, link] = [storedDraft(), linkOf(word)];
  const own = wordOf(stored.address?.[0]);
  // The user may have moved the map or removed layers on another page since.
  if (!link) return { values: stored, link: { ...linkOf(own), view: undefined, layers: undefined } };
  if (word === own) return { values: stored, link };
  const { inputs, question = '', without = [], schedule, omitted } = link;
  const fields = inputs ? fieldsOf(inputs, form, question) : { scenes: [''] };
  // Anybody can write a link, so the node opens the files and servers in it only after a click.
  const linked = omitted && omissions.has(omitted) ? omitted : 'yes';
  const marks = { linked: [linked], address: [addressOf(link)], without: [JSON.stringify(without)] };
  return { values: { ...fields, ...scheduleValues(schedule), ...marks }, link };
}

export class DraftAddress {
  /** Tells the reader of a link what it lacks. */
  #received = h('b', { hidden: true });
  /** Tells the author what the URL lacks. */
  #sent = h('p', { class: 'small soft link-note', role: 'status' });
  /**
   * The last valid draft, as far as a URL may hold it.
   * @type {Link}
   */
  #draft;
  /**
   * Is undefined until the form has been read.
   * @type {boolean | undefined}
   */
  #isValid;
  /** The time until which the former changes of the URL would last, had they all been spaced. */
  #spentUntil = 0;
  #timer = 0;

  /**
   * @param {Record<string, any>} parts of the page
   * @param {Link} link that the page was opened with
   * @param {() => Link} look returns the view, the choices of the preview, and the layers
   * @param {() => void} keep stores the values of the form
   */
  constructor(parts, link, look, keep) {
    this.parts = parts;
    this.look = look;
    this.keep = keep;
    this.#draft = link;
    parts.trust.before(this.#received);
    parts.estimate.before(this.#sent);
  }

  /** @param {Link | undefined} draft undefined while the form is invalid */
  follow(draft) {
    const { value: linked } = this.parts.form.elements.linked;
    this.#isValid = Boolean(draft);
    if (draft) this.#draft = shareable(draft);
    const loss = survivesReload() ? '' : 'The draft is too large to survive a reload of this page.';
    say(this.#sent, [draft && omissions.get(this.#draft.omitted), loss].join(' ').trim());
    say(this.#received, omissions.get(linked) ?? '');
    this.#received.hidden = !omissions.has(linked);
    // A link that is passed on unconfirmed still lacks the same part.
    if (omissions.has(linked)) this.#draft.omitted ??= linked;
    this.write();
  }

  /** Writes the URL now, or soon if it has changed very often. */
  write() {
    clearTimeout(this.#timer);
    if (this.#isValid === undefined) return;
    const { page, form } = this.parts;
    const omitted = this.#draft.omitted ?? (this.#isValid ? undefined : 'invalid');
    const address = addressOf({ ...this.#draft, ...this.look(), omitted });
    if (!page.isConnected || address === location.hash) return;
    const now = performance.now();
    const wait = this.#spentUntil - now - burst * spacing;
    if (wait > 0) {
      this.#timer = setTimeout(() => this.write(), wait);
      return;
    }
    this.#spentUntil = Math.max(now, this.#spentUntil) + spacing;
    setAddress(page, address, 'replace');
    // A reload recognises the stored draft by the URL that was really written.
    if (location.hash === address) form.elements.address.value = address;
    this.keep();
  }
}
