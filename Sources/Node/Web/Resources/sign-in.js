// @ts-check
// The sign-in dialog, and the part of the frame that shows who is signed in.
import { h, fill, say } from './dom.js';
import { session, signIn, signOut, token } from './session.js';

/** @type {Promise<boolean> | undefined} */
let pending;

/**
 * Signs in with the token of this tab, or else asks for one. Simultaneous callers share one dialog.
 * @param {string} [reason] why the former session has ended
 * @returns {Promise<boolean>} false if the user cancels
 */
export function demandSignIn(reason = '') {
  const attempt = async () => {
    const known = token();
    const problem = known ? await signIn(known) : reason;
    return Boolean(known && !problem) || showDialog(problem);
  };
  pending ??= attempt().finally(() => {
    pending = undefined;
  });
  return pending;
}

/**
 * @param {string} problem
 * @returns {Promise<boolean>}
 */
function showDialog(problem) {
  const input = h('input', { type: 'password', name: 'token', autocomplete: 'current-password', required: true });
  const error = h('p', { class: 'error', role: 'alert' }, problem);
  const dialog = h('dialog');
  /** @param {Event} event */
  const onsubmit = async (event) => {
    event.preventDefault();
    say(error, '');
    say(error, await signIn(input.value.trim()));
    if (error.textContent) input.select();
    else dialog.close('ok');
  };
  const help =
    session.name && !problem
      ? 'This tab has read-only access. Enter your token to make changes.'
      : 'Use the token that your administrator gave you, or the one in the web.token_file of the node. ' +
        'You stay signed in until you sign out or the browser ends its session.';
  const buttons = [
    h('button', { class: 'main', type: 'submit' }, 'Continue'),
    h('button', { type: 'button', onclick: () => dialog.close() }, 'Cancel'),
  ];
  const fields = [h('b', {}, 'Sign in'), h('p', { class: 'small soft' }, help), h('label', {}, 'Token', input)];
  dialog.append(h('form', { method: 'dialog', onsubmit }, fields, error, h('div', { class: 'row' }, buttons)));
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((done) => {
    dialog.addEventListener('close', () => {
      done(dialog.returnValue === 'ok');
      dialog.remove();
    });
  });
}

/** Returns a button that signs in, and then shows the page again with the actions of the role. */
export const signInButton = () =>
  h('button', { class: 'quiet', onclick: async () => (await demandSignIn()) && location.reload() }, 'Sign in');

/**
 * Keeps the user's name and role in an element. It stays empty on a node without tokens.
 * @param {HTMLElement} element
 */
export function showAccount(element) {
  addEventListener('sessionchange', () => {
    const { name, role } = session;
    const user = h('div', { title: `${name}, role ${role}` }, h('b', {}, name), h('span', {}, `Role: ${role}`));
    if (name) fill(element, user, h('button', { class: 'quiet', onclick: signOut }, 'Sign out'));
    else fill(element, role === 'read' && signInButton());
  });
}
