// Judges every panel and alert in the states that DashboardTests has recorded: node check-states.mjs PROMETHEUS_URL run.json
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ALERTS, expectation, PASSING_ALERTS, STATES } from "./expectations.mjs";
import { ask, framesOf, interpolate, linesOf, liveDashboards, panelsOf, tilesOf } from "./grafana.mjs";
import { draw } from "./picture.mjs";

const STEP = 5;
const [url, runFile] = process.argv.slice(2);
const { shop, twin, times } = JSON.parse(readFileSync(runFile, "utf8"));
const faults = [];
let judged = 0;

const plain = (text) => text.replaceAll(shop, "shop").replaceAll(twin, "twin");

/** The last steps before `end` that cover the run until then. */
function viewAt(end, namespace = shop) {
  const start = end - STEP * Math.ceil((end - times.healthy + 20) / STEP);
  return { url, variables: { namespace, cluster: "shop", __rate_interval: `${4 * STEP}s` }, start, end, step: STEP };
}

async function checkState(label, state, view) {
  const instant = async (query) => (await ask(url, "query", { query: interpolate(query, view.variables), time: view.end })).result;
  for (const [name, dashboard] of Object.entries(liveDashboards)) {
    for (const panel of panelsOf(dashboard)) {
      const frames = await framesOf(panel, view);
      const lines = linesOf(frames, view.end).flatMap((line) => (line.value === null ? [] : { ...line, name: plain(line.name) }));
      const shown = panel.type === "stat" ? { tiles: tilesOf(panel, frames) } : { lines };
      const expected = expectation(name, panel.title, state);
      judged++;
      if (!(await expected?.({ ...shown, count: async (query) => (await instant(query)).length }))) {
        faults.push(`${label}: ${name}, "${panel.title}" ${expected ? "must not show" : "has no expectation:"} ${JSON.stringify(shown)}`);
      }
    }
    await checkVariables(label, dashboard, view);
  }
  const passing = `ALERTS{alertstate="pending",alertname=~"${PASSING_ALERTS.join("|")}"}`;
  const alerts = (await instant(`count by (alertname) (ALERTS unless ${passing})`)).map((series) => series.metric.alertname).sort();
  if (`${alerts}` !== `${ALERTS[state]}`) {
    faults.push(`${label}: the alerts are [${alerts}], not [${ALERTS[state]}]`);
  }
}

/** The cluster can be selected, however long the state has lasted. */
async function checkVariables(label, dashboard, view) {
  for (const { name, query } of dashboard.templating.list.filter((variable) => variable.type === "query")) {
    const [, selector, key] = interpolate(query, view.variables).match(/^label_values\((.*), (\w+)\)$/);
    const { result } = await ask(url, "query", { query: selector, time: view.end });
    if (!result.some((series) => series.metric[key] === view.variables[name])) {
      faults.push(`${label}: ${dashboard.title} does not offer the ${name}`);
    }
  }
}

/** Between the states too, every point is a number from a pod that answered then. */
async function checkWholeRun(view) {
  const { start, end, step } = view;
  const { result } = await ask(url, "query_range", { query: `up{namespace!="${twin}"} == 1`, start, end, step });
  const answered = new Set(result.flatMap(({ metric, values }) => values.map(([time]) => `${metric.pod} ${time * 1000}`)));
  for (const panel of Object.values(liveDashboards).flatMap(panelsOf)) {
    const frames = panel.type === "stat" ? undefined : await framesOf(panel, view);
    for (const { refId, legendFormat } of frames ? panel.targets : []) {
      const own = frames.filter((frame) => frame.refId === refId);
      if (own.length === 0) {
        faults.push(`"${panel.title}" never has a line ${legendFormat}`);
      }
      for (const [time, { labels, values }] of own.map((frame) => frame.fields)) {
        const isSound = (value, i) => Number.isFinite(value) && (!labels.pod || answered.has(`${labels.pod} ${time.values[i]}`));
        if (values.some((value, i) => value !== null && !isSound(value, i))) {
          faults.push(`"${panel.title}" has a point that is no number, or outlives its pod: ${JSON.stringify(labels)}`);
        }
      }
    }
  }
  for (const rule of (await ask(url, "rules", {})).groups.flatMap((group) => group.rules).filter((rule) => rule.lastError)) {
    faults.push(`${rule.name} fails: ${rule.lastError}`);
  }
}

for (const state of STATES) {
  await checkState(state, state, state === "sleeping" ? viewAt(times.recovered, twin) : viewAt(times[state]));
}
await checkState("recovered", "healthy", viewAt(times.recovered));
await checkWholeRun(viewAt(Math.max(...Object.values(times))));

const pictures = process.env.REDOUBT_E2E_PICTURES;
for (const [name, dashboard] of pictures ? Object.entries(liveDashboards) : []) {
  mkdirSync(pictures, { recursive: true });
  writeFileSync(join(pictures, `${name}.svg`), (await draw(dashboard, viewAt(times.recovered))).replace(/e2e-\w+-/g, ""));
}

console.log([`${judged} views of panels judged, ${faults.length} faults`, ...faults].join("\n"));
process.exitCode = faults.length === 0 ? 0 : 1;
