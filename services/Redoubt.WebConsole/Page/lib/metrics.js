// The small charts of PostgreSQL's counters. A line breaks where a value is not known.

import uPlot from "../vendor/uPlot.esm.js";
import { css, FONT, tick } from "./chart.js";
import { h, render } from "./dom.js";
import * as format from "./format.js";

const HEIGHT = 110;
const COMPACT = new Intl.NumberFormat("en", { notation: "compact" });

/** @typedef {{name: MetricName, title: string, unit: string, color: string, isShare?: boolean}} Kind */

/** @type {Kind[]} */
const KINDS = [
  { name: "commitsPerSecond", title: "Commits", unit: "/s", color: "--series-1" },
  { name: "connections", title: "Connections", unit: "", color: "--series-5" },
  { name: "cpuCores", title: "CPU", unit: " cores", color: "--series-0" },
  { name: "cacheHitRatio", title: "Buffer cache hits", unit: "%", color: "--series-2", isShare: true },
];

/** @param {AbortSignal} signal Ends them. */
export function metricCharts(signal) {
  const charts = KINDS.map((kind) => new MetricChart(kind, signal));
  const element = h("div.tiles", { hidden: true }, ...charts.map((chart) => chart.element));
  return {
    element,
    /** @param {Answer<Load>} answer While it is awaited, the last charts stay, and are gray. */
    show({ value, error }) {
      element.inert = !value;
      if (value || error) element.hidden = !value?.metrics;
      if (value?.metrics) for (const chart of charts) chart.show(value.metrics);
    },
  };
}

class MetricChart {
  #figure = h("b");
  #time = h("p.muted.small");
  #canvas = h("div.chart", { role: "img", style: `height: ${HEIGHT}px` });
  /** @type {uPlot | undefined} */
  #plot;
  /** @type {(number | null)[]} */
  #values = [];
  #start = 0;
  #step = 0;
  #look = "";
  #kind;

  /**
   * @param {Kind} kind
   * @param {AbortSignal} signal
   */
  constructor(kind, signal) {
    this.#kind = kind;
    const top = h("div.card-top", {}, h("h2", {}, kind.title), this.#figure);
    this.element = h("section.card.metric", { "data-metric": kind.name }, top, this.#time, this.#canvas);
    const observer = new ResizeObserver(() => requestAnimationFrame(() => this.#draw()));
    observer.observe(this.#canvas);
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => this.#draw(), { signal });
    signal.addEventListener("abort", () => {
      observer.disconnect();
      this.#plot?.destroy();
      this.#values = [];
    });
  }

  /** @param {Metrics} metrics */
  show(metrics) {
    const { name, title, isShare } = this.#kind;
    this.#values = metrics[name].map((value) => (value !== null && isShare ? 100 * value : value));
    [this.#start, this.#step] = [Date.parse(metrics.from) / 1000, metrics.stepSeconds];
    const known = this.#values.filter((value) => value !== null);
    const range = known.length > 0 ? `from ${this.#text(Math.min(...known))} to ${this.#text(Math.max(...known))}` : "not measured";
    this.#canvas.ariaLabel = `${title}: ${range}.`;
    this.#explain();
    this.#draw();
  }

  /** @param {number} value */
  #text(value) {
    return `${format.rounded(value)}${this.#kind.unit}`;
  }

  /** Names the point under the pointer, or else the newest. */
  #explain() {
    const point = this.#plot?.cursor.idx ?? this.#values.findLastIndex((value) => value !== null);
    const [value, from] = [this.#values[point] ?? null, (this.#start + point * this.#step) * 1000];
    render(this.#figure, value === null ? "No data" : this.#text(value));
    render(this.#time, point < 0 ? "Not measured in this range" : format.span(from, from + this.#step * 1000));
  }

  #draw() {
    const width = this.#canvas.clientWidth;
    if (this.#values.length === 0 || width === 0) return;
    /** @type {uPlot.AlignedData} */
    const data = [this.#values.map((_, point) => this.#start + (point + 0.5) * this.#step), this.#values];
    const look = `${width} ${css("--line")}`;
    if (look === this.#look) {
      this.#plot?.setData(data);
      return;
    }
    this.#look = look;
    this.#plot?.destroy();
    this.#plot = new uPlot(this.#options(width), data, this.#canvas);
  }

  /**
   * @param {number} width
   * @returns {uPlot.Options}
   */
  #options(width) {
    const axis = { stroke: css("--muted"), font: FONT, ticks: { show: false }, grid: { stroke: css("--line"), width: 1 } };
    const color = css(this.#kind.color);
    const isKnown = (/** @type {number} */ point) => (this.#values[point] ?? null) !== null;
    const isolated = () => [...this.#values.keys()].filter((point) => isKnown(point) && !isKnown(point - 1) && !isKnown(point + 1));
    return {
      width,
      height: HEIGHT,
      padding: [8, 16, 0, 0],
      legend: { show: false },
      cursor: { y: false, drag: { x: false, y: false } },
      scales: {
        x: { range: () => [this.#start, this.#start + this.#values.length * this.#step] },
        y: { range: (_plot, _least, most) => [0, this.#kind.isShare ? 100 : Math.max((most ?? 0) * 1.1, 1)] },
      },
      axes: [
        { ...axis, grid: { show: false }, size: 22, space: 60, values: (_plot, ticks, _axis, _space, step) => ticks.map(tick(step)) },
        { ...axis, size: 34, space: 24, values: (_plot, ticks) => ticks.map((value) => COMPACT.format(value)) },
      ],
      series: [{}, { stroke: color, fill: `${color}22`, width: 1.5, points: { show: false, filter: isolated, size: 4, fill: color } }],
      hooks: { setCursor: [() => this.#explain()] },
    };
  }
}
