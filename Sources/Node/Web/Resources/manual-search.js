// @ts-check
// Searches the sections of the manual's Markdown pages.

/** @typedef {{ path: string, page: string, heading: string, anchor: string, text: string }} Section */

const EXCERPT_LENGTH = 200;

/**
 * Returns the anchor of a heading by GitHub's rule, which the links in the manual follow.
 * @param {string} heading
 */
export const anchorOf = (heading) => heading.toLowerCase().replace(/[^\p{L}\p{N} _-]/gu, '').replaceAll(' ', '-');

/**
 * Returns the paths of the pages that the table of contents lists, without the design pages.
 * @param {string} contents
 */
export function pagesIn(contents) {
  const paths = [...contents.matchAll(/\]\((\w[\w/-]*\.md)/g)].map((link) => link[1]);
  return [...new Set(paths)].filter((path) => !path.startsWith('design/'));
}

/** @param {string} markdown */
const plain = (markdown) =>
  markdown
    .replace(/!?\[([^[\]]*)\]\([^)]*\)/g, '$1')
    .replace(/```\w*|`|\*\*/g, '')
    .replace(/(\|(-{3,})?\s*)+/g, '· ')
    .replace(/\s+/g, ' ')
    .trim();

/**
 * Splits a page at its headings. A later line that begins with a single # is a comment in an example.
 * @param {string} path
 * @param {string} markdown
 * @returns {Section[]}
 */
export function sectionsOf(path, markdown) {
  const parts = markdown.replace(/^# /, '').split(/^#{2,4} /m).map((part) => part.split('\n'));
  return parts.map(([first, ...rest]) => {
    const heading = plain(first);
    return { path, page: plain(parts[0][0]), heading, anchor: anchorOf(heading), text: plain(rest.join(' ')) };
  });
}

/** The parts of words that British and American English spell differently. Each pattern matches both. */
const SPELLINGS = [
  '(?<=col|neighb|behavi|vap)ou?r',
  '(?<=\\w\\w[iy])[sz](?=e|ing|ation)',
  '(?<=met|cent)(?:er|re)',
  '(?<=catalog)(?:ue)?',
  '(?<=model|label|cancel)l?(?=ed|ing)',
  'gr[ae]y',
  'licen[cs]e',
  'art[ei]fact',
  '(?<=\\w)[- ](?=\\w)',
];
const ANY_SPELLING = new RegExp(SPELLINGS.map((pattern) => `(${pattern})`).join('|'), 'g');

/**
 * Returns a pattern that finds a word in either spelling, and with a space in place of a hyphen.
 * @param {string} word
 */
function patternOf(word) {
  const literal = word.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
  const either = literal.replace(ANY_SPELLING, (_, ...groups) => {
    return SPELLINGS[groups.findIndex((group) => group !== undefined)];
  });
  return new RegExp(either, 'i');
}

/**
 * Returns the sections that contain every word of the query. Matches in headings rank first.
 * @param {Section[]} sections
 * @param {string} query
 */
export function search(sections, query) {
  const words = query.toLowerCase().split(/\s+/).filter(Boolean).map(patternOf);
  const found = sections.flatMap((section) => {
    const { heading, text } = section;
    const scores = words.map((word) => (word.test(heading) ? 10 : 0) + text.split(word, 6).length - 1);
    if (!words.length || scores.includes(0)) return [];
    const start = text.lastIndexOf(' ', text.search(words[0]) - EXCERPT_LENGTH / 4) + 1;
    const end = start + EXCERPT_LENGTH;
    const excerpt = `${start ? '… ' : ''}${text.slice(start, end)}${end < text.length ? '…' : ''}`;
    return [{ ...section, excerpt, score: scores.reduce((a, b) => a + b) }];
  });
  return found.sort((a, b) => b.score - a.score);
}
