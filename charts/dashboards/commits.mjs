import { acceptingWrites, writeQuorum } from "./health.mjs";
import { dashboard, graph } from "./panels.mjs";
import { ofPrimary, pods, quantile, rate, variables } from "./queries.mjs";

const stages = (q) => ({
  "{{stage}}": `max by (stage) ${ofPrimary(quantile(q, pods("redoubt_commit_stage_seconds_bucket"), "pod, stage"))}`,
});

// A primary without a quorum stops PostgreSQL when its lease ends. It then reports no waiting commits, and the connections that it had.
const waiting = (metric) => ({ "{{pod}}": ofPrimary(`${pods(metric)} > 0 or ${pods(metric)} and ${pods("redoubt_ready")} == 1`) });
const WAITING_HELP = "Without a quorum, the line ends when the primary's lease does.";
const connected = `(${pods("redoubt_segment_connected")} and on (pod) ${pods("pg_up")} + ${pods("redoubt_follow_lag_seconds")} > 0)`;

export default dashboard("commits", "Commit path", variables, [
  [acceptingWrites, writeQuorum],
  [graph("Commit stages, p50", "s", stages(0.5)), graph("Commit stages, p99", "s", stages(0.99))],
  [
    graph("Commits waiting for a quorum", "short", waiting("redoubt_commits_waiting"), WAITING_HELP),
    graph("Longest quorum wait", "s", waiting("redoubt_quorum_wait_seconds"), WAITING_HELP),
  ],
  [
    graph("Connected copies", "short", { "{{pod}}": `min by (pod) (sum by (pod, group) ${ofPrimary(connected)})` }),
    graph(
      "Segment lag",
      "bytes",
      { "{{segment}}": `max by (segment) ${ofPrimary(`${pods("redoubt_segment_lag_bytes")} and ${connected} == 1`)}` },
      "Of the copies that are connected to the primary.",
    ),
    graph("WAL sent to all copies", "Bps", { "{{pod}}": ofPrimary(rate(pods("redoubt_log_bytes_sent"))) }),
  ],
  [
    graph("WAL acknowledgement latency, p99", "s", { "{{pod}}": quantile(0.99, pods("redoubt_storage_ack_seconds_bucket")) }),
    graph("WAL fdatasync latency, p99", "s", { "{{pod}}": quantile(0.99, pods("redoubt_storage_fsync_seconds_bucket")) }),
  ],
]);
