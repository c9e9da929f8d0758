import { follow } from "../lib/api.js";
import { LoadChart, legend } from "../lib/chart.js";
import { command } from "../lib/commands.js";
import { h, link, render } from "../lib/dom.js";
import * as format from "../lib/format.js";
import { metricCharts } from "../lib/metrics.js";
import { byZone, card, complete, loading, members, pips, toneOf, when } from "../lib/parts.js";
import { queryList } from "./queries.js";

/** The range of the document "recent". */
const SINCE_SECONDS = 300;

/** @type {Record<Tone, string>} */
const SIGNS = { good: "✓", notice: "i", warning: "!", critical: "!", quiet: "?" };

/**
 * @param {HTMLElement} view
 * @param {Visit} visit
 */
export function overview(view, visit) {
  const [top, below, queries] = [h("div.stack"), h("div"), h("div")];
  const chart = new LoadChart(190, visit.signal, (range) => {
    const [from, to] = range?.map(format.utc) ?? [];
    location.hash = link("load", undefined, { since: SINCE_SECONDS, from, to });
  });
  const more = h("a", { href: link("load", undefined, { since: SINCE_SECONDS }) }, "Explore the load");
  const loadCard = card("Active sessions, last 5 minutes", more, chart.element, below, queries);
  const metrics = metricCharts(visit.signal);
  view.append(h("h1.unseen", {}, "Overview"), top, loadCard, metrics.element, card("Connect", undefined, command("psql")));

  visit.onStatus(({ value, error }) => {
    /** @type {Finding[] | undefined} */
    const findings = error ? [{ severity: "quiet", sentence: `The state of ${visit.about.name} is not known.` }] : value?.findings;
    const message = error ? undefined : value?.cluster.message;
    render(top, findings ? verdict(findings, message) : loading("Asking the cluster…"), value && tiles(value.cluster));
  });

  /** @param {Answer<Load>} answer */
  function showLoad(answer) {
    chart.element.hidden = answer.error !== undefined;
    if (answer.value) chart.show(answer.value);
    metrics.show(answer);
    render(
      below,
      when(answer, "Reading the load history…", (load) => [
        legend(load, chart.palette),
        load.warnings.map((text) => h("p.muted", {}, text)),
      ]),
    );
    render(queries, answer.value && answer.value.queries.length > 0 && queryList(answer.value, chart.palette, 3));
  }
  showLoad({});
  follow("recent", {}, 5000, visit.signal, showLoad);
}

/**
 * @param {Finding[]} findings
 * @param {string | undefined} message
 */
function verdict([first, ...others], message) {
  const remedy = (/** @type {Finding} */ finding) => [
    finding.advice && h("p.muted", {}, finding.advice),
    command(finding.command, { subject: finding.subject }),
  ];
  const isNews = message && ![first, ...others].some(({ sentence }) => sentence.includes(message.replace(/\.$/, "")));
  return h(
    `section.verdict.${first.severity}`,
    {},
    h("span.sign", { "aria-hidden": "true" }, SIGNS[first.severity]),
    h(
      "div.stack.tight",
      {},
      h("p", { id: "verdict", role: "status" }, first.sentence),
      remedy(first),
      isNews && h("p.muted.small", {}, `Status: ${message}`),
      others.map((other) => h("div.finding", {}, h("p", {}, h(`span.dot.${other.severity}`), other.sentence), remedy(other))),
    ),
  );
}

/** @param {Cluster} cluster */
function tiles(cluster) {
  const copies = members(cluster, "storage");
  const replicas = members(cluster, "replica");
  const lags = replicas.flatMap((replica) => (replica.asOf || replica.lagMs === undefined ? [] : [replica.lagMs / 1000]));
  const ready = (/** @type {{state: string}[]} */ all) => `${all.filter((one) => toneOf(one.state) === "good").length} of ${all.length}`;
  const { streams } = cluster;
  return h(
    "div.tiles",
    {},
    tile(
      "topology",
      "Storage copies",
      [
        `${complete(copies)} of ${cluster.copies}`,
        h(
          "span.zone-pips",
          {},
          byZone(copies).map(([, zone]) => pips(zone)),
        ),
      ],
      `A commit needs ${cluster.writeQuorum}`,
    ),
    tile(
      "topology",
      "Replicas",
      replicas.length > 0 ? ready(replicas) : "None",
      lags.length > 0 ? `At most ${format.duration(Math.max(...lags))} behind` : "No replica follows",
    ),
    tile("backups", "Recovery window", ...recoveryWindow(cluster)),
    cluster.streamsProblem
      ? tile("streams", "Change streams", "Not known", "You may not list them")
      : tile(
          "streams",
          "Change streams",
          streams.length > 0 ? ready(streams) : "None",
          streams.length > 0 ? "Streaming" : "No change is published",
        ),
  );
}

/**
 * The time that the archive and the history window cover together, and a remark.
 * @param {Cluster} cluster
 * @returns {[string, string]}
 */
export function recoveryWindow({ archive, history, phase }) {
  const length = (/** @type {number} */ ms) => format.duration(Math.max(ms / 1000, 1));
  const [from, to] = [Date.parse(archive?.from ?? ""), Date.parse(archive?.to ?? "")];
  if (history?.from) {
    const since = Date.parse(history.from);
    const isCurrent = !archive?.problem && archive?.lagSeconds === 0;
    const earlier = from < since && from <= to ? (isCurrent ? since : Math.min(to, since)) - from : 0;
    const kept = archive ? "History window and archive" : "History window; no archive";
    return [length(Date.now() - since + earlier), kept];
  }
  if (from <= to) return [length(to - from), `Up to ${format.moment(to)}`];
  if (phase === "Stopped") return ["Not known", "The cluster is stopped"];
  if (archive?.fromLsn) return ["By LSN", "No commit is archived yet"];
  if (history) return ["Not known", "The history window has no start yet"];
  return ["None", archive ? "No commit is archived yet" : "No archive and no history window"];
}

/**
 * @param {string} page
 * @param {string} title
 * @param {Child} figure
 * @param {string} remark
 */
function tile(page, title, figure, remark) {
  return h("a.tile", { href: link(page) }, h("span.label", {}, title), h("span.figure", {}, figure), h("span.muted.small", {}, remark));
}
