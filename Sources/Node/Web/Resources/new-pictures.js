// Quick looks of found scenes: asked for by item, a few at a time, the latest wish first.
import { send } from './api.js';

/**
 * @typedef {{ service: string, collection: string, id: string }} SceneName
 */

const atOnce = 4;
/** @type {Map<string, Promise<string | null>>} */
const known = new Map();
/** @type {(() => Promise<void>)[]} */
const waiting = [];
let running = 0;

/**
 * The address of a scene's picture within this page; null when there is none.
 * @param {SceneName} scene
 */
export function picture(scene) {
  const key = JSON.stringify([scene.service, scene.collection, scene.id]);
  if (!known.has(key))
    known.set(
      key,
      wait(() => load(scene, key)),
    );
  return known.get(key);
}

/** Frees all images, including those that are still loading. */
export function releasePictures() {
  waiting.length = 0;
  for (const loading of known.values()) loading.then((address) => address && URL.revokeObjectURL(address));
  known.clear();
}

/**
 * @param {SceneName} scene
 * @param {string} key
 */
async function load({ service, collection, id }, key) {
  try {
    return URL.createObjectURL(await send('/search/quicklook', { service, collection, id }));
  } catch {
    // A scene without a picture is as good as any other. The failure may be transient, so the next search tries again.
    known.delete(key);
    return null;
  }
}

function wait(work) {
  return new Promise((done) => {
    waiting.push(async () => done(await work()));
    next();
  });
}

async function next() {
  if (running >= atOnce || !waiting.length) return;
  running += 1;
  await waiting.pop()();
  running -= 1;
  next();
}
