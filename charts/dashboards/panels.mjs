// Grafana's JSON for a dashboard and its two kinds of panel.

const datasource = { type: "prometheus", uid: `\${datasource}` };
const COLUMNS = 24;
const HEIGHTS = { stat: 4, timeseries: 8 };

function targets(queries, instant) {
  return Object.entries(queries).map(([legendFormat, expr], index) => ({
    refId: "ABCD"[index],
    expr: expr.replace(/\s*\n\s*/g, " "),
    legendFormat,
    instant,
    range: !instant,
  }));
}

/**
 * The present value, from an instant query.
 * `words` maps values to [text, colour]. `colors` is a colour followed by [threshold, colour] pairs.
 * `each` is a label with a tile per value.
 */
export function stat(title, expr, { unit = "short", words, colors: [base, ...steps] = ["text"], each, description } = {}) {
  const mappings = [{ type: "special", options: { match: "null+nan", result: { text: "No data", color: "gray" } } }];
  if (words) {
    const options = Object.fromEntries(Object.entries(words).map(([value, [text, color]]) => [value, { text, color }]));
    mappings.push({ type: "value", options });
  }
  const thresholds = { mode: "absolute", steps: [[null, base], ...steps].map(([value, color]) => ({ value, color })) };
  return {
    title,
    description,
    type: "stat",
    datasource,
    fieldConfig: { defaults: { unit, color: { mode: "thresholds" }, thresholds, mappings }, overrides: [] },
    options: {
      reduceOptions: { calcs: ["last"] },
      colorMode: "value",
      graphMode: "none",
      textMode: each ? "value_and_name" : "value",
    },
    targets: targets({ [each ? `{{${each}}}` : title]: expr }, true),
  };
}

/** Lines that end where their data ends. `queries` maps legends to queries. */
export function graph(title, unit, queries, description) {
  // Without a soft maximum, Grafana scales a line of zeros to 100.
  const custom = { spanNulls: false, showPoints: "auto", axisSoftMax: unit === "s" ? 0.001 : 1 };
  return {
    title,
    description,
    type: "timeseries",
    datasource,
    fieldConfig: { defaults: { unit, min: 0, color: { mode: "palette-classic" }, custom }, overrides: [] },
    options: { legend: { showLegend: true, displayMode: "list", placement: "bottom", calcs: [] } },
    targets: targets(queries, false),
  };
}

/** Each line of `layout` is the title of a row, or panels that share the width. `variables` maps names to queries. */
export function dashboard(name, title, variables, layout) {
  const panels = [];
  let y = 0;
  for (const line of layout) {
    const members = typeof line === "string" ? [{ title: line, type: "row", collapsed: false, panels: [] }] : line;
    const h = Math.max(...members.map((panel) => HEIGHTS[panel.type] ?? 1));
    const w = COLUMNS / members.length;
    for (const [index, panel] of members.entries()) {
      panels.push({ id: panels.length + 1, ...panel, gridPos: { x: index * w, y, w, h } });
    }
    y += h;
  }
  const list = Object.entries(variables).map(([name, query]) => ({ name, type: "query", datasource, query, refresh: 2, sort: 1 }));
  return {
    uid: `redoubt-${name}`,
    title: `Redoubt / ${title}`,
    tags: ["redoubt"],
    schemaVersion: 39,
    editable: true,
    refresh: "30s",
    time: { from: "now-1h", to: "now" },
    templating: { list: [{ name: "datasource", type: "datasource", query: "prometheus" }, ...list] },
    panels,
  };
}
