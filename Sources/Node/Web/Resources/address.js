// @ts-check
// Writes the fragment of the URL for all pages, so that a page that is being left cannot overwrite the new one.
//
// A link changes the URL at once, but `hashchange` follows in a later task. In between, the old page is still
// in the document and receives events, such as the end of a movement of its map.

/** The URL that the displayed page was opened with, or that it wrote last. */
let displayed = '';

/**
 * Allows the page that opens next to change the URL. The router calls this only after it has removed the old
 * page, because closing a map that moves also ends its movement.
 */
export function acceptAddress() {
  displayed = location.href;
}

/**
 * Changes the fragment of the URL, unless the user has left the calling page or is leaving it.
 * @param {Element | null} element any element that stays in the document as long as the calling page does
 * @param {string} hash such as `#/jobs`
 * @param {'replace' | 'open' | 'reload'} mode `replace` keeps the page and its entry in the browser's history,
 *   `open` acts as a link does, and `reload` also loads the document again
 */
export function setAddress(element, hash, mode) {
  if (!element?.isConnected || location.href !== displayed) return;
  switch (mode) {
    case 'replace':
      history.replaceState(null, '', hash);
      displayed = location.href;
      break;
    case 'open':
      location.hash = hash;
      break;
    case 'reload':
      history.pushState(null, '', hash);
      location.reload();
      break;
  }
}
