import { follow } from "../lib/api.js";
import { LoadChart, legend } from "../lib/chart.js";
import { command, copyable } from "../lib/commands.js";
import { h, link, render } from "../lib/dom.js";
import * as format from "../lib/format.js";
import { metricCharts } from "../lib/metrics.js";
import { byZone, card, complete, empty, facts, loading, members, pips, toneOf, UNKNOWN, when } from "../lib/parts.js";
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
  view.append(h("h1.unseen", {}, "Overview"), top, loadCard, metrics.element);

  visit.onStatus(({ value, error }) => {
    /** @type {Finding[] | undefined} */
    const findings = error ? [{ severity: "quiet", sentence: `The state of ${visit.about.name} is not known.` }] : value?.findings;
    const message = error ? undefined : value?.cluster.message;
    const cards = value && [tiles(value.cluster), connect(value.cluster)];
    render(top, findings ? verdict(findings, message) : loading("Asking the cluster…"), cards);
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
    finding.sql && copyable(finding.sql),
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
function connect({ connection, phase }) {
  if (!connection) return card("Connect", undefined, empty(UNKNOWN, unreported(phase)));
  const { host, port, user, database, readAddress, secret, passFile } = connection;
  const options = passFile ? `?passfile=${encodeURIComponent(passFile)}` : "";
  const uri = (/** @type {string} */ address) =>
    `postgresql://${encodeURIComponent(user)}@${address}/${encodeURIComponent(database)}${options}`;
  const code = (/** @type {string | number} */ text) => h("code", {}, text);
  return card(
    "Connect",
    undefined,
    h(
      "div.wide",
      {},
      facts([
        ["Host", code(host)],
        ["Port", code(port)],
        ["User", code(user)],
        ["Database", code(database)],
        ["Password", secret && ["In the Secret ", code(secret)]],
        ["Read address", readAddress ? code(readAddress) : "Needs a replica"],
      ]),
    ),
    h(
      "div.actions",
      {},
      copyable(uri(`${host}:${port}`), "Reads and writes"),
      readAddress && copyable(uri(readAddress), "Reads from the replicas"),
      command("psql", {}, "A terminal"),
    ),
  );
}

/** @param {string} phase */
const unreported = (phase) => (phase === "Stopped" ? "The cluster is stopped" : "Not reported yet");

/** @param {{state: string}[]} all */
const ready = (all) => `${all.filter((one) => toneOf(one.state) === "good").length} of ${all.length}`;

/** @param {Cluster} cluster */
function tiles(cluster) {
  return h(
    "div.tiles",
    {},
    tile("topology", "Storage copies", ...storageFigure(cluster)),
    tile("topology", "Replicas", ...replicaFigure(cluster)),
    tile("backups", "Recovery window", ...recoveryWindow(cluster)),
    tile("streams", "Change streams", ...streamFigure(cluster)),
  );
}

/**
 * @param {Cluster} cluster
 * @returns {[Child, string]}
 */
function storageFigure(cluster) {
  const copies = members(cluster, "storage");
  if (copies.length === 0) return [UNKNOWN, unreported(cluster.phase)];
  const zones = byZone(copies).map(([, zone]) => pips(zone));
  return [[`${complete(copies)} of ${cluster.copies}`, h("span.zone-pips", {}, zones)], `A commit needs ${cluster.writeQuorum}`];
}

/**
 * @param {Cluster} cluster
 * @returns {[string, string]}
 */
export function replicaFigure(cluster) {
  const replicas = members(cluster, "replica");
  const following = replicas.filter((replica) => !replica.asOf);
  if (following.length === 0) {
    if (cluster.members.length === 0) return [UNKNOWN, unreported(cluster.phase)];
    if (cluster.connection?.readAddress) return [ready(replicas), "No replica runs yet"];
    return [replicas.length > 0 ? ready(replicas) : "None", "No replica follows"];
  }

  // The lag of a replica that does not run is an old one.
  const lags = following.map(({ state, lagMs }) => (state === "ready" || state === "lagging" ? (lagMs ?? NaN) : NaN));
  const most = Math.max(...lags);
  return [ready(replicas), Number.isNaN(most) ? "Lag not known" : `At most ${format.duration(most / 1000)} behind`];
}

/**
 * @param {Cluster} cluster
 * @returns {[string, string]}
 */
export function streamFigure({ streams, streamsProblem }) {
  if (streamsProblem) return [UNKNOWN, "You may not list them"];
  if (streams.length === 0) return ["None", "No change is published"];
  const others = streams.filter((stream) => toneOf(stream.state) !== "good").map((stream) => stream.state.toLowerCase());
  const counts = [...new Set(others)].map((state) => `${others.filter((other) => other === state).length} ${state}`);
  return [ready(streams), counts.join(", ") || "Streaming"];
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
    const withArchive = archive?.fromLsn ? "History window and archive" : "History window; archive not known";
    return [length(Date.now() - since + earlier), archive ? withArchive : "History window; no archive"];
  }
  if (from <= to) return [length(to - from), history ? "Archive; history window not known" : `Up to ${format.moment(to)}`];
  if (archive?.fromLsn) return ["By LSN", "Its times are not known"];
  if (archive || history) return [UNKNOWN, phase === "Stopped" ? unreported(phase) : "Storage has not reported it"];
  return ["None", "No archive and no history window"];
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
