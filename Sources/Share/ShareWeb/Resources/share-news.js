// What waits in this browser, and what became of imported files.
import { h, fill } from './dom.js';
import { versionsOf } from './share-entries.js';
import { transferRow } from './share-entry.js';
import { filesOf, outbox } from './share-outbox.js';

/**
 * Says what waits; nothing where nothing does.
 * @param {HTMLElement} element
 * @param {(id: string) => void} open shows an entry
 */
export function waitingView(element, open) {
  const { changes, files, obstacle, isLasting } = outbox;
  const refused = changes.filter((change) => change.problem);
  const imports = files.filter((file) => file.purpose === 'import');
  const count = changes.length - refused.length;
  element.hidden = !changes.length && !imports.length;
  if (element.hidden) {
    fill(element);
    return;
  }
  const text = `${count} ${count === 1 ? 'change is waiting' : 'changes are waiting'} in this browser`;
  const stopped = refused.flatMap(filesOf);
  const uploads = files.filter(
    ({ key, purpose, sent }) =>
      purpose !== 'import' && (sent > 0 || purpose === 'overlay') && !stopped.includes(key),
  );
  fill(
    element,
    count > 0 && h('b', {}, text),
    obstacle && h('p', { class: 'small' }, obstacle),
    !isLasting &&
      h(
        'p',
        { class: 'error' },
        'This browser cannot store your changes. Keep the page open until everything is sent.',
      ),
    obstacle && h('button', { type: 'button', onclick: () => outbox.send() }, 'Send now'),
    refused.map(({ id, feature, problem }) => [
      h('b', {}, `${feature.properties.name || 'Untitled'} was refused`),
      h('p', { class: 'error' }, problem),
      h('button', { type: 'button', onclick: () => open(id) }, 'Open the entry'),
    ]),
    [...imports, ...uploads].length > 0 && h('ul', {}, [...imports, ...uploads].map(transferRow)),
  );
}

/**
 * What an imported file gave.
 * @param {{ name: string, entries: object[], standing?: number, warnings: string[],
 *   again: () => void }} report
 */
export function newsOf({ name, entries, standing, warnings, again }) {
  const isKnown = standing > 0 && !entries.length;
  const count = `${entries.length} ${entries.length === 1 ? 'entry' : 'entries'} added`;
  const undo = async () => {
    element.remove();
    for (const feature of entries) await outbox.remove(feature, versionsOf(feature));
  };
  const repeat = () => {
    element.remove();
    again();
  };
  const element = h(
    'section',
    { class: warnings.length ? 'note' : 'note good' },
    h('b', {}, isKnown ? `${name} was imported before` : `${name}: ${count}`),
    warnings.length > 0 &&
      h(
        'ul',
        { class: 'small' },
        warnings.slice(0, 5).map((warning) => h('li', {}, warning)),
      ),
    warnings.length > 5 && h('p', { class: 'small' }, `and ${warnings.length - 5} more`),
    h(
      'div',
      { class: 'row' },
      h('button', { type: 'button', onclick: () => element.remove() }, 'Close'),
      entries.length > 0 && h('button', { type: 'button', class: 'quiet', onclick: undo }, 'Undo the import'),
      isKnown && h('button', { type: 'button', onclick: repeat }, 'Import it again'),
    ),
  );
  return element;
}
