// The frame: pages by the address behind #, the theme, and which node this is.
import { h, fill, icon, know, learn, called, dropStyles } from './dom.js';
import { acceptAddress } from './address.js';
import { ask, cluster, onMembers, onReach, watchMembers } from './api.js';
import { watchReach } from './banner.js';
import { aliveText } from './node-list.js';
import * as parts from './parts.js';
import { refreshSession, session } from './session.js';
import { demandSignIn, showAccount, signInButton } from './sign-in.js';

const pages = {
  map: { title: 'Map', icon: 'map', load: () => import('./page-map.js') },
  new: { title: 'New job', icon: 'add', load: () => import('./page-new.js') },
  jobs: { title: 'Jobs', icon: 'jobs', load: () => import('./page-jobs.js') },
  cluster: { title: 'Cluster', icon: 'cluster', load: () => import('./page-cluster.js') },
  ...parts.pages,
  job: { title: 'Job', load: () => import('./page-job.js'), under: 'jobs' },
  manual: { title: 'Manual', load: () => import('./page-manual.js') },
};

/** The part of the manual for each page: a path below docs/, optionally followed by an anchor. */
const helpTopics = {
  map: 'how-to/WebUI.md/read-the-result',
  new: 'how-to/WebUI.md/start-a-job',
  jobs: 'how-to/Monitoring.md',
  job: 'how-to/Monitoring.md',
  cluster: 'how-to/Monitoring.md',
  share: 'how-to/DataShare.md',
};

let main = document.getElementById('page');
const nav = document.getElementById('nav');
let leave = null;
let visit = 0;

for (const [name, page] of Object.entries(pages)) {
  if (page.icon) nav.append(h('a', { href: `#/${name}`, data: { page: name } }, icon(page.icon), page.title));
}

/** An empty place for a page. The one before may still be loading, and goes on in its own, which nobody sees. */
function clear() {
  const isFocused = document.activeElement === main;
  const place = h('main', { id: main.id, tabindex: '-1' });
  main.replaceWith(place);
  main = place;
  if (isFocused) main.focus({ preventScroll: true });
}

/** The code of a page. When it does not come, the reason is mostly that the node is silent. */
async function load(page) {
  try {
    return await page.load();
  } catch (error) {
    await ask('/healthz');
    throw error;
  }
}

/** Says why there is no page; one that its node did not give is tried again as soon as the node answers. */
function fail(error) {
  const isSilent = error.status === 0;
  // Browsers remember code that did not come until the whole page is loaded anew.
  const again = () => location.reload();
  clear();
  fill(
    main,
    h(
      'div',
      { class: 'empty' },
      h('b', {}, 'This page could not be shown'),
      error.message,
      h(
        'p',
        {},
        isSilent
          ? 'This page will load as soon as the node responds.'
          : h('button', { onclick: again }, 'Try again'),
      ),
    ),
  );
  if (isSilent) leave = onReach((isUp) => isUp && again());
}

/** The page of an address, and the words behind it. */
function pageOf(address) {
  const [name, ...rest] = address.replace(/^#\/?/, '').split('/').map(decodeURIComponent);
  const key = pages[name] ? name : 'map';
  return { key, page: pages[key], rest };
}

async function show() {
  const number = ++visit;
  const { key, page, rest } = pageOf(location.hash);
  for (const link of nav.children) {
    if (link.dataset.page === (page.under ?? key)) link.setAttribute('aria-current', 'page');
    else link.removeAttribute('aria-current');
  }
  // The manual opens in another tab, so that the form keeps its uploaded files.
  const topic = helpTopics[key];
  Object.assign(document.getElementById('help'), { href: `#/manual/${topic ?? ''}`, target: topic ? '_blank' : '' });
  leave?.();
  leave = null;
  dropStyles();
  clear();
  acceptAddress();
  document.title = `${page.title} · Arbutus`;
  if (key === 'new' && session.role === 'read') {
    const remedy = session.name ? 'Ask an administrator for a token with this role.' : h('p', {}, signInButton());
    fill(main, h('div', { class: 'empty' }, h('b', {}, 'Starting a job requires the submit role'), remedy));
    return;
  }
  try {
    const module = await load(page);
    if (number !== visit) return;
    const close = await module.show(main, rest);
    if (number === visit) leave = close;
    else close?.();
  } catch (error) {
    if (number === visit) fail(error);
  }
}

// Theme: the system's, light, dark.
const theme = document.getElementById('theme');
function label() {
  const now = document.documentElement.dataset.theme;
  theme.textContent = now === 'dark' ? '☾ Dark' : now === 'light' ? '☀ Light' : '◐ Auto';
}
theme.addEventListener('click', () => {
  const order = [undefined, 'light', 'dark'];
  const next = order[(order.indexOf(document.documentElement.dataset.theme) + 1) % 3];
  if (next) {
    document.documentElement.dataset.theme = next;
    localStorage.setItem('arbutus.theme', next);
  } else {
    delete document.documentElement.dataset.theme;
    localStorage.removeItem('arbutus.theme');
  }
  label();
  dispatchEvent(new Event('themechange'));
});
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () =>
  dispatchEvent(new Event('themechange')),
);
label();

// This node.
const here = document.getElementById('here');
const tellHere = (text) => fill(here, 'Node ', h('b', {}, called(cluster.node)), h('br'), text);
onMembers(({ members }) => tellHere(aliveText(members)));
onReach((isUp) => isUp || tellHere('not responding'));
watchReach();
know([]);

showAccount(document.getElementById('account'));

/** Establishes the session before any page runs, because streams and tiles cannot ask for a token. */
async function begin() {
  const refusal = await refreshSession();
  if (refusal !== undefined) {
    const button = h('button', { onclick: () => location.reload() }, 'Enter the token');
    fill(main, h('div', { class: 'empty' }, h('b', {}, 'Sign in to see the pages of this node'), h('p', {}, button)));
    if (!(await demandSignIn(refusal))) return;
  }
  addEventListener('hashchange', () => {
    show();
    main.focus({ preventScroll: true });
  });
  document.querySelector('.skip').addEventListener('click', (event) => {
    event.preventDefault();
    main.focus();
  });
  watchMembers(learn);
  show();
  parts.begin();
}
begin();
window.arbutus = { cluster };
