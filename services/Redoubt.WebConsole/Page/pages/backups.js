import { follow } from "../lib/api.js";
import { command, createBranch } from "../lib/commands.js";
import { h, render } from "../lib/dom.js";
import * as format from "../lib/format.js";
import { archiveSpan, badge, card, empty, facts, heading, lag, note, percent, UNKNOWN, when } from "../lib/parts.js";

/**
 * @param {HTMLElement} view
 * @param {Visit} visit
 */
export function backups(view, visit) {
  /** @type {Answer<Status>} */
  let status = {};
  /** @type {Answer<Snapshot[]>} */
  let snapshots = {};
  /** @type {Branch[]} */
  let branches = [];
  /** The time that the user has chosen; undefined: the archive's end. @type {number | undefined} */
  let target;

  function draw() {
    render(
      view,
      heading("Backups", `The points in time that ${visit.about.name} can go back to. Times are in ${format.ZONE}.`),
      when(status, "Asking the cluster…", ({ cluster }) => [
        timeline(cluster, snapshots.value, target),
        h("div.columns.even", {}, archiveCard(cluster, visit.about, target), historyCard(cluster, visit.about, branches)),
      ]),
      card("Snapshots", undefined, when(snapshots, "Listing the snapshots…", snapshotList)),
    );
  }

  view.addEventListener("input", ({ target: slider }) => {
    if (slider instanceof HTMLInputElement) target = slider.value === slider.max ? undefined : slider.valueAsNumber * 1000;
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
  follow("branches", {}, 5000, visit.signal, (/** @type {Answer<Branch[]>} */ { value }) => {
    branches = value ?? branches;
    draw();
  });
}

/**
 * The slider's positions; undefined if the archive's times are not known. Each is a whole second of the window, but the last, which is
 * the archive's end: no whole second includes the newest commits and is also known to be archived.
 * @param {Archive | undefined} archive
 * @param {number | undefined} target
 */
function restorable(archive, target) {
  const [min, max] = [Math.ceil(Date.parse(archive?.from ?? "") / 1000), Math.floor(Date.parse(archive?.to ?? "") / 1000) + 1];
  return min < max ? { min, max, value: Math.max(min, Math.min((target ?? Infinity) / 1000, max)) } : undefined;
}

/**
 * @param {Cluster} cluster
 * @param {Snapshot[] | undefined} snapshots Undefined: they are not known.
 * @param {number | undefined} target
 */
function timeline({ archive, history }, snapshots, target) {
  const taken = snapshots?.flatMap(({ name, time, state }) => (time && state === "Ready" ? [{ name, time }] : [])) ?? [];
  const starts = [archive?.from, history?.from, ...taken.map(({ time }) => time)].flatMap((time) => (time ? [Date.parse(time)] : []));
  const [start, now] = [Math.min(...starts), Date.now()];
  const at = (/** @type {string | number} */ time) => (new Date(time).getTime() - start) / Math.max(now - start, 1);
  const bar = (/** @type {string} */ kind, /** @type {string} */ from, /** @type {string | number} */ to) =>
    h(`span.bar.${kind}`, { style: `left: ${percent(at(from))}; right: ${percent(1 - at(to))}` });
  const lane = (/** @type {string} */ name, /** @type {string} */ text, /** @type {Child} */ marks) =>
    h("div.lane", {}, h("div", {}, h("strong", {}, name), h("p.muted.small", {}, text)), h("div.track", {}, marks));
  const chosen = restorable(archive, target);
  const since = history?.from ? `Since ${format.moment(history.from)}` : UNKNOWN;
  const points = snapshots?.length === 0 ? "None" : format.count(taken.length, "point");

  // An idle database's last commit may be long ago, and yet the archive has its present state.
  const isCurrent = !archive?.problem && archive?.lagSeconds === 0;
  return card(
    "Recovery window",
    undefined,
    lane("Archive", archive ? archiveSpan(archive) : "Off", [
      archive?.from && archive.to && bar("good", archive.from, isCurrent ? now : archive.to),
      chosen && h("span.needle", { style: `left: ${percent(at(chosen.value * 1000))}` }),
    ]),
    lane("History", history ? since : "Off", history?.from && bar("notice", history.from, now)),
    lane(
      "Snapshots",
      snapshots ? points : UNKNOWN,
      taken.map(({ name, time }) => h("span.pin", { title: name, style: `left: ${percent(at(time))}` })),
    ),
    starts.length > 0 &&
      h("div.lane", {}, h("div"), h("div.ends.muted.small", {}, h("span", {}, format.moment(start)), h("span", {}, "now"))),
  );
}

/**
 * @param {Cluster} cluster
 * @param {About} about
 * @param {number | undefined} target
 */
function archiveCard({ archive }, about, target) {
  if (!archive) {
    const how = about.isKubernetes ? "Set spec.objectStore" : "Name an object store";
    return card(
      "Archive",
      undefined,
      empty("No archive", `${how} for point-in-time recovery, even if all disks are lost.`, command("archive")),
    );
  }
  const chosen = restorable(archive, target);
  const time = chosen && chosen.value < chosen.max ? chosen.value * 1000 : undefined;
  const what = time ? format.moment(time) : "all that is archived";
  const label = `Restore ${what} into a new cluster`;
  const { estimatedRestoreSeconds: estimate } = archive;
  const state = archive.fromLsn ? badge("Restorable", "good") : badge(UNKNOWN, "quiet");
  return card(
    "Archive",
    archive.problem ? badge("At risk", "warning") : state,
    h("div", { hidden: !archive.problem }, archive.problem && note(archive.problem, "warning")),
    facts([
      ["Location", archive.url && h("code", {}, archive.url)],
      ["LSNs", archive.fromLsn ? h("code", {}, `${archive.fromLsn} to ${archive.toLsn}`) : UNKNOWN],
      ["Lag", lag(archive.lagSeconds, undefined)],
      ["A restore takes", estimate !== undefined && `about ${format.duration(Math.max(estimate, 1))}`],
    ]),
    chosen && h("label.action", {}, h("span.label", {}, label), h("input", { type: "range", ...chosen, "aria-valuetext": what })),
    archive.fromLsn
      ? command("restore", { url: archive.url, key: archive.keyFile, time: time && format.utc(time) }, chosen ? undefined : label)
      : command("archiveStatus", {}, "Ask what can be restored"),
  );
}

/**
 * @param {Cluster} cluster
 * @param {About} about
 * @param {Branch[]} branches
 */
function historyCard({ history, phase }, about, branches) {
  if (!history) {
    const text = `${about.isKubernetes ? "Set spec.history" : "Turn it on"} to branch, compare and undo hours or days back.`;
    return card("History window", undefined, empty("No history window", text, command("keepHistory")));
  }
  if (!history.isReported) {
    const why = phase === "Stopped" ? "The cluster is stopped." : "Too few copies of storage report it.";
    return card("History window", undefined, empty(UNKNOWN, why));
  }
  return card(
    "History window",
    history.message ? badge("Shortened", "warning") : badge("On", "good"),
    history.message && note(history.message, "warning"),
    facts([
      ["Length", history.window],
      ["Reaches back to", history.from ? format.moment(history.from) : UNKNOWN],
      ["Size on each copy", history.bytes !== undefined && format.bytes(history.bytes)],
    ]),
    createBranch(branches, "Open a past state as a branch", "10 minutes ago"),
  );
}

/** @param {Snapshot[]} all */
function snapshotList(all) {
  if (all.length === 0) return empty("No snapshots", "A snapshot keeps one state for as long as you like.", command("snapshot"));
  const newest = all.toSorted((a, b) => Date.parse(b.time ?? "9999") - Date.parse(a.time ?? "9999"));
  const rows = newest.map((snapshot) =>
    h(
      "li",
      { "data-key": `${snapshot.name} ${snapshot.lsn}` },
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
