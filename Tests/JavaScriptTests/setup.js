// @ts-check
/// <reference path="node.d.ts" />
// Runs before each test file, so that Node can load the modules of the web UI. There is no document: code
// that needs one is tested in a browser.
import { existsSync } from 'node:fs';
import { registerHooks } from 'node:module';

// Some modules read these while they are loaded.
Object.assign(globalThis, {
  window: globalThis,
  location: new URL('http://node.example/portal/#/map'),
  addEventListener() {},
});

// A node serves the files of the data share and those of the web UI as one folder.
const web = new URL('../../Sources/Node/Web/Resources/', import.meta.url);
registerHooks({
  resolve(specifier, context, next) {
    const isFromShare = context.parentURL?.includes('/ShareWeb/Resources/');
    const isInWeb = isFromShare && !existsSync(new URL(specifier, context.parentURL));
    return next(isInWeb ? new URL(specifier, web).href : specifier, context);
  },
});
