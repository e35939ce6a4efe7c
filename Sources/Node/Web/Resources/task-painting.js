// How tasks look: one colour for each node, and a pattern for each state.

/**
 * @typedef {import('./job-feed.js').Task & { path: { x: number, y: number }[] }} PlacedTask a task with its
 *   corners in pixels
 */

/**
 * What a picture of the tasks is painted with.
 * @typedef {object} Brush
 * @property {CanvasRenderingContext2D} context
 * @property {string} ink
 * @property {string} soft
 * @property {string} bad
 * @property {(node: string) => string} colour of a node
 * @property {number} beat how strong running tasks are at this moment, from 0 to 1
 */

/** Draws a line around a task; `inset` pixels inside its edge. */
function outline(context, path, inset = 0) {
  const x0 = (path[0].x + path[2].x) / 2;
  const y0 = (path[0].y + path[2].y) / 2;
  context.beginPath();
  path.forEach(({ x, y }, place) => {
    const point = [x + Math.sign(x0 - x) * inset, y + Math.sign(y0 - y) * inset];
    if (place) context.lineTo(...point);
    else context.moveTo(...point);
  });
  context.closePath();
}

/** Hatches the task whose outline is the context's path. */
function hatch({ context, bad }, path) {
  const [a, , c] = path;
  const height = c.y - a.y;
  context.save();
  context.clip();
  context.strokeStyle = bad;
  context.lineWidth = 1.5;
  context.globalAlpha = 0.9;
  context.beginPath();
  for (let x = a.x - height; x < c.x; x += 6) {
    context.moveTo(x, c.y);
    context.lineTo(x + height, a.y);
  }
  context.stroke();
  context.restore();
}

/**
 * Paints a task.
 * @param {Brush} brush
 * @param {PlacedTask} task
 */
export function paintTask(brush, task) {
  const { context } = brush;
  const tint = task.node ? brush.colour(task.node) : brush.soft;
  const strength = { done: 0.62, running: brush.beat, queued: 0.1 }[task.state];
  outline(context, task.path);
  if (strength !== undefined) {
    context.fillStyle = tint;
    context.globalAlpha = strength;
    context.fill();
  }
  context.setLineDash(task.state === 'queued' ? [3, 3] : []);
  context.lineWidth = 1;
  context.globalAlpha = task.state === 'waiting' ? 0.35 : 0.9;
  context.strokeStyle = task.state === 'failed' ? brush.bad : tint;
  context.stroke();
  context.setLineDash([]);
  if (task.state === 'failed') hatch(brush, task.path);
}

/**
 * Marks a task that one node took from another.
 * @param {Brush} brush
 * @param {PlacedTask} task
 */
export function paintMoved({ context, ink }, task) {
  outline(context, task.path, 2);
  context.globalAlpha = 0.9;
  context.strokeStyle = ink;
  context.lineWidth = 2;
  context.stroke();
}

/** The middle of all tasks that have a place. */
function middle(tasks) {
  const known = tasks.filter((task) => task.path.length > 3);
  const mean = (axis) =>
    known.reduce((sum, { path }) => sum + (path[0][axis] + path[2][axis]) / 2, 0) / (known.length || 1);
  return [mean('x'), mean('y')];
}

/** A point on the curve from `a` to `b` that bends towards `c`; `t` from 0 to 1. */
const onCurve = (a, b, c, t) =>
  a.map((from, axis) => (1 - t) ** 2 * from + 2 * (1 - t) * t * c[axis] + t ** 2 * b[axis]);

/**
 * Paints an arrow from the tasks of one node to those that another one took.
 * @param {Brush} brush
 * @param {{ from: PlacedTask[], to: PlacedTask[], thief: string }} arrow
 * @param {number} age from 0, when it begins to grow, to 1, when it is gone
 * @param {boolean} isStill whether the reader wants nothing to move
 */
export function paintArrow({ context, ink, colour }, arrow, age, isStill) {
  const [from, to] = [middle(arrow.from), middle(arrow.to)];
  const [dx, dy] = [to[0] - from[0], to[1] - from[1]];
  const bend = [(from[0] + to[0]) / 2 - dy * 0.25, (from[1] + to[1]) / 2 + dx * 0.25];
  const reach = isStill ? 1 : Math.min(1, age * 6);
  const tip = onCurve(from, to, bend, reach);
  const back = onCurve(from, to, bend, Math.max(0, reach - 0.06));
  const angle = Math.atan2(tip[1] - back[1], tip[0] - back[0]);
  context.beginPath();
  context.moveTo(...from);
  for (let t = 0.04; t <= reach; t += 0.04) context.lineTo(...onCurve(from, to, bend, t));
  context.lineTo(...tip);
  for (const side of [-0.5, 0.5]) {
    context.moveTo(...tip);
    context.lineTo(tip[0] - 11 * Math.cos(angle + side), tip[1] - 11 * Math.sin(angle + side));
  }
  context.globalAlpha = age > 0.7 ? (1 - age) / 0.3 : 1;
  context.lineCap = 'round';
  for (const [stroke, width] of [
    [ink, 5],
    [colour(arrow.thief), 3],
  ]) {
    context.strokeStyle = stroke;
    context.lineWidth = width;
    context.stroke();
  }
}
