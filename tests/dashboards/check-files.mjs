// Checks the dashboards without a cluster, and that each check finds the mistake that it is for: node check-files.mjs
import assert from "node:assert/strict";
import { expectation, STATES, titlesOf } from "./expectations.mjs";
import { dashboards, grafana, liveDashboards, panelsOf, theme, tilesOf } from "./grafana.mjs";
import { noData } from "./matchers.mjs";
import { schemaErrors } from "./schema.mjs";

const units = grafana.getValueFormatterIndex();
const defaults = (panel) => panel.fieldConfig.defaults;
const noQueryHas = (pattern) => (panel) => !panel.targets.some((target) => pattern.test(target.expr));
const colorsOf = (panel) => [...JSON.stringify(panel).matchAll(/"(?:color|fixedColor)":"(.*?)"/g)].map((match) => match[1]);
const frameOf = (panel, value) => grafana.createDataFrame({ fields: [{ type: "number", config: defaults(panel), values: [value] }] });

/** [what must hold, whether it does, a change that breaks it] */
const common = [
  ["Grafana knows its unit", (p) => defaults(p).unit in units, (p) => (defaults(p).unit = "seconds")],
  [
    "Grafana knows its colour mode",
    (p) => grafana.fieldColorModeRegistry.getIfExists(defaults(p).color?.mode),
    (p) => delete defaults(p).color,
  ],
  ["it has no constant for missing data", noQueryHas(/vector\(/), (p) => (p.targets[0].expr += " or vector(0)")],
  ["it has no noValue", (p) => !("noValue" in defaults(p)), (p) => (defaults(p).noValue = "0")],
  ["its sums keep pods apart", noQueryHas(/\bsum\b(?! by \([^)]*\bpod\b)/), (p) => (p.targets[0].expr = "sum(up)")],
  [
    "it selects a cluster or a pool with its namespace",
    noQueryHas(/\{(?![^}]*\$namespace)[^}]*\$(cluster|pool)|\{(?![^}]*\$(cluster|pool))[^}]*\$namespace/),
    (p) => (p.targets[0].expr = 'up{redoubt_cluster="$cluster"}'),
  ],
  [
    "it has no override or transformation, which these checks do not apply",
    (p) => p.fieldConfig.overrides.length === 0 && !p.transformations,
    (p) => (p.transformations = []),
  ],
];
const rules = {
  stat: [
    ...common,
    ["its queries are instant", (p) => p.targets.every((t) => t.instant && !t.range), (p) => delete p.targets[0].instant],
    [
      "its reducer is last",
      (p) => `${p.options.reduceOptions.calcs}` === grafana.ReducerID.last,
      (p) => (p.options.reduceOptions.calcs = ["lastNotNull"]),
    ],
    ["it has thresholds, as the default is red from 80", (p) => defaults(p).thresholds, (p) => delete defaults(p).thresholds],
    [
      "Grafana knows its colours",
      (p) => colorsOf(p).every((color) => /^(#|rgb)/.test(theme.visualization.getColorByName(color))),
      (p) => (defaults(p).thresholds.steps[0].color = "amber"),
    ],
    [
      "no series, null and NaN are a grey No data",
      (p) => [[], [frameOf(p, null)], [frameOf(p, NaN)]].every((data) => noData({ tiles: tilesOf(p, data) })),
      (p) => defaults(p).mappings.shift(),
    ],
  ],
  timeseries: [
    ...common,
    ["its lines do not cross gaps", (p) => defaults(p).custom.spanNulls === false, (p) => (defaults(p).custom.spanNulls = true)],
    ["its legend has no value", (p) => p.options.legend.calcs.length === 0, (p) => p.options.legend.calcs.push("lastNotNull")],
  ],
};

function broken(type, change) {
  const panel = structuredClone(dashboards.fleet.panels.find((panel) => panel.type === type));
  change(panel);
  return panel;
}

const mistakes = [
  broken("stat", (p) => (p.options.colorMode = "text")),
  broken("stat", (p) => (defaults(p).mappings[0].options.match = "missing")),
  broken("stat", (p) => (defaults(p).treshold = {})),
  broken("timeseries", (p) => (defaults(p).custom.spanNull = false)),
];
const errors = schemaErrors([...mistakes.map((panel) => ({ ...dashboards.fleet, panels: [panel] })), ...Object.values(dashboards)]);
assert.deepEqual(errors.splice(mistakes.length).flat(), []);
for (const [index, found] of errors.entries()) {
  assert(found.length > 0, `the schema accepts mistake ${index}`);
}

for (const [type, list] of Object.entries(rules)) {
  for (const [rule, holds, change] of list) {
    assert(!holds(broken(type, change)), `this check finds nothing: ${rule}`);
  }
}

for (const [name, dashboard] of Object.entries(dashboards)) {
  for (const panel of panelsOf(dashboard)) {
    for (const [rule, holds] of rules[panel.type]) {
      assert(holds(panel), `${name}, "${panel.title}" breaks the rule that ${rule}`);
    }
  }
}

for (const [name, dashboard] of Object.entries(liveDashboards)) {
  const panels = panelsOf(dashboard);
  assert.deepEqual(panels.map((panel) => panel.title).sort(), titlesOf(name).sort(), `expectations.mjs must list the panels of ${name}`);
  for (const panel of panels) {
    for (const state of STATES) {
      assert(expectation(name, panel.title, state), `${name}, "${panel.title}" has no expectation for ${state}`);
    }
  }
}
