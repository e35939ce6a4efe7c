// @ts-check
// Shows a page of the manual. The node serves the Markdown files of docs/ below manual/, and marked renders them.
import { setAddress } from './address.js';
import { reply } from './api.js';
import { fill, h, styles } from './dom.js';
import { anchorOf, pagesIn, search, sectionsOf } from './manual-search.js';

const root = new URL('manual/', location.href);
const MAX_RESULTS = 30;
/** Precedes the query in the last part of the URL, from which the browser's Back button restores it. */
const QUERY_PREFIX = '?q=';

/** @type {Promise<import('./manual-search.js').Section[]> | undefined} */
let allSections;

/**
 * Loads marked, which is not a module.
 * @returns {Promise<{ parse: (text: string) => string } | undefined>} undefined if the node does not have it
 */
async function loadMarked() {
  if (!Reflect.has(window, 'marked')) {
    await new Promise((done) => {
      document.head.append(h('script', { src: 'marked/marked.js', onload: done, onerror: done }));
    });
  }
  return Reflect.get(window, 'marked');
}

/** @param {string} path */
async function markdownOf(path) {
  const response = await reply(`/manual/${path}`);
  if (!response.ok) throw new Error(`the node did not return ${path}`);
  return response.text();
}

async function loadSections() {
  const paths = pagesIn(await markdownOf('README.md'));
  return (await Promise.all(paths.map(async (path) => sectionsOf(path, await markdownOf(path))))).flat();
}

/** @param {ReturnType<typeof search>[number]} result */
function resultItem({ path, page, heading, anchor, excerpt }) {
  const title = page === heading ? page : `${page} › ${heading}`;
  return h('li', {}, h('a', { href: `#/manual/${path}/${anchor}` }, title), h('p', { class: 'soft' }, excerpt));
}

/**
 * Returns a search field. Its results replace the article while it holds a query.
 * @param {HTMLElement} article
 * @param {string} address the fragment of the article's URL
 * @param {string} query
 */
function searchBox(article, address, query) {
  const label = 'Search the manual';
  const field = h('input', { type: 'search', 'aria-label': label, placeholder: label, oninput: edit });
  const title = h('div', {});
  const status = h('p', { class: 'soft', role: 'status' });
  const results = h('ol', {});
  field.value = query;
  if (query) update();

  function edit() {
    const text = field.value.trim();
    setAddress(field, text ? `${address}/${QUERY_PREFIX}${encodeURIComponent(text)}` : address, 'replace');
    update();
  }

  async function update() {
    allSections ??= loadSections();
    try {
      const found = search(await allSections, field.value);
      article.hidden = field.value.trim() !== '';
      fill(title, article.hidden && h('h1', {}, 'Search results'));
      const count = found.length > MAX_RESULTS ? `These are the best ${MAX_RESULTS} of ${found.length} sections.` : '';
      status.textContent = article.hidden && !found.length ? 'No section contains all these words.' : count;
      fill(results, ...found.slice(0, MAX_RESULTS).map(resultItem));
    } catch (error) {
      allSections = undefined;
      status.textContent = `Cannot search the manual: ${error instanceof Error ? error.message : error}`;
    }
  }

  return h('div', { class: 'manual manual-search', role: 'search' }, field, title, status, results);
}

/**
 * Makes a link of the Markdown file work in the web UI.
 * @param {HTMLAnchorElement} link
 * @param {URL} file
 */
function resolveLink(link, file) {
  const target = new URL(link.getAttribute('href') ?? '', file);
  if (target.origin !== root.origin) return;
  if (!target.pathname.startsWith(root.pathname)) {
    link.replaceWith(h('span', { title: 'This file is in the source repository.' }, [...link.childNodes]));
    return;
  }
  const path = target.pathname.slice(root.pathname.length);
  link.href = path.endsWith('.md') ? `#/manual/${path}${target.hash.replace('#', '/')}` : target.href;
}

/**
 * @param {string} html from the files of the installation, never from a user
 * @param {URL} file
 */
function articleOf(html, file) {
  // A template loads no image before its URL is resolved.
  const template = document.createElement('template');
  template.innerHTML = html;
  const { content } = template;
  for (const link of content.querySelectorAll('a')) resolveLink(link, file);
  for (const image of content.querySelectorAll('img')) image.src = new URL(image.getAttribute('src') ?? '', file).href;
  // The ids of headings could collide with those of the frame.
  for (const heading of content.querySelectorAll('[id]')) heading.removeAttribute('id');
  return /** @type {HTMLElement} */ (h('article', { class: 'manual' }, content));
}

/**
 * @param {HTMLElement} main
 * @param {string[]} words the path of a page below docs/, optionally followed by an anchor and a query
 */
export async function show(main, words) {
  const query = words.find((word) => word.startsWith(QUERY_PREFIX))?.slice(QUERY_PREFIX.length) ?? '';
  const parts = words.filter((word) => word && !word.startsWith(QUERY_PREFIX));
  const [, path, anchor] = /^((?:[\w-]+\/)*[\w-]+\.md)(?:\/(.*))?$/.exec(parts.join('/')) ?? ['', 'README.md', ''];
  const [response, marked] = await Promise.all([reply(`/manual/${path}`), loadMarked(), styles('manual.css')]);
  const contents = h('a', { href: '#/manual' }, 'Contents of the manual');
  if (!response.ok) {
    fill(main, h('div', { class: 'empty' }, h('b', {}, `The manual on this node has no page ${path}`), contents));
    return;
  }
  const text = await response.text();
  const remedy = 'To see this page formatted, install libjs-marked on the node and restart the node.';
  const article = marked
    ? articleOf(marked.parse(text), new URL(path, root))
    : h('article', { class: 'manual' }, h('p', { class: 'soft' }, remedy), h('pre', {}, text));
  if (path !== 'README.md') article.prepend(h('p', { class: 'small' }, contents));
  fill(main, searchBox(article, ['#/manual', ...parts.map(encodeURIComponent)].join('/'), query), article);
  /** @type {Element[]} */
  const headings = [...article.querySelectorAll('h1, h2, h3, h4')];
  if (main.isConnected && headings.length) document.title = `${headings[0].textContent} · Arbutus`;
  const wanted = headings.find((heading) => anchorOf(heading.textContent ?? '') === anchor);
  if (!wanted || query) return;
  // Images above the heading move it when they load.
  await Promise.allSettled([...main.querySelectorAll('img')].map((image) => image.decode()));
  wanted.classList.add('target');
  wanted.scrollIntoView();
}
