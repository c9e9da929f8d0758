// The load as stacked bars. uPlot draws them; the gaps, the tooltip and the selection are ours.

import uPlot from "../vendor/uPlot.esm.js";
import { h, render } from "./dom.js";
import * as format from "./format.js";

/** @type {Record<string, string>} */
export const GAP_NAMES = { notRecorded: "Not recorded", asleep: "Asleep", failover: "Failover", stopped: "Stopped" };

export const FONT = "11px Inter, system-ui, sans-serif";
const SHORTEST_DRAG_PX = 4;

/** The colors that a wait always has. @type {[RegExp, number][]} */
const WAIT_COLORS = [
  [/^CPU$/, 0],
  [/^Quorum$/, 1],
  [/^Pages from storage$/, 2],
  [/^Lock\b/, 3],
];
const COLORS = 12;

/** Gives each name a color, and keeps it while the name is shown, so that a refresh does not swap colors. */
export class Palette {
  /** @type {Map<string, number>} */
  #given = new Map();

  /** @param {Load} load */
  learn(load) {
    const isWait = load.by === "wait";
    const names = load.series.filter((series) => !series.isOther).map((series) => series.name);
    this.#given = new Map([...this.#given].filter(([name]) => names.includes(name)));
    for (const name of names.filter((one) => !this.#given.has(one))) {
      const usual = isWait ? (WAIT_COLORS.find(([pattern]) => pattern.test(name))?.[1] ?? -1) : -1;
      const free = [usual, ...Array(COLORS).keys()].filter((color) => color >= 0 && ![...this.#given.values()].includes(color));
      this.#given.set(name, free.find((color) => color === usual || !isWait || color >= WAIT_COLORS.length) ?? -1);
    }
  }

  /**
   * The name of a CSS variable.
   * @param {string} name
   */
  of(name, isOther = false) {
    const color = isOther ? -1 : (this.#given.get(name) ?? -1);
    return color < 0 ? "--series-other" : `--series-${color}`;
  }
}

/** @param {string} color */
export const swatch = (color) => h("span.swatch", { style: `background: var(${color})` });

/** @param {Series} series */
export const nameOf = (series) => series.name || "(none)";

export class LoadChart {
  element = h("div.chart", { role: "img", "aria-label": "Active sessions" });
  palette = new Palette();
  #tip = h("div.tip", { hidden: true });
  #band = h("div.band", { hidden: true });
  /** @type {uPlot | undefined} */
  #plot;
  /** @type {Load | undefined} */
  #load;
  /** @type {[number, number] | undefined} */
  #selection;
  /** The time at which a drag began. @type {number | undefined} */
  #anchor;
  #colors = "";
  #height;

  /**
   * @param {number} height
   * @param {AbortSignal} signal Ends it.
   * @param {(range: [number, number] | undefined) => void} onSelect Gets milliseconds after a drag, and nothing after a click.
   */
  constructor(height, signal, onSelect) {
    this.#height = height;
    this.element.style.height = `${height}px`;
    const observer = new ResizeObserver(() => requestAnimationFrame(() => this.#draw()));
    observer.observe(this.element);
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => this.#draw(), { signal });
    signal.addEventListener("abort", () => {
      observer.disconnect();
      this.#plot?.destroy();
      this.#load = undefined;
    });

    let startX = 0;
    this.element.addEventListener("pointerdown", (event) => {
      if (event.button !== 0 || !this.#plot) return;
      [this.#anchor, startX] = [this.#timeAt(event), event.clientX];
      this.element.setPointerCapture(event.pointerId);
    });
    this.element.addEventListener("pointermove", (event) => {
      if (this.#anchor === undefined) this.#explain(event);
      else this.#mark(this.#rangeTo(this.#anchor, event));
    });
    this.element.addEventListener("pointerup", (event) => {
      if (this.#anchor === undefined) return;
      this.#selection = Math.abs(event.clientX - startX) < SHORTEST_DRAG_PX ? undefined : this.#rangeTo(this.#anchor, event);
      this.#endDrag();
      onSelect(this.#selection);
    });
    this.element.addEventListener("pointercancel", () => this.#endDrag());
    this.element.addEventListener("pointerleave", () => {
      this.#tip.hidden = true;
    });
  }

  /** @param {Load} load */
  show(load) {
    this.#load = load;
    this.palette.learn(load);
    const average = format.sessions(load.average);
    this.element.ariaLabel = `Active sessions by ${load.by}, ${format.span(load.from, load.to)}: ${average} on average.`;
    this.#draw();
  }

  /** @param {[number, number] | undefined} range */
  select(range) {
    this.#selection = range;
    this.#mark(range);
  }

  #endDrag() {
    this.#anchor = undefined;
    this.#draw();
  }

  #draw() {
    const load = this.#load;
    const width = this.element.clientWidth;
    if (!load || width === 0 || this.#anchor !== undefined) return;
    const start = Date.parse(load.from) / 1000;

    // Each series is drawn from zero up to the sum so far, the tallest first.
    /** @type {(number | null)[]} */
    let sums = load.total.map((total) => (total === null ? null : 0));
    const stacks = load.series.map((series) => {
      sums = sums.map((sum, point) => (sum === null ? null : sum + (series.values[point] ?? 0)));
      return sums;
    });
    const data = /** @type {uPlot.AlignedData} */ ([
      load.total.map((_, point) => start + (point + 0.5) * load.stepSeconds),
      load.total,
      ...stacks.reverse(),
    ]);
    const fills = ["--series-other", ...load.series.map((series) => this.palette.of(series.name, series.isOther)).reverse()].map(css);
    if (this.#plot?.width === width && this.#colors === fills.join()) {
      this.#plot.setData(data);
      return;
    }
    this.#colors = fills.join();
    this.#plot?.destroy();
    this.#plot = new uPlot(this.#options(width, fills), data, this.element);
    this.#plot.over.append(this.#band, this.#tip);
  }

  /**
   * @param {number} width
   * @param {string[]} fills
   * @returns {uPlot.Options}
   */
  #options(width, fills) {
    const axis = { stroke: css("--muted"), font: FONT, ticks: { show: false }, grid: { stroke: css("--line"), width: 1 } };
    const paths = uPlot.paths.bars?.({ size: [1, Infinity], gap: width > 500 ? 1 : 0 });
    return {
      width,
      height: this.#height,
      padding: [10, 20, 0, 0],
      legend: { show: false },
      cursor: { show: false },
      scales: {
        x: { range: () => [Date.parse(this.#load?.from ?? "") / 1000, Date.parse(this.#load?.to ?? "") / 1000] },
        y: { range: (_plot, _least, most) => [0, Math.max((most ?? 0) * 1.1, 1)] },
      },
      axes: [
        { ...axis, grid: { show: false }, size: 26, space: 80, values: (_plot, ticks, _axis, _space, step) => ticks.map(tick(step)) },
        { ...axis, size: 36, space: 36 },
      ],
      series: [{}, ...fills.map((fill) => ({ fill, paths, width: 0, points: { show: false } }))],
      hooks: { drawAxes: [(plot) => this.#shadeGaps(plot)], draw: [() => this.#mark(this.#selection)] },
    };
  }

  /** @param {uPlot} plot */
  #shadeGaps(plot) {
    const { ctx, bbox } = plot;
    const scale = uPlot.pxRatio;
    const x = (/** @type {string} */ time) => clamp(plot.valToPos(Date.parse(time) / 1000, "x", true), bbox.left, bbox.left + bbox.width);
    ctx.save();
    ctx.font = FONT.replace("11", String(11 * scale));
    ctx.textAlign = "center";
    ctx.textBaseline = "middle";
    for (const gap of this.#load?.gaps ?? []) {
      const [left, width] = [x(gap.from), Math.max(x(gap.to) - x(gap.from), 2 * scale)];
      const name = GAP_NAMES[gap.reason] ?? gap.reason;
      ctx.fillStyle = css(gap.reason === "failover" ? "--warning-soft" : "--gap");
      ctx.fillRect(left, bbox.top, width, bbox.height);
      ctx.fillStyle = css("--muted");
      ctx.save();
      ctx.translate(left + width / 2, bbox.top + bbox.height / 2);
      if (ctx.measureText(name).width + 8 * scale > width) ctx.rotate(-Math.PI / 2);
      if (width >= 13 * scale) ctx.fillText(name, 0, 0);
      ctx.restore();
    }
    ctx.restore();
  }

  /** @param {[number, number] | undefined} range */
  #mark(range) {
    const plot = this.#plot;
    const [left, right] = (range ?? [0, 0]).map((time) => (plot ? clamp(plot.valToPos(time / 1000, "x"), 0, plot.over.clientWidth) : 0));
    this.#band.hidden = !(right > left);
    this.#band.style.cssText = `left: ${left}px; width: ${right - left}px`;
    if (this.#anchor !== undefined) this.#tip.hidden = true;
  }

  /** @param {PointerEvent} event */
  #timeAt(event) {
    const plot = /** @type {uPlot} */ (this.#plot);
    const box = plot.over.getBoundingClientRect();
    return plot.posToVal(clamp(event.clientX - box.left, 0, box.width - 0.01), "x") * 1000;
  }

  /**
   * Whole bars.
   * @param {number} anchor
   * @param {PointerEvent} event
   * @returns {[number, number]}
   */
  #rangeTo(anchor, event) {
    const load = /** @type {Load} */ (this.#load);
    const [start, step, end] = [Date.parse(load.from), load.stepSeconds * 1000, this.#timeAt(event)];
    const floor = (/** @type {number} */ time) => start + Math.floor((time - start) / step) * step;
    return [floor(Math.min(anchor, end)), floor(Math.max(anchor, end)) + step];
  }

  /** @param {PointerEvent} event */
  #explain(event) {
    const [load, plot] = [this.#load, this.#plot];
    if (!load || !plot) return;
    const [start, step, time] = [Date.parse(load.from), load.stepSeconds * 1000, this.#timeAt(event)];
    const point = Math.floor((time - start) / step);
    const total = load.total[point] ?? null;
    const gap = load.gaps.find((one) => Date.parse(one.from) <= time && time < Date.parse(one.to));
    const line = (/** @type {Child} */ mark, /** @type {string} */ name, /** @type {number} */ value) =>
      h("div", {}, mark, h("span.name", {}, name), h("b", {}, format.sessions(value)));
    render(
      this.#tip,
      h("p.muted", {}, format.span(start + point * step, start + (point + 1) * step)),
      gap && h("p", {}, GAP_NAMES[gap.reason] ?? gap.reason),
      load.series
        .filter((series) => series.values[point])
        .map((series) => line(swatch(this.palette.of(series.name, series.isOther)), nameOf(series), series.values[point] ?? 0)),
      total !== null && line(undefined, "Active sessions", total),
    );
    this.#tip.hidden = false;
    const [x, room, width] = [plot.valToPos(time / 1000, "x"), plot.over.clientWidth, this.#tip.offsetWidth];
    this.#tip.style.left = `${clamp(x > room / 2 ? x - width - 14 : x + 14, 0, room - width)}px`;
  }
}

/**
 * The series with their averages, and the gaps by name.
 * @param {Load} load
 * @param {Palette} palette
 */
export function legend(load, palette) {
  const gaps = Object.entries(GAP_NAMES).flatMap(([reason, name]) => {
    const all = load.gaps.filter((gap) => gap.reason === reason);
    const seconds = all.reduce((sum, gap) => sum + (Date.parse(gap.to) - Date.parse(gap.from)) / 1000, 0);
    const text = all.length === 1 ? format.span(all[0].from, all[0].to) : `${all.length} times, ${format.duration(seconds)}`;
    const mark = h("span.swatch.gap", { style: `background: var(${reason === "failover" ? "--warning-soft" : "--gap"})` });
    return all.length > 0 ? [h("li", {}, mark, h("span.name", {}, name), h("span.muted", {}, text))] : [];
  });
  const series = load.series.map((one) =>
    h(
      "li",
      { title: one.name },
      swatch(palette.of(one.name, one.isOther)),
      h("span.name", {}, nameOf(one)),
      h("span.muted", {}, format.sessions(one.average)),
    ),
  );
  return series.length + gaps.length > 0 && h("ul.legend", {}, series, gaps);
}

/**
 * @param {number} stepSeconds Between two ticks.
 * @returns {(seconds: number) => string}
 */
export function tick(stepSeconds) {
  return (seconds) => {
    const text = format.localInput(seconds * 1000).slice(11);
    if (stepSeconds >= 3600 && text === "00:00:00") return format.day(seconds * 1000);
    return stepSeconds >= 60 ? text.slice(0, 5) : text;
  };
}

/** @param {string} variable */
export function css(variable) {
  return getComputedStyle(document.documentElement).getPropertyValue(variable);
}

/**
 * @param {number} value
 * @param {number} least
 * @param {number} most
 */
function clamp(value, least, most) {
  return Math.max(least, Math.min(value, most));
}
