// What several pages are made of.

import { h } from "./dom.js";
import * as format from "./format.js";

/** Stands for a value that applies but is not reported. "None" and "Off" are only for what is known to be absent. */
export const UNKNOWN = "Not known";

/** @type {[Tone, string[]][]} */
const STATES = [
  ["good", ["ready", "complete", "streaming", "following"]],
  ["quiet", ["sleeping", "excluded", "unknown", "expired", "detached", "gone"]],
  ["warning", ["degraded", "behind", "repairing", "lagging", "waiting", "restarting"]],
  ["critical", ["failed", "stopped", "down", "unavailable", "unreachable", "unresponsive", "missing", "isolated", "fenced", "lost"]],
];

/**
 * A state that is not listed is a transition, or one of a later release.
 * @param {string} state
 * @returns {Tone}
 */
export const toneOf = (state) => STATES.find(([, states]) => states.includes(state.split(":")[0].toLowerCase()))?.[0] ?? "notice";

/** @param {string} state */
export const badge = (state, tone = toneOf(state)) => h(`span.badge.${tone}`, {}, state.charAt(0).toUpperCase() + state.slice(1));

/**
 * @param {string} title
 * @param {Child} [about]
 */
export const heading = (title, about) => h("div.heading", {}, h("h1", {}, title), about && h("p.muted", {}, about));

/**
 * @param {Child} title
 * @param {Child} aside Beside the title.
 * @param {Child[]} children
 */
export const card = (title, aside, ...children) =>
  h("section.card", {}, h("div.card-top", {}, h("h2", {}, title), aside && h("div.aside", {}, aside)), children);

/** @param {string} what */
export const loading = (what) => h("div.loading", { role: "status" }, what);

/** @param {string} sentence */
export const problem = (sentence) => h("p.note.critical.problem", {}, sentence);

/** @param {Child} sentence */
export const note = (sentence, tone = "notice") => h(`p.note.${tone}`, {}, sentence);

/**
 * @param {string} title
 * @param {Child} text
 * @param {Child[]} children
 */
export const empty = (title, text, ...children) => h("div.empty", {}, h("strong", {}, title), h("p.muted", {}, text), children);

/**
 * Shows a document, its error, or that it is awaited.
 * @template T
 * @param {Answer<T>} answer
 * @param {string} awaited
 * @param {(value: T) => Child} show
 */
export const when = (answer, awaited, show) =>
  answer.error ? problem(answer.error) : answer.value ? show(answer.value) : loading(awaited);

/** @param {[string, Child][]} pairs One without a value is left out. */
export const facts = (pairs) =>
  h(
    "dl.facts",
    {},
    pairs.map(([name, value]) => (value || value === 0) && h("div", {}, h("dt", {}, name), h("dd", {}, value))),
  );

/**
 * A box that scrolls by itself, also with the keyboard.
 * @param {string} label
 * @param {Child} content
 */
export const scroller = (label, content) => h("div.scroller", { tabindex: 0, role: "group", "aria-label": label }, content);

/** @param {number} share From 0 to 1. */
export const percent = (share) => `${(Math.min(Math.max(share, 0), 1) * 100).toFixed(2)}%`;

/**
 * @param {Cluster} cluster
 * @param {string} role
 */
export const members = (cluster, role) => cluster.members.filter((member) => member.role === role);

/**
 * @param {Member[]} all
 * @returns {[string, Member[]][]} Sorted by zone, which is empty for those without one.
 */
export function byZone(all) {
  const zones = [...new Set(all.map((member) => member.zone ?? ""))].sort();
  return zones.map((zone) => [zone, all.filter((member) => (member.zone ?? "") === zone)]);
}

/**
 * @param {number | undefined} seconds
 * @param {number | undefined} bytes
 */
export const lag = (seconds, bytes) =>
  [seconds !== undefined && format.duration(seconds), bytes !== undefined && format.bytes(bytes)].filter(Boolean).join(", ") || UNKNOWN;

/**
 * What an archive can restore.
 * @param {Archive} archive
 */
export function archiveSpan({ from, to, fromLsn, toLsn }) {
  if (from && to) return format.span(from, to);
  return fromLsn ? `LSN ${fromLsn} to ${toLsn}` : UNKNOWN;
}

/** @param {Member[]} copies */
export const complete = (copies) => copies.filter((copy) => toneOf(copy.state) === "good").length;

/** @param {Member[]} copies */
export const pips = (copies) =>
  h(
    "span.pips",
    { "aria-hidden": "true" },
    copies.map((copy) => h(`span.${toneOf(copy.state)}`, { title: `${copy.name}: ${copy.state}` })),
  );
