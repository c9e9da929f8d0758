// The panels' queries on written series, for states that DashboardTests does not reach: node check-cases.mjs. It needs promtool.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { dashboards, interpolate, liveDashboards, panelsOf } from "./grafana.mjs";

const series = (prefix, labels, values) =>
  Object.entries(values).map(([name, value]) => ({ series: `${prefix}${name}{namespace="n",${labels}}`, values: `${value}x2` }));
const pod = (name, values) => series("", `redoubt_cluster="c",pod="${name}"`, { up: 1, ...values });
const operator = (values, labels = "") => series("redoubt_cluster_", `name="c",${labels}`, values);
const role = (name, value) => operator({ pod_info: 1 }, `pod="${name}",role="${value}"`);
const writer = (name, values) =>
  pod(name, { redoubt_epoch: 1, redoubt_vdl_bytes: 9, redoubt_ready: 1, pg_up: 1, pg_database_size_bytes: 7, ...values });
const copy = (name, archived_lsn_bytes, archive_lag_seconds, archive_restorable) =>
  series("redoubt_storage_", `redoubt_cluster="c",pod="${name}"`, { archived_lsn_bytes, archive_lag_seconds, archive_restorable });
const ofPool = (metric, labels, values) =>
  Object.entries(values).flatMap(([kind, value]) => series("redoubt_pool_", `name="p",${labels},kind="${kind}"`, { [metric]: value }));

/** [series, the word or number that each panel shows]. Null is no data. */
const cases = {
  "a fenced primary that still feels ready": [
    [writer("old"), writer("new", { redoubt_epoch: 2, redoubt_ready: 0, pg_database_size_bytes: 5 })],
    { "Accepting writes": "No", Size: 5 },
  ],
  "a fenced primary whose commits wait": [
    [writer("old", { redoubt_quorum_wait_seconds: 60 }), writer("new", { redoubt_epoch: 2, redoubt_quorum_wait_seconds: 0 })],
    { "Accepting writes": "Yes", "Write quorum": "Yes", "Longest quorum wait": 0 },
  ],
  "a fenced primary whose successor does not answer": [
    [writer("old"), role("old", "former-primary"), operator({ ready: 1 })],
    { "Accepting writes": "No primary", Size: null },
  ],
  "commits wait for full disks": [
    [writer("p", { redoubt_quorum_wait_seconds: 60 }), operator({ ready: 1 })],
    { "Accepting writes": "No", "Longest quorum wait": 60 },
  ],
  "a primary sleeps in its pod": [
    [writer("p", { redoubt_ready: 0, redoubt_compute_sleeping: 1, pg_up: 0, pg_settings_max_connections: 100 })],
    { "Accepting writes": "Sleeping", Sessions: null, Size: null, max_connections: null, Locks: null },
  ],
  "no clients and no replica": [[writer("p", { redoubt_replica_lag_seconds: 0 })], { Sessions: 0, Locks: 0, "Replication lag": null }],
  "an import": [[writer("p"), operator({ ready: 1, read_only: 1 })], { "Accepting writes": "Read-only" }],
  "a local standby cluster": [[pod("p", { redoubt_follow_lag_seconds: 1 })], { "Accepting writes": "Read-only" }],
  "a stalled archive beside a kept volume and a cut-off copy": [
    [copy("a", 5, 400, 0), copy("cut-off", 5, 0, 0), copy("kept", 9, 0, 1), role("kept", "kept")],
    { Archiving: "No", "Archive lag": 400 },
  ],
  "a copy that has missed uploads": [[copy("a", 9, 1, 1), copy("b", 5, 400, 0)], { Archiving: "Yes", "Archive lag": 1 }],
  "no copy answers": [
    [operator({ condition: 1 }, 'type="Archiving"'), operator({ condition: 0 }, 'type="Ready"')],
    { Archiving: null, "Archive lag": null, "Lost objects": null },
  ],
  "lost objects": [[pod("a", { redoubt_storage_archive_losses_total: "0+1" })], { "Lost objects": "Found" }],
  "a test restore passed": [[operator({ verify_failed: 0, verify_last_success_timestamp_seconds: 1 })], { "Test restore": "Passed" }],
  "a later one failed": [[operator({ verify_failed: 1, verify_last_success_timestamp_seconds: 1 })], { "Test restore": "Failed" }],
  "a later one is overdue": [
    [operator({ verify_failed: 0, verify_last_success_timestamp_seconds: 1, verify_deadline_timestamp_seconds: 2 })],
    { "Test restore": "Overdue" },
  ],
  "a stream that holds a table": [
    [series("redoubt_stream_", 'redoubt_cluster="c",pod="s",stream="s",state="Streaming"', { state: 1, held_tables: 1 })],
    { Streams: "Table held" },
  ],
  "a stopped stream": [
    [series("redoubt_stream_", 'redoubt_cluster="c",pod="s",stream="s",state="Stopped"', { state: 1, lag_seconds: 0 })],
    { Streams: "Stopped", "Change stream lag": null },
  ],
  "two operators disagree": [[operator({ ready: 1 }, 'pod="a"'), operator({ ready: 0 }, 'pod="b"')], { Clusters: 1, "Not ready": 1 }],
  "a pool with a node down": [
    [
      series("redoubt_pool_", 'name="p",pool_node="a"', { node_up: 1 }),
      series("redoubt_pool_", 'name="p",pool_node="b"', { node_up: 0 }),
      ofPool("node_bytes", 'pool_node="a"', { size: 8, free: 6, promised: 8, promisable: 16 }),
      ofPool("tenant_bytes", 'tenant="n/c"', { used: 2, quota: 8 }),
    ],
    {
      Nodes: 2,
      "Nodes down": 1,
      Tenants: 1,
      "Disk used by node": 0.25,
      "Promised by node": 0.5,
      "Space by tenant": 2,
      "Quota used by tenant": 0.25,
    },
  ],
  "a new leader": [[series("redoubt_operator_", "", { leader: 1 })], { "Operator leaders": 1, "Not ready": null }],
  "no operator leads": [[series("redoubt_operator_", "", { leader: 0 })], { "Operator leaders": 0, Clusters: null, "Not ready": null }],
};

const panels = Object.values(dashboards).flatMap(panelsOf);
const live = Object.values(liveDashboards).flatMap(panelsOf);
const judged = Object.values(cases).flatMap(([, shown]) => Object.keys(shown));
for (const panel of panels) {
  assert(live.includes(panel) || judged.includes(panel.title), `"${panel.title}" needs a case`);
}

function testOf([title, shown]) {
  const { targets, fieldConfig } = panels.find((panel) => panel.title === title);
  const words = Object.entries(fieldConfig.defaults.mappings?.find((mapping) => mapping.type === "value")?.options ?? {});
  const value = typeof shown === "string" ? Number(words.find(([, { text }]) => text === shown)[0]) : shown;
  const query = interpolate(targets[0].expr, { namespace: "n", cluster: "c", pool: "p" });
  return {
    expr: `count_values("shown", ${query})`,
    eval_time: "2m",
    exp_samples: value === null ? [] : [{ labels: `{shown="${value}"}`, value: 1 }],
  };
}

const tests = Object.entries(cases).map(([name, [input, shown]]) => ({
  name,
  interval: "1m",
  input_series: input.flat(),
  promql_expr_test: Object.entries(shown).map(testOf),
}));
const folder = mkdtempSync(join(tmpdir(), "redoubt-dashboards-"));
try {
  writeFileSync(join(folder, "cases.json"), JSON.stringify({ tests }));
  execFileSync("promtool", ["test", "rules", join(folder, "cases.json")], { stdio: "inherit" });
} finally {
  rmSync(folder, { recursive: true });
}
