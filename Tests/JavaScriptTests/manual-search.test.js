// @ts-check
// The search of the manual.
import { deepEqual } from 'node:assert/strict';
import { test } from 'node:test';
import { pagesIn, search, sectionsOf } from '../../Sources/Node/Web/Resources/manual-search.js';

const page = '# Masks\nA [cloud](Other.md) hides land.\n## Cloud `--edges`\n```sh\n# Grow it.\n```\nUse max(ndvi).';
/** @param {string} query */
const anchors = (query) => search(sectionsOf('a.md', page), query).map(({ anchor }) => anchor);

test('a section needs every word, and a heading ranks first', () => {
  deepEqual(anchors('CLOUD'), ['cloud---edges', 'masks']);
  deepEqual(anchors('cloud land'), ['masks']);
  deepEqual(anchors('grow max('), ['cloud---edges']);
  deepEqual(anchors('other'), []);
  deepEqual(anchors(' '), []);
});

test('each page of the manual is searched once', () => {
  const contents = '[a](how-to/A.md) [b](how-to/A.md#b) [c](../README.md) [d](design/D.md)';
  deepEqual(pagesIn(contents), ['how-to/A.md']);
});

test('a query finds both the British and the American spelling', () => {
  const british = 'false colour,normalised,10 metres,catalogues,greyscale,cancelled,centre,near infrared';
  const american = 'false color,normalized,10 meters,catalogs,grayscale,canceled,center,near-infrared';
  const sections = british.split(',').flatMap((text) => sectionsOf('a.md', `# ${text}`));
  for (const queries of [british, american]) {
    const found = queries.split(',').map((query) => search(sections, query).map(({ heading }) => heading));
    deepEqual(found, sections.map(({ heading }) => [heading]));
  }
  deepEqual(search(sectionsOf('a.md', '# Four'), 'for'), []);
});
