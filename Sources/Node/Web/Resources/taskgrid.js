/* global L */
// The tasks of a job on the map: one canvas, drawn when something changes, every frame only while tasks run.
import { colour } from './dom.js';
import { paintArrow, paintMoved, paintTask } from './task-painting.js';

/** For readers who want nothing to move. */
const calm = matchMedia('(prefers-reduced-motion: reduce)');
/** Milliseconds for which an arrow is seen. */
const arrowTime = 5000;
/** More arrows would hide the tasks. */
const maxArrows = 8;

/** A layer for Leaflet: `new TaskGrid(tasks)`. Of a job with periods it shows the tasks of `period`. */
export const TaskGrid =
  window.L &&
  L.Layer.extend({
    /** @param {import('./job-feed.js').Task[]} tasks */
    initialize(tasks) {
      this.tasks = tasks;
      this.arrows = [];
      this.isShown = true;
    },

    onAdd(map) {
      this.map = map;
      this.canvas = L.DomUtil.create('canvas', 'leaflet-zoom-hide');
      this.canvas.style.pointerEvents = 'none';
      map.getPanes().overlayPane.append(this.canvas);
      map.on('moveend zoomend resize', this.place, this);
      map.on('zoomstart', this.clear, this);
      this.theme = () => this.draw();
      addEventListener('themechange', this.theme);
      this.place();
      return this;
    },

    onRemove(map) {
      cancelAnimationFrame(this.frame);
      map.off('moveend zoomend resize', this.place, this);
      map.off('zoomstart', this.clear, this);
      removeEventListener('themechange', this.theme);
      this.canvas.remove();
      this.map = null;
    },

    clear() {
      this.canvas.getContext('2d').clearRect(0, 0, this.canvas.width, this.canvas.height);
    },

    /** Puts the canvas over the map as it lies now, and the tasks where they belong. */
    place() {
      if (!this.map) return;
      const size = this.map.getSize();
      this.ratio = Math.min(2, devicePixelRatio || 1);
      this.canvas.width = size.x * this.ratio;
      this.canvas.height = size.y * this.ratio;
      this.canvas.style.width = `${size.x}px`;
      this.canvas.style.height = `${size.y}px`;
      L.DomUtil.setPosition(this.canvas, this.map.containerPointToLayerPoint([0, 0]));
      for (const task of this.tasks) {
        task.path = [];
        for (let at = 0; at < task.outline.length; at += 2) {
          task.path.push(this.map.latLngToContainerPoint([task.outline[at + 1], task.outline[at]]));
        }
      }
      this.draw();
    },

    /**
     * Shows with an arrow that a node took tasks from another.
     * @param {{ tasks: number[][], victim: string, thief: string }} event
     */
    steal(event) {
      const taken = event.tasks.flatMap(([from, to]) => this.tasks.slice(from, to));
      const left = this.tasks.filter((task) => task.node === event.victim && task.state !== 'waiting');
      const from = left.length ? left : taken;
      this.arrows.push({ from, to: taken, thief: event.thief, began: performance.now() });
      this.arrows = this.arrows.slice(-maxArrows);
      this.draw();
    },

    /** Paints with the next frame. */
    draw() {
      cancelAnimationFrame(this.frame);
      this.frame = requestAnimationFrame((now) => this.paint(now));
    },

    paint(now) {
      if (!this.map) return;
      this.clear();
      if (!this.isShown) return;
      const brush = this.brush(now);
      const tasks = this.tasks.filter((task) => task.path.length > 3 && (!task.period || task.period === this.period));
      for (const task of tasks) paintTask(brush, task);
      for (const task of tasks) if (task.stolenBy) paintMoved(brush, task);
      this.arrows = this.arrows.filter((arrow) => now - arrow.began < arrowTime);
      for (const arrow of this.arrows) {
        paintArrow(brush, arrow, Math.max(0, now - arrow.began) / arrowTime, calm.matches);
      }
      const isBusy = !calm.matches && tasks.some((task) => task.state === 'running');
      if (isBusy || this.arrows.length) this.draw();
    },

    /** @returns {import('./task-painting.js').Brush} */
    brush(now) {
      const context = this.canvas.getContext('2d');
      context.setTransform(this.ratio, 0, 0, this.ratio, 0, 0);
      const style = getComputedStyle(document.documentElement);
      const [ink, soft, bad] = ['--ink', '--soft', '--bad'].map((name) =>
        style.getPropertyValue(name).trim(),
      );
      const colours = new Map();
      const colourOf = (node) => {
        if (!colours.has(node)) colours.set(node, colour(node));
        return colours.get(node);
      };
      const beat = calm.matches ? 0.5 : 0.35 + 0.3 * Math.sin(now / 260);
      return { context, ink, soft, bad, colour: colourOf, beat };
    },
  });
