// What a panel shows. Prometheus's answers become data frames as in Grafana's data source, and Grafana's own code does the rest.
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";

export const packages = execFileSync(join(import.meta.dirname, "install.sh"), { encoding: "utf8" }).trim();
export const load = createRequire(join(packages, "package.json"));
export const grafana = load("@grafana/data");
export const theme = grafana.createTheme();

const folder = join(import.meta.dirname, "../../charts/redoubt/monitoring/dashboards");

/** The chart's dashboards by file name, without the extension. */
export const dashboards = Object.fromEntries(
  readdirSync(folder).map((file) => [file.replace(".json", ""), JSON.parse(readFileSync(join(folder, file), "utf8"))]),
);

export const panelsOf = (dashboard) => dashboard.panels.flatMap((panel) => (panel.type === "row" ? panel.panels : [panel]));

export const interpolate = (query, variables) => query.replace(/\$(\w+)/g, (whole, name) => variables[name] ?? whole);

export async function ask(url, path, parameters) {
  const answer = await (await fetch(`${url}/api/v1/${path}?${new URLSearchParams(parameters)}`)).json();
  if (answer.status !== "success") {
    throw new Error(`${answer.error}: ${JSON.stringify(parameters)}`);
  }
  return answer.data;
}

/** A data frame for each series of the panel. Times are in seconds. A step without a sample is null, as in a graph. */
export async function framesOf(panel, { url, variables, start, end, step }) {
  const frames = [];
  for (const target of panel.targets) {
    const query = interpolate(target.expr, variables);
    const { result } = await ask(url, ...(target.instant ? ["query", { query, time: end }] : ["query_range", { query, start, end, step }]));
    for (const { metric, value, values = [value] } of result) {
      const config = { ...configOf(panel), displayNameFromDS: grafana.renderLegendFormat(target.legendFormat, metric) };
      const frame = grafana.createDataFrame({
        refId: target.refId,
        fields: [
          { name: "Time", type: "time", config: { interval: step * 1000 }, values: values.map(([time]) => time * 1000) },
          { name: "Value", type: "number", config, labels: metric, values: values.map(([, text]) => Number(text)) },
        ],
      });
      frames.push(grafana.nullToValue(grafana.applyNullInsertThreshold({ frame, refFieldPseudoMax: (end + step) * 1000 })));
    }
  }
  return frames;
}

/** The tiles of a stat panel. */
export function tilesOf(panel, data) {
  const options = { data, fieldConfig: { defaults: configOf(panel), overrides: [] }, reduceOptions: panel.options.reduceOptions };
  return grafana.getFieldDisplayValues({ ...options, theme, timeZone: "utc", replaceVariables: (text) => text }).map(({ display }) => ({
    name: display.title,
    text: grafana.formattedValueToString(display),
    color: display.color,
  }));
}

/** The lines of a graph, each with its value at the right edge. That is null if the line has ended before. */
export function linesOf(frames, end) {
  return frames.map(({ fields: [time, field] }) => ({
    name: field.config.displayNameFromDS,
    value: field.values[time.values.indexOf(end * 1000)] ?? null,
  }));
}

/** JSON has null for the lowest threshold. */
function configOf(panel) {
  const config = structuredClone(panel.fieldConfig.defaults);
  if (config.thresholds) {
    config.thresholds.steps[0].value = -Infinity;
  }
  return config;
}

/** Those that DashboardTests fills. It has no pool, so check-cases.mjs judges each panel of the others. */
export const liveDashboards = Object.fromEntries(Object.entries(dashboards).filter(([name]) => name !== "pools"));
