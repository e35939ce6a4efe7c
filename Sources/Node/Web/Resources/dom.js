// Elements and words. Text from the server goes into text nodes only, never into HTML.

export function h(tag, properties = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(properties ?? {})) {
    if (value === undefined || value === null || value === false) continue;
    if (name === 'class') element.className = value;
    else if (name === 'style')
      for (const [key, text] of Object.entries(value)) element.style.setProperty(key, text);
    else if (name === 'data') Object.assign(element.dataset, value);
    else if (name.startsWith('on')) element.addEventListener(name.slice(2), value);
    else if (name in element && name !== 'list' && typeof value !== 'string') element[name] = value;
    else element.setAttribute(name, value === true ? '' : value);
  }
  add(element, children);
  return element;
}

/** Makes a frame for a wide table. The frame takes the focus, so that the keyboard can scroll it. */
export const scrollFrame = (label, ...children) =>
  h('div', { class: 'scroll', tabindex: '0', role: 'group', 'aria-label': label }, children);

/** Makes an SVG element. */
export function draw(name, attributes, ...children) {
  const element = document.createElementNS('http://www.w3.org/2000/svg', name);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, value);
  element.append(...children);
  return element;
}

function add(element, children) {
  for (const child of children.flat(Infinity)) {
    if (child === undefined || child === null || child === false) continue;
    element.append(child instanceof Node ? child : document.createTextNode(String(child)));
  }
}

/** Replaces what is in an element. */
export function fill(element, ...children) {
  element.replaceChildren();
  add(element, children);
  return element;
}

/** Sets text only when it differs, so that selections and readers are left alone. */
export function say(element, text) {
  if (element.textContent !== String(text)) element.textContent = text;
}

/**
 * Applies a page's own style sheet until `dropStyles()`; resolves when it holds, or cannot be had.
 * @param {string} path
 * @returns {Promise<void>}
 */
export function styles(path) {
  const known = document.querySelector(`link[href="${path}"]`);
  if (known?.sheet) {
    known.sheet.disabled = false;
    return Promise.resolve();
  }
  const link = known ?? h('link', { rel: 'stylesheet', href: path, data: { page: 'own' } });
  if (!known) document.head.append(link);
  return new Promise((done) => {
    link.addEventListener('load', () => done());
    link.addEventListener('error', () => {
      link.remove();
      done();
    });
  });
}

/** Takes away the style sheets of single pages, so that the next page has its own alone. */
export function dropStyles() {
  for (const link of document.querySelectorAll('link[data-page]')) {
    if (link.sheet) link.sheet.disabled = true;
    else link.remove();
  }
}

const icons = {
  map: 'M3 6l6-2 6 2 6-2v14l-6 2-6-2-6 2zM9 4v14M15 6v14',
  add: 'M4 4h16v16H4zM12 8.500v7M8.500 12h7',
  jobs: 'M4 4h6v6H4zM14 4h6v6h-6zM4 14h6v6H4zM14 14h6v6h-6z',
  cluster:
    'M12 7a2.500 2.500 0 100-5 2.500 2.500 0 000 5z' +
    'M5 21a2.500 2.500 0 100-5 2.500 2.500 0 000 5z' +
    'M19 21a2.500 2.500 0 100-5 2.500 2.500 0 000 5z' +
    'M11 7l-5 9M13 7l5 9M7.500 18.500h9',
  share:
    'M4 6c0-1.700 3.600-3 8-3s8 1.300 8 3-3.600 3-8 3-8-1.300-8-3z' +
    'M4 6v12c0 1.700 3.600 3 8 3s8-1.300 8-3V6M4 12c0 1.700 3.600 3 8 3s8-1.300 8-3',
  point: 'M12 21s-7-6-7-11a7 7 0 0114 0c0 5-7 11-7 11zM12 12.500a2.500 2.500 0 100-5 2.500 2.500 0 000 5z',
  line: 'M4 18l5-9 6 5 5-9',
  area: 'M5 8l8-4 7 7-4 9H6z',
  box: 'M4 6h16v12H4z',
  overlay: 'M4 5h16v14H4zM4 16l5-5 4 4 3-3 4 4M15.500 9h.01',
  here: 'M12 8a4 4 0 100 8 4 4 0 000-8zM12 2v4M12 18v4M2 12h4M18 12h4',
};

export function icon(name) {
  const space = 'http://www.w3.org/2000/svg';
  const svg = document.createElementNS(space, 'svg');
  svg.setAttribute('viewBox', '0 0 24 24');
  svg.setAttribute('aria-hidden', 'true');
  const path = document.createElementNS(space, 'path');
  path.setAttribute('d', icons[name]);
  svg.append(path);
  return svg;
}

// Words and numbers

export const short = (node) => (node ? node.slice(0, 6) : '');

// What people call a node: its name, or the beginning of its id while that is unknown or not its own.
const names = new Map();
let present = [];
/** The ids of the present nodes by their name. */
const namesakes = new Map();
export function called(node) {
  const name = names.get(node);
  // A node that came back with an empty data folder has its old name under a new id.
  const isShared = name && namesakes.get(name)?.some((other) => other !== node);
  return isShared ? `${name} ${short(node)}` : (name ?? short(node));
}

/** A text with what people call the known nodes in the place of their ids. */
export const named = (text) =>
  [...names.keys(), ...present].reduce((all, node) => all.replaceAll(node, () => called(node)), text);

export function amount(value, unit) {
  if (!Number.isFinite(value) || value <= 0) return '–';
  const steps = ['', 'k', 'M', 'G', 'T'];
  let step = 0;
  while (value >= 999.5 && step < steps.length - 1) {
    value /= 1000;
    step += 1;
  }
  return `${value.toFixed(value >= 99.95 ? 0 : value >= 9.995 ? 1 : 2)} ${steps[step]}${unit}`;
}

export function duration(seconds) {
  if (!Number.isFinite(seconds)) return '–';
  const s = Math.max(0, Math.round(seconds));
  if (s < 60) return `${s} s`;
  if (s < 3600) return `${Math.floor(s / 60)} min ${s % 60 ? `${s % 60} s` : ''}`.trim();
  if (s < 86400) return `${Math.floor(s / 3600)} h ${Math.floor((s % 3600) / 60)} min`;
  return `${Math.floor(s / 86400)} d ${Math.floor((s % 86400) / 3600)} h`;
}

export function range(left) {
  if (!left) return '–';
  const [low, high] = left;
  if (high < 1.5) return 'under 2 s';
  return high < 60
    ? `${Math.max(1, Math.round(low))}–${Math.round(high)} s`
    : `${duration(Math.round(low / 5) * 5)} – ${duration(Math.round(high / 5) * 5)}`;
}

export const clock = (seconds) => new Date(seconds * 1000).toLocaleTimeString([], { hourCycle: 'h23' });

// Nodes have one colour each, the same on every page: by their place among all that were ever seen.
const seen = [];
export function know(nodes) {
  for (const node of nodes)
    if (node && !seen.includes(node)) {
      seen.push(node);
      seen.sort();
    }
}
export function learn(members) {
  present = members.map((member) => member.node);
  know(present);
  for (const { node, name, facts } of members) if (name ?? facts?.name) names.set(node, name ?? facts.name);
  namesakes.clear();
  for (const node of present) namesakes.set(names.get(node), [...(namesakes.get(names.get(node)) ?? []), node]);
}
export function colour(node) {
  const place = seen.indexOf(node);
  const name = place < 0 ? '--soft' : `--node${place % 10}`;
  return getComputedStyle(document.documentElement).getPropertyValue(name).trim();
}
export function nodeName(node) {
  if (!node) return h('span', { class: 'soft' }, 'no node');
  return h(
    'span',
    { class: 'node', title: node },
    h('i', { class: 'swatch', style: { background: `var(--node${Math.max(0, seen.indexOf(node)) % 10})` } }),
    h('span', { class: names.has(node) ? 'name' : 'mono' }, called(node)),
  );
}
