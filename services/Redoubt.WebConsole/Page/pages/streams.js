import { command } from "../lib/commands.js";
import { h, render } from "../lib/dom.js";
import { badge, card, empty, facts, heading, lag, note, problem, toneOf, when } from "../lib/parts.js";

const MOST_TABLES = 30;

/**
 * @param {HTMLElement} view
 * @param {Visit} visit
 */
export function streams(view, visit) {
  const how = visit.about.isKubernetes ? "Apply a ChangeStream to publish tables." : "Create one to publish tables.";
  visit.onStatus(({ value, error }) =>
    render(
      view,
      heading("Streams", "A change stream publishes each committed change to Kafka or to a folder."),
      when(value ? { value } : { error }, "Asking the cluster…", ({ cluster }) => {
        if (cluster.streamsProblem) return problem(cluster.streamsProblem);
        if (cluster.streams.length > 0) return cluster.streams.map(show);
        return h("section.card", {}, empty("No streams", how, command("createStream")));
      }),
    ),
  );
}

/** @param {Stream} stream */
function show(stream) {
  const { lagSeconds, lagBytes, message } = stream;
  const tone = toneOf(stream.state);

  // A table's state is the last that the stream has reported, also when that stands still.
  const isHalted = tone === "warning" || tone === "critical";
  const stateOf = (/** @type {{state: string}} */ { state }) => (isHalted && state === "Streaming" ? stream.state : state);
  const tables = stream.tables.toSorted((a, b) => Number(a.state === "Streaming") - Number(b.state === "Streaming"));
  const rows = tables
    .slice(0, MOST_TABLES)
    .map((table) => h("li", {}, h("code", {}, table.name), h("span.muted.small", {}, table.message), badge(stateOf(table))));
  return card(
    stream.name,
    badge(stream.state),
    message && (tone === "good" ? h("p.muted", {}, message) : note(message, tone)),
    stream.slotWarning && note(stream.slotWarning, "warning"),
    h(
      "div.wide",
      {},
      facts([
        ["Database", stream.database],
        ["Lag", lag(lagSeconds, lagBytes)],
        ["Destination", stream.destination && h("code", {}, stream.destination)],
      ]),
    ),
    rows.length > 0 && h("ul.rows", { "aria-label": "Tables" }, rows),
    tables.length > MOST_TABLES && h("p.muted.small", {}, "The command lists more tables."),
    command("streamStatus", { subject: stream.name }),
  );
}
