// Writes the chart's dashboards: node charts/dashboards/generate.mjs. With --check, it fails if one is out of date.
import { readFileSync, writeFileSync } from "node:fs";
import cluster from "./cluster.mjs";
import commits from "./commits.mjs";
import fleet from "./fleet.mjs";
import pools from "./pools.mjs";
import storage from "./storage.mjs";

for (const [name, { panels, ...rest }] of Object.entries({ cluster, commits, fleet, pools, storage })) {
  const file = new URL(`../redoubt/monitoring/dashboards/${name}.json`, import.meta.url);
  const head = Object.entries(rest).map(([key, value]) => `  "${key}": ${JSON.stringify(value)},\n`);
  const text = `{\n${head.join("")}  "panels": [\n${panels.map((panel) => `    ${JSON.stringify(panel)}`).join(",\n")}\n  ]\n}\n`;
  if (!process.argv.includes("--check")) {
    writeFileSync(file, text);
  } else if (readFileSync(file, "utf8") !== text) {
    console.error(`${name}.json differs from its source in charts/dashboards; run: node charts/dashboards/generate.mjs`);
    process.exitCode = 1;
  }
}
