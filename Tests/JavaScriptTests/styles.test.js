// @ts-check
// Tests that the style sheets avoid a kind of selector that slows every edit on a page.
import { deepEqual, ok } from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';

/**
 * Whether a rule with :has() styles other elements of any type and class. After one such rule, Chromium
 * restyles all descendants of an element whenever any :has() of that element may have changed.
 * @param {string} selector
 */
const restylesEverything = (selector) => /:has\(.*\) ([>+~] )?(\*|:not\(.*\))\s*[,{]$/.test(selector);

test('a rule with :has() names the elements that it styles', () => {
  ok(restylesEverything('.scene:has(> input:not(:checked)) > :not(input) {'));
  for (const module of ['Node/Web', 'Share/ShareWeb']) {
    const folder = new URL(`../../Sources/${module}/Resources/`, import.meta.url);
    for (const name of readdirSync(folder).filter((one) => one.endsWith('.css'))) {
      const lines = readFileSync(new URL(name, folder), 'utf8').split('\n');
      deepEqual(lines.filter(restylesEverything), [], name);
    }
  }
});
