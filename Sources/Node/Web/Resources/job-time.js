// Where the time of a job went: a row for each node, with the tasks that it ran.
import { h, fill, called, draw, duration, know, styles } from './dom.js';
import { follow } from './job-story.js';
import { matches, maxDetailed, sorted } from './node-list.js';

const kinds = {
  rendered: 'Rendered',
  running: 'Running',
  reused: 'Reused',
  failed: 'Failed',
  copy: 'Duplicate, not used',
  unfinished: 'Interrupted',
  transfer: 'Transfer to the coordinator',
};
const steps = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 14400, 43200, 86400];

/** Pixels of a slot: nodes with many have thin ones. */
const heightOf = (slots) => (slots <= 4 ? 9 : slots <= 16 ? 5 : 2);

const brief = (seconds) => (seconds < 10 ? `${seconds.toFixed(1)} s` : duration(seconds));

/** One bar over a time; its words are shown under the pointer. */
function box(kind, { begin, end }, whole, y, height, words) {
  const place = { x: `${(100 * begin) / whole}%`, width: `${Math.max(0.2, (100 * (end - begin)) / whole)}%` };
  return draw('rect', { class: kind, ...place, y, height }, draw('title', {}, words));
}

const nameOf = (row) => (/^[0-9a-f]{6}$/.test(row.name) ? called(row.node) : row.name);

const outagesOf = (row) => row.outages ?? [];

const outageText = ({ begin, end }) => `Node down from ${brief(begin)} to ${brief(end)}`;

const countFailures = (row) =>
  outagesOf(row).length + row.bars.filter(({ kind }) => ['failed', 'unfinished'].includes(kind)).length;

function nodeRow(row, whole, isCompact) {
  const height = isCompact ? 12 / Math.max(1, row.slots) : heightOf(row.slots);
  const base = row.slots * height + 2;
  const bars = row.bars.map((bar) => {
    const tasks = bar.count > 1 ? `${bar.count} tasks, starting with task ${bar.task}` : `Task ${bar.task}`;
    const words = `${tasks}: ${kinds[bar.kind] ?? bar.kind}, ${brief(bar.end - bar.begin)}`;
    const isTransfer = bar.kind === 'transfer';
    const y = isTransfer ? base : Math.min(bar.lane, row.slots - 1) * height;
    return box(bar.kind, bar, whole, y, isTransfer ? 3 : Math.max(height - 1, height / 2), words);
  });
  const outages = outagesOf(row).map((span) => box('outage', span, whole, 0, base + 4, outageText(span)));
  const name = nameOf(row);
  const busy = Math.min(100, Math.round((100 * row.busy) / (whole * row.slots)));
  const label = [`${name}: ${busy} % with tasks`, ...outagesOf(row).map(outageText)].join('. ');
  return [
    h('span', { class: 'who', title: row.node }, name, h('small', {}, `${busy} % with tasks`)),
    draw('svg', { height: base + 4, role: 'img', 'aria-label': label }, ...outages, ...bars),
  ];
}

const phaseClass = ({ name }) => (name.startsWith('waiting') ? 'phase waits' : `phase ${name}`);

function phaseRow(phases, whole) {
  const boxes = phases.map((phase) => {
    const words = `${phase.text}: ${brief(phase.end - phase.begin)}`;
    return box(phaseClass(phase), phase, whole, 0, 7, words);
  });
  return [h('span', { class: 'who' }, 'Phases'), draw('svg', { height: 9, 'aria-hidden': 'true' }, ...boxes)];
}

function axis(whole) {
  const step = steps.find((one) => whole / one <= 6) ?? whole / 5;
  const marks = [];
  for (let time = 0; time <= whole * 0.95; time += step) {
    marks.push(draw('text', { x: `${(100 * time) / whole}%`, y: 11 }, time ? duration(time) : '0'));
  }
  return [h('span', {}), draw('svg', { height: 14, 'aria-hidden': 'true' }, ...marks)];
}

function legend(rows, phases) {
  const used = Object.keys(kinds).filter((kind) =>
    rows.some((row) => row.bars.some((bar) => bar.kind === kind)),
  );
  const key = (kind, text) => h('span', {}, h('i', { class: kind }), text);
  const sums = new Map();
  for (const { name, text, begin, end } of phases) {
    sums.set(text, { name, seconds: (sums.get(text)?.seconds ?? 0) + end - begin });
  }
  const times = [...sums].map(([text, { name, seconds }]) =>
    key(phaseClass({ name }), `${text} ${brief(seconds)}`),
  );
  return [
    h('p', { class: 'key' }, times),
    h(
      'p',
      { class: 'key' },
      used.map((kind) => key(kind, kinds[kind])),
      rows.some((row) => outagesOf(row).length) && key('outage', 'Node down'),
      key('idle', 'Idle'),
    ),
  ];
}

/**
 * Fills a place with the rows of a job's last run.
 * @param {HTMLElement} place
 * @param {import('./job-parts.js').JobPage} page
 */
export async function mount(place, page) {
  await styles('job-time.css');
  let timeline;
  // These elements outlive each drawing, so that the focus and the scroll position stay.
  const filter = h('input', { type: 'search', 'aria-label': 'Filter the timeline', placeholder: 'Filter by node' });
  const [why, grid, key] = [h('p', { class: 'reason' }), h('div', { class: 'rows' }), h('div', {})];
  const save = h('a', { href: `jobs/${page.job}/report`, download: '' }, 'Download the report');
  const panel = h('section', { class: 'panel jobtime' }, h('h2', {}, 'Timeline'), why, filter, grid, key, save);
  const show = () => {
    const { rows, phases, reason } = timeline;
    const whole = Math.max(0.1, timeline.seconds);
    know(rows.map((row) => row.node));
    const isLarge = rows.length > maxDetailed;
    const found = rows.filter((row) => matches(nameOf(row), filter.value));
    const lanes = (isLarge ? sorted(found, countFailures) : rows).map((row) => nodeRow(row, whole, isLarge));
    filter.hidden = !isLarge;
    grid.classList.toggle('bounded', isLarge);
    grid.tabIndex = isLarge ? 0 : -1;
    fill(why, reason || null);
    fill(grid, phaseRow(phases, whole), lanes, axis(whole));
    fill(key, legend(rows, phases));
  };
  filter.addEventListener('input', show);
  follow(place, page, (story) => {
    timeline = story.timeline;
    if (!timeline?.rows.length) return fill(place);
    show();
    if (!panel.parentNode) fill(place, panel);
  });
}
