import { follow } from "../lib/api.js";
import { command } from "../lib/commands.js";
import { h, render } from "../lib/dom.js";
import * as format from "../lib/format.js";
import { badge, card, empty, facts, heading, note, percent, when } from "../lib/parts.js";

/**
 * @param {HTMLElement} view
 * @param {Visit} visit
 */
export function backups(view, visit) {
  /** @type {Answer<Status>} */
  let status = {};
  /** @type {Answer<Snapshot[]>} */
  let snapshots = {};
  /** The time that the user has chosen; undefined: the latest. @type {number | undefined} */
  let target;

  function draw() {
    render(
      view,
      heading("Backups", `The points in time that ${visit.about.name} can go back to. Times are in ${format.ZONE}.`),
      when(status, "Asking the cluster…", ({ cluster }) => [
        timeline(cluster, snapshots.value ?? [], target),
        h("div.columns.even", {}, archiveCard(cluster, visit.about, target), historyCard(cluster, visit.about)),
      ]),
      card("Snapshots", undefined, when(snapshots, "Listing the snapshots…", snapshotList)),
    );
  }

  view.addEventListener("input", ({ target: slider }) => {
    if (slider instanceof HTMLInputElement) target = slider.valueAsNumber * 1000;
    draw();
  });
  visit.onStatus(({ value, error }) => {
    status = value ? { value } : { error };
    draw();
  });
  follow("snapshots", {}, 5000, visit.signal, (/** @type {Answer<Snapshot[]>} */ answer) => {
    snapshots = answer;
    draw();
  });
}

/**
 * The whole seconds of the archive's window, and the chosen one of them; undefined if it has none.
 * @param {Archive | undefined} archive
 * @param {number | undefined} target
 */
function restorable(archive, target) {
  const [min, max] = [Math.ceil(Date.parse(archive?.from ?? "") / 1000), Math.floor(Date.parse(archive?.to ?? "") / 1000)];
  return min <= max ? { min, max, value: Math.max(min, Math.min((target ?? Infinity) / 1000, max)) } : undefined;
}

/**
 * @param {Cluster} cluster
 * @param {Snapshot[]} snapshots
 * @param {number | undefined} target
 */
function timeline({ archive, history }, snapshots, target) {
  const taken = snapshots.flatMap(({ name, time, state }) => (time && state === "Ready" ? [{ name, time }] : []));
  const starts = [archive?.from, history?.from, ...taken.map(({ time }) => time)].flatMap((time) => (time ? [Date.parse(time)] : []));
  if (starts.length === 0) return h("div", { hidden: true });
  const [start, now] = [Math.min(...starts), Date.now()];
  const at = (/** @type {string | number} */ time) => (new Date(time).getTime() - start) / Math.max(now - start, 1);
  const bar = (/** @type {string} */ kind, /** @type {string} */ from, /** @type {string | number} */ to) =>
    h(`span.bar.${kind}`, { style: `left: ${percent(at(from))}; right: ${percent(1 - at(to))}` });
  const lane = (/** @type {string} */ name, /** @type {string} */ text, /** @type {Child} */ marks) =>
    h("div.lane", {}, h("div", {}, h("strong", {}, name), h("p.muted.small", {}, text)), h("div.track", {}, marks));
  const chosen = restorable(archive, target);

  // An idle database's last commit may be long ago, and yet the archive has its present state.
  const isCurrent = !archive?.problem && archive?.lagSeconds === 0;
  return card(
    "Recovery window",
    undefined,
    archive?.from && archive.to
      ? lane("Archive", format.span(archive.from, archive.to), [
          bar("good", archive.from, isCurrent ? now : archive.to),
          chosen && h("span.needle", { style: `left: ${percent(at(chosen.value * 1000))}` }),
        ])
      : lane("Archive", archive ? "No commit is archived yet" : "Off", undefined),
    lane("History", history?.from ? `Since ${format.moment(history.from)}` : "Off", history?.from && bar("notice", history.from, now)),
    lane(
      "Snapshots",
      taken.length > 0 ? format.count(taken.length, "point") : "None",
      taken.map(({ name, time }) => h("span.pin", { title: name, style: `left: ${percent(at(time))}` })),
    ),
    h("div.lane", {}, h("div"), h("div.ends.muted.small", {}, h("span", {}, format.moment(start)), h("span", {}, "now"))),
  );
}

/**
 * @param {Cluster} cluster
 * @param {About} about
 * @param {number | undefined} target
 */
function archiveCard({ archive, phase }, about, target) {
  if (!archive) {
    const how = about.isKubernetes ? "Set spec.objectStore" : "Name an object store";
    return card(
      "Archive",
      undefined,
      empty("No archive", `${how} for point-in-time recovery, even if all disks are lost.`, command("archive")),
    );
  }
  const chosen = restorable(archive, target);
  const time = chosen && format.moment(chosen.value * 1000);
  const { lagSeconds, estimatedRestoreSeconds: estimate } = archive;
  const isStopped = phase === "Stopped";
  return card(
    "Archive",
    archive.problem
      ? badge("At risk", "warning")
      : archive.fromLsn
        ? badge("Restorable", "good")
        : badge(isStopped ? "Unknown" : "Starting"),
    h("div", { hidden: !archive.problem }, archive.problem && note(archive.problem, "warning")),
    facts([
      ["Location", archive.url && h("code", {}, archive.url)],
      ["LSNs", archive.fromLsn && h("code", {}, `${archive.fromLsn} to ${archive.toLsn}`)],
      ["Lag", lagSeconds !== undefined && format.duration(lagSeconds)],
      ["A restore takes", estimate !== undefined && `about ${format.duration(Math.max(estimate, 1))}`],
    ]),
    chosen
      ? [
          h(
            "label.action",
            {},
            h("span.label", {}, `Restore ${time} into a new cluster`),
            h("input", { type: "range", ...chosen, "aria-valuetext": time }),
          ),
          command("restore", { url: archive.url, key: archive.keyFile, time: format.utc(chosen.value * 1000) }),
        ]
      : command("archiveStatus", {}, "Ask what can be restored"),
  );
}

/**
 * @param {Cluster} cluster
 * @param {About} about
 */
function historyCard({ history, phase }, about) {
  if (!history) {
    const text = `${about.isKubernetes ? "Set spec.history" : "Turn it on"} to branch, compare and undo hours or days back.`;
    const content =
      phase === "Stopped" ? empty("Not known", "The cluster is stopped.") : empty("No history window", text, command("keepHistory"));
    return card("History window", undefined, content);
  }
  return card(
    "History window",
    history.message ? badge("Shortened", "warning") : badge("On", "good"),
    history.message && note(history.message, "warning"),
    facts([
      ["Length", history.window],
      ["Reaches back to", history.from && format.moment(history.from)],
      ["Size on each copy", history.bytes !== undefined && format.bytes(history.bytes)],
    ]),
    command("createBranch", { at: "10 minutes ago" }, "Open a past state as a branch"),
  );
}

/** @param {Snapshot[]} all */
function snapshotList(all) {
  if (all.length === 0) return empty("No snapshots", "A snapshot keeps one state for as long as you like.", command("snapshot"));
  const newest = all.toSorted((a, b) => Date.parse(b.time ?? "9999") - Date.parse(a.time ?? "9999"));
  const rows = newest.map((snapshot) =>
    h(
      "li",
      {},
      h(
        "details",
        {},
        h(
          "summary",
          {},
          h("strong", {}, snapshot.name),
          h(
            "span.muted.small",
            {},
            [snapshot.time && format.moment(snapshot.time), snapshot.lsn, snapshot.message].filter(Boolean).join(" · "),
          ),
          badge(snapshot.state),
        ),
        command("restoreSnapshot", { subject: snapshot.name }, "Restore it into a new cluster"),
      ),
    ),
  );
  return [h("ul.rows", {}, rows), command("snapshot", {}, "Take another")];
}
