import { command } from "../lib/commands.js";
import { h, link, render } from "../lib/dom.js";
import * as format from "../lib/format.js";
import { badge, byZone, card, complete, empty, facts, heading, lag, members, percent, pips, toneOf, UNKNOWN, when } from "../lib/parts.js";

const ROLES = ["gateway", "primary", "replica", "storage"];

/**
 * @param {HTMLElement} view
 * @param {Visit} visit
 */
export function topology(view, visit) {
  visit.onStatus(({ value, error }) =>
    render(
      view,
      heading("Topology", "The primary sends its WAL to every copy of storage. A commit returns when a quorum has it."),
      when(value ? { value } : { error }, "Asking the cluster…", ({ cluster }) => map(cluster, visit.about)),
    ),
  );
}

/**
 * @param {Cluster} cluster
 * @param {About} about
 */
function map(cluster, about) {
  if (cluster.members.length === 0) {
    return h("section.card", {}, empty("Nothing runs", `${about.name} is in the phase ${cluster.phase}.`, command("start")));
  }
  const sorted = cluster.members.toSorted((a, b) => ROLES.indexOf(a.role) - ROLES.indexOf(b.role));
  const isPlaced = (/** @type {Member} */ member) => member.role === "storage" || member.zone !== undefined;
  const computes = sorted.filter((member) => !isPlaced(member));
  const copies = members(cluster, "storage");
  const candidate = members(cluster, "replica").find((replica) => replica.state === "ready" && !replica.asOf);
  const hasQuorum = complete(copies) >= cluster.writeQuorum;
  const isReported = copies.length > 0;

  // Both changes need a quorum, and a switchover needs a primary that hands over.
  const isWritable = hasQuorum && members(cluster, "primary").some(({ state }) => state === "ready" || state === "sleeping");
  const quorumTone = hasQuorum ? "good" : "critical";
  const canAdd = !about.isKubernetes || members(cluster, "replica").length === 0;
  return [
    h(
      "div.map",
      {},
      computes.length > 0 && [h("section.zone", {}, h("h2", {}, "Compute"), h("div.members.row", {}, computes.map(box))), h("div.wire")],
      h(
        `div.quorum.${isReported ? quorumTone : "quiet"}`,
        {},
        pips(copies),
        h("strong", {}, isReported ? `${complete(copies)} of ${cluster.copies} copies complete` : "The copies are not known"),
        h("span.muted", {}, `quorum ${cluster.writeQuorum}`),
        h("span.muted", {}, cluster.durableLsn ? ["durable up to ", h("code", {}, cluster.durableLsn)] : "durable LSN not known"),
        cluster.epoch !== undefined && h("span.muted", {}, `epoch ${cluster.epoch}`),
      ),
      h("div.wire"),
      h("div.zones", {}, byZone(sorted.filter(isPlaced)).map(zone)),
    ),
    members(cluster, "primary").length > 0 &&
      card(
        "Commands",
        undefined,
        !isWritable && h("p.muted", {}, "The primary takes no commits now. ", h("a", { href: link("overview") }, "See what to do")),
        isWritable && candidate && command("switchover", { subject: candidate.name }, `Make ${candidate.name} the primary`),
        isWritable && canAdd && command("addReplica", {}, "Add a replica"),
        command("logs", {}, "Read the logs"),
      ),
  ];
}

/** @param {[string, Member[]]} zone */
function zone([name, all]) {
  const copies = all.filter((member) => member.role === "storage");
  const isDown = all.every((member) => toneOf(member.state) === "critical");
  const state = isDown ? badge("Down") : complete(copies) < copies.length ? badge("Degraded") : undefined;
  return h(
    isDown ? "section.zone.down" : "section.zone",
    { "data-zone": name },
    h("div.card-top", {}, h("h2", {}, name ? `Zone ${name}` : "No zone"), state),
    h("div.members", {}, all.map(box)),
  );
}

/** @param {Member} member */
function box(member) {
  const { disk, lagMs, lagBytes } = member;
  const isReplica = member.role === "replica";
  const lsn = member.lsn ? h("code", {}, member.lsn) : UNKNOWN;
  const used = disk && `width: ${percent(1 - disk.free / disk.total)}`;
  return h(
    `article.member.${toneOf(member.state)}`,
    { "data-member": member.name },
    h("div.card-top", {}, h("h3", {}, member.name), badge(member.state)),
    facts([
      ["Role", member.role !== "storage" && (member.asOf ? "point-in-time replica" : member.role)],
      ["As of", member.asOf],
      ["Lag", isReplica && !member.asOf && lag(lagMs === undefined ? undefined : lagMs / 1000, lagBytes)],
      ["WAL up to", member.role === "storage" && lsn],
      ["Replayed", isReplica && lsn],
      ["Sessions", member.sessions],
      ["Node", member.node],
      ["Restarts", member.restarts > 0 && member.restarts],
      ["Free", disk && `${format.bytes(disk.free)} of ${format.bytes(disk.total)}`],
    ]),
    disk && h(`div.meter.${(disk.state ?? "ample") === "ample" ? "quiet" : "warning"}`, {}, h("span", { style: used })),
    member.message && h("p.muted.small", {}, member.message),
  );
}
