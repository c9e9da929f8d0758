// The link has: since (seconds) or start and end for the chart, from and to for the selection, by, branch and instance.

import { follow, latest } from "../lib/api.js";
import { LoadChart, legend, Palette } from "../lib/chart.js";
import { command } from "../lib/commands.js";
import { h, link, render } from "../lib/dom.js";
import * as format from "../lib/format.js";
import { metricCharts } from "../lib/metrics.js";
import { card, empty, heading, note, UNKNOWN, when } from "../lib/parts.js";
import { blockerList, queryList } from "./queries.js";

const RANGES = { 60: "1m", 300: "5m", 900: "15m", 3600: "1h", 21600: "6h", 86400: "24h", 604800: "7d" };
const DIMENSIONS = { wait: "Wait", query: "Query", user: "User", application: "Application" };
const USUAL_RANGE = "3600";

/**
 * @param {HTMLElement} view
 * @param {Visit} visit
 */
export function load(view, visit) {
  let query = new URLSearchParams();
  /** @type {Answer<Load>} */
  let whole = {};
  /** @type {Answer<Load>} */
  let part = {};
  /** @type {string[]} */
  let branches = [];
  /** Those of the last report of all instances. @type {string[]} */
  let instances = [];
  const ownWaits = new Palette();
  const [nextWhole, nextPart] = [latest(visit.signal), latest(visit.signal)];

  const go = (/** @type {Record<string, string | undefined>} */ changes) => {
    location.hash = link("load", query, changes);
  };
  const chart = new LoadChart(250, visit.signal, (range) => go({ from: range && format.utc(range[0]), to: range && format.utc(range[1]) }));
  const [controls, figure, below, details] = [h("div.controls"), h("span"), h("div"), h("div.stack")];
  const form = rangeForm((from, to) => {
    const isInside = whole.value && Date.parse(from) >= Date.parse(whole.value.from) && Date.parse(to) <= Date.parse(whole.value.to);
    go(isInside ? { from, to } : { start: from, end: to, since: undefined, from: undefined, to: undefined });
  });
  const metrics = metricCharts(visit.signal);
  const [title, actions] = [h("h2"), h("span.buttons")];
  view.append(
    h("div.heading-row", {}, heading("Load"), controls),
    card("Active sessions", figure, chart.element, below),
    metrics.element,
    h("div.heading-row", {}, h("div.range-title", {}, title, actions), form.element),
    details,
  );
  controls.addEventListener("change", ({ target }) => {
    if (target instanceof HTMLSelectElement) go({ instance: undefined, [target.name]: target.value });
  });

  /** @returns {[number, number] | undefined} */
  function selection() {
    const [from, to] = ["from", "to"].map((name) => Date.parse(query.get(name) ?? ""));
    return from < to ? [from, to] : undefined;
  }

  function draw() {
    const range = selection();
    const since = query.has("start") ? undefined : (query.get("since") ?? USUAL_RANGE);
    const by = query.get("by") ?? "wait";
    const unselected = { from: undefined, to: undefined };
    render(
      controls,
      choice("branch", "Database", visit.about.name, branches, query),
      choice("instance", "Instance", "All instances", instances.length > 1 ? instances : [], query),
      tabs("Split by", DIMENSIONS, by, (value) => link("load", query, { by: value })),
      tabs("Range", RANGES, since, (value) => link("load", query, { since: value, start: undefined, end: undefined, ...unselected })),
    );
    const report = whole.value;
    const isSampled = report?.total.some((total) => total !== null);
    chart.element.hidden = whole.error !== undefined;
    chart.element.inert = !report;
    chart.select(range);
    metrics.show(whole);
    render(figure, report && [isSampled && `${format.sessions(report.average)} on average · `, `times in ${format.ZONE}`]);
    render(
      below,
      when(whole, "Reading the load history…", (value) => [legend(value, chart.palette), value.warnings.map((text) => note(text))]),
    );

    const shown = range ? part : whole;
    render(title, range ? format.span(...range) : since ? "The whole range" : report ? format.span(report.from, report.to) : "");
    const zoomed = range && { start: format.utc(range[0]), end: format.utc(range[1]), since: undefined, ...unselected };
    render(
      actions,
      zoomed
        ? [
            h("a.button", { href: link("load", query, zoomed) }, "Zoom in"),
            h("a.button", { href: link("load", query, unselected) }, "Clear"),
          ]
        : h("span.muted.small", {}, "Drag across the chart to narrow it"),
    );
    if (shown.value) form.show(range?.[0] ?? Date.parse(shown.value.from), range?.[1] ?? Date.parse(shown.value.to));
    if (shown.value) ownWaits.learn(waitsOf(shown.value));
    const seconds = since && `${since}s`;
    const values = { since: Object.entries(RANGES).find(([key]) => key === since)?.[1] ?? seconds, by, branch: query.get("branch") };
    const [from, to] = range ? range.map(format.utc) : [query.get("start"), query.get("end")];
    render(
      details,
      !whole.error && when(shown, "Reading the range…", (value) => findings(value, by === "wait" ? chart.palette : ownWaits)),
      command("load", { ...values, since: from ?? values.since, until: to, instance: query.get("instance") }, "The same in a terminal"),
    );
  }

  visit.onQuery((next) => {
    query = next;
    form.forgetEdits();
    const scope = { branch: query.get("branch"), instance: query.get("instance") };
    const since = query.get("since") ?? USUAL_RANGE;
    const wanted = { ...scope, by: query.get("by"), since, from: query.get("start"), to: query.get("end") };
    const signal = nextWhole(wanted);
    if (signal) {
      whole = {};
      const points = Math.max(40, Math.min(Math.round(view.clientWidth / 6), 180));
      follow("load", { ...wanted, points }, pause(wanted.to, Number(since)), signal, (/** @type {Answer<Load>} */ answer) => {
        whole = answer;
        if (answer.value) chart.show(answer.value);
        if (answer.value && !scope.instance) instances = answer.value.instances;
        draw();
      });
    }

    const [from, to] = selection()?.map(format.utc) ?? [];
    const partSignal = nextPart({ ...scope, from, to });
    if (partSignal) part = {};
    if (partSignal && to) {
      follow("load", { ...scope, from, to }, pause(to, 0), partSignal, (/** @type {Answer<Load>} */ answer) => {
        part = answer;
        draw();
      });
    }
    draw();
  });
  follow("branches", {}, 30000, visit.signal, (/** @type {Answer<Branch[]>} */ { value }) => {
    branches = value?.map((branch) => branch.name) ?? branches;
    draw();
  });
}

/**
 * A range that ended a while ago has all its samples.
 * @param {string | null} end
 * @param {number} sinceSeconds
 */
function pause(end, sinceSeconds) {
  if (end) return Date.now() - Date.parse(end) > 30000 ? Infinity : 5000;
  return sinceSeconds > 3600 ? 60000 : 5000;
}

/**
 * The report with a series for each wait of its queries.
 * @param {Load} report
 * @returns {Load}
 */
function waitsOf(report) {
  const names = new Set(report.queries.flatMap((query) => Object.keys(query.waits)));
  return { ...report, by: "wait", series: [...names].map((name) => ({ name, average: 0, values: [], isOther: false })) };
}

/**
 * @param {Load} report
 * @param {Palette} palette
 */
function findings(report, palette) {
  const isSampled = report.total.some((total) => total !== null);
  const unsampled = !isSampled && empty(UNKNOWN, "This range has no samples.");

  // While the database sleeps or is stopped, it is known to have no sessions.
  const isWhole = report.warnings.length === 0 && report.gaps.every(({ reason }) => reason === "asleep" || reason === "stopped");
  const none = (/** @type {string} */ title, /** @type {string} */ text) =>
    isWhole ? empty(title, text) : empty(`${title} in the samples`, "A part of this range is not known.");
  const queries = report.queries.length > 0 ? queryList(report, palette, 20) : none("No active session", "The database was idle.");
  const hint = report.queries.length > 0 && report.metrics?.callsHint && h("p.muted.small", {}, report.metrics.callsHint);
  const blockers = report.blockers.length > 0 ? blockerList(report.blockers) : none("No blocker", "No session waited for a lock.");
  return h(
    "div.columns",
    {},
    card("Top queries", isSampled && `${format.sessions(report.average)} active sessions`, unsampled || queries, hint),
    card("Blockers", undefined, unsampled || blockers),
  );
}

/**
 * @param {string} label
 * @param {Record<string, string>} options
 * @param {string | undefined} present
 * @param {(value: string) => string} href
 */
function tabs(label, options, present, href) {
  const links = Object.entries(options).map(([value, text]) =>
    h("a", { href: href(value), "aria-current": value === present && "true" }, text),
  );
  return h("div.tabs", { role: "group", "aria-label": label }, links);
}

/**
 * @param {string} name In the link.
 * @param {string} label
 * @param {string} usual The text of the option that the link leaves out.
 * @param {string[]} others
 * @param {URLSearchParams} query
 */
function choice(name, label, usual, others, query) {
  const present = query.get(name) ?? "";
  const values = [...new Set(["", ...others, present])];
  const options = values.map((value) => h("option", { value, selected: value === present }, value || usual));
  return h("select", { name, "aria-label": label, hidden: values.length === 1 }, options);
}

/**
 * Chooses a range without a pointer.
 * @param {(from: string, to: string) => void} onChoose
 */
function rangeForm(onChoose) {
  const [from, to] = ["From", "To"].map(
    (name) => /** @type {HTMLInputElement} */ (h("input", { type: "datetime-local", step: 1, required: true, "aria-label": name })),
  );
  const element = h("form.controls", {}, from, h("span.muted", {}, "to"), to, h("button.button", { type: "submit" }, "Show"));
  let isEdited = false;
  element.addEventListener("input", () => {
    isEdited = true;
    to.setCustomValidity(Date.parse(from.value) >= Date.parse(to.value) ? "The end must be after the start." : "");
  });
  element.addEventListener("submit", (event) => {
    event.preventDefault();
    onChoose(format.utc(from.value), format.utc(to.value));
  });
  return {
    element,
    forgetEdits() {
      isEdited = false;
    },
    /**
     * Leaves alone what the user is typing.
     * @param {number} start
     * @param {number} end
     */
    show(start, end) {
      if (isEdited || document.activeElement === from || document.activeElement === to) return;
      [from.value, to.value] = [start, end].map(format.localInput);
      to.setCustomValidity("");
    },
  };
}
