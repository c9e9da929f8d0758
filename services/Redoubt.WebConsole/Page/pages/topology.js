import { command } from "../lib/commands.js";
import { h, render } from "../lib/dom.js";
import * as format from "../lib/format.js";
import { badge, byZone, card, complete, empty, facts, heading, members, percent, pips, toneOf, when } from "../lib/parts.js";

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
  return [
    h(
      "div.map",
      {},
      computes.length > 0 && [h("section.zone", {}, h("h2", {}, "Compute"), h("div.members.row", {}, computes.map(box))), h("div.wire")],
      h(
        `div.quorum.${hasQuorum ? "good" : "critical"}`,
        {},
        pips(copies),
        h("strong", {}, `${complete(copies)} of ${cluster.copies} copies complete`),
        h("span.muted", {}, `quorum ${cluster.writeQuorum}`),
        cluster.durableLsn && h("span.muted", {}, "durable up to ", h("code", {}, cluster.durableLsn)),
        cluster.epoch !== undefined && h("span.muted", {}, `epoch ${cluster.epoch}`),
      ),
      h("div.wire"),
      h("div.zones", {}, byZone(sorted.filter(isPlaced)).map(zone)),
    ),
    members(cluster, "primary").length > 0 &&
      card(
        "Commands",
        undefined,
        candidate && command("switchover", { subject: candidate.name }, `Make ${candidate.name} the primary`),
        (!about.isKubernetes || members(cluster, "replica").length === 0) && command("addReplica", {}, "Add a replica"),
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
  const lag = [lagMs !== undefined && format.duration(lagMs / 1000), lagBytes !== undefined && format.bytes(lagBytes)];
  const used = disk && `width: ${percent(1 - disk.free / disk.total)}`;
  return h(
    `article.member.${toneOf(member.state)}`,
    { "data-member": member.name },
    h("div.card-top", {}, h("h3", {}, member.name), badge(member.state)),
    facts([
      ["Role", member.role !== "storage" && (member.asOf ? "point-in-time replica" : member.role)],
      ["As of", member.asOf],
      ["Lag", member.role !== "primary" && !member.asOf && lag.filter(Boolean).join(", ")],
      [member.role === "storage" ? "WAL up to" : "Replayed", member.role !== "primary" && member.lsn && h("code", {}, member.lsn)],
      ["Sessions", member.sessions],
      ["Node", member.node],
      ["Restarts", member.restarts > 0 && member.restarts],
      ["Free", disk && `${format.bytes(disk.free)} of ${format.bytes(disk.total)}`],
    ]),
    disk && h(`div.meter.${(disk.state ?? "ample") === "ample" ? "quiet" : "warning"}`, {}, h("span", { style: used })),
    member.message && h("p.muted.small", {}, member.message),
  );
}
