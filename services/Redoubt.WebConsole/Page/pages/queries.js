// The statements and the blockers of a range of the load.

import { h } from "../lib/dom.js";
import * as format from "../lib/format.js";
import { badge, percent } from "../lib/parts.js";

/**
 * @param {Load} load
 * @param {import("../lib/chart.js").Palette} palette Of the waits.
 * @param {number} most
 */
export function queryList(load, palette, most) {
  const queries = load.queries.slice(0, most);
  const largest = Math.max(...queries.map((query) => query.average));
  const rows = queries.map((query) => {
    const waits = Object.entries(query.waits).sort(([, a], [, b]) => b - a);
    const shares = waits.slice(0, 3).map(([name, average]) => `${name} ${Math.round((100 * average) / query.average)}%`);
    const id = query.queryId && [" · ", h("span.word", {}, `query ID ${query.queryId}`)];
    const parts = waits.map(([name, average]) =>
      h("span", { title: name, style: `width: ${percent(average / largest)}; background: var(${palette.of(name)})` }),
    );
    return h(
      "li",
      {},
      h("b.number", { title: "Average active sessions" }, format.sessions(query.average)),
      h("div.meter.stacked", {}, parts),
      h(
        "div.statement",
        {},
        h("code", {}, query.text),
        query.calls && h("p.small.calls", {}, callsText(query.calls)),
        h("p.muted.small", {}, [query.database, ...shares].filter(Boolean).join(" · "), id),
      ),
    );
  });
  return h("ol.queries", { "aria-label": "Queries, by average active sessions" }, rows);
}

/** @param {NonNullable<Query["calls"]>} calls */
function callsText({ perSecond, meanMs, meanRows, isPartial }) {
  const [rate, latency, rows] = [perSecond, meanMs, meanRows].map(format.rounded);
  return `${isPartial ? "At least " : ""}${rate} calls/s · ${latency} ms/call · ${rows} rows/call`;
}

/** @param {Blocker[]} blockers */
export function blockerList(blockers) {
  const rows = blockers.map((blocker) =>
    h(
      "li",
      {},
      h(
        "div.card-top",
        {},
        h("strong", {}, [blocker.user, blocker.application].filter(Boolean).join(" · ") || "Unknown session"),
        blocker.state && badge(blocker.state, blocker.state === "active" ? "notice" : "warning"),
      ),
      h("code", {}, blocker.query || "(no statement)"),
      h(
        "p.muted.small.kept",
        {},
        `blocked ${blocker.alsoBlocked ? "these queries" : "this query"}, for ${format.duration(blocker.waitedSeconds)} in total`,
      ),
      [blocker.blockedQuery, ...(blocker.alsoBlocked ?? [])].map((text) => h("code", {}, text)),
      h("p.muted.small", {}, format.span(blocker.from, blocker.to), blocker.pid > 0 && ` · PID ${blocker.pid}`),
    ),
  );
  return h("ol.blockers", {}, rows);
}
