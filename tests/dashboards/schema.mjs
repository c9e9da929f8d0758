// @grafana/schema consists of types, so TypeScript checks each dashboard as a literal.
import { join } from "node:path";
import { load, packages, panelsOf } from "./grafana.mjs";

const ts = load("typescript");

// JSON has the values of enums, and Grafana fills in the options that a panel leaves out.
const TYPES = `
  import type { Dashboard } from "@grafana/schema";
  import type * as stat from "@grafana/schema/dist/esm/raw/composable/stat/panelcfg/x/StatPanelCfg_types.gen";
  import type * as timeseries from "@grafana/schema/dist/esm/raw/composable/timeseries/panelcfg/x/TimeSeriesPanelCfg_types.gen";
  type Json<T> = T extends string ? \`\${T}\` : T extends object ? { [K in keyof T]: Json<T[K]> } : T;
  type Options = { stat: Partial<stat.Options>; timeseries: Partial<timeseries.Options> };
  type Custom = { stat: undefined; timeseries: timeseries.FieldConfig };`;

function sourceOf(dashboard) {
  const literals = panelsOf(dashboard).flatMap((panel) => [
    [`Options["${panel.type}"]`, panel.options],
    [`Custom["${panel.type}"]`, panel.fieldConfig.defaults.custom],
  ]);
  const lines = [["Dashboard", dashboard], ...literals].map(([type, value], i) => `const v${i}: Json<${type}> = ${JSON.stringify(value)};`);
  return [TYPES, ...lines].join("\n");
}

/** The errors of each dashboard. */
export function schemaErrors(dashboards) {
  const sources = new Map(dashboards.map((dashboard, i) => [join(packages, `dashboard${i}.ts`), sourceOf(dashboard)]));
  const options = { strict: true, skipLibCheck: true, types: [], lib: ["lib.es5.d.ts"], module: ts.ModuleKind.Preserve };
  const host = ts.createCompilerHost(options);
  host.readFile = (file) => sources.get(file) ?? ts.sys.readFile(file);
  const program = ts.createProgram([...sources.keys()], options, host);
  return [...sources.keys()].map((file) =>
    program.getSemanticDiagnostics(program.getSourceFile(file)).map((error) => ts.flattenDiagnosticMessageText(error.messageText, " ")),
  );
}
