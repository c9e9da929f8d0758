import { dashboard, graph, stat } from "./panels.mjs";
import { firstOf, quantile, rate, when } from "./queries.mjs";

const BY_NAME = "{{namespace}}/{{name}}";
const BY_LABEL = "{{namespace}}/{{redoubt_cluster}}";
const ready = "min by (namespace, name) (redoubt_cluster_ready)";
const alarming = ["green", [1, "red"]];

/** A new leader reports nothing at first, which must not read as no trouble. */
const clusters = (query) => firstOf(`count(${query})`, when("count(redoubt_cluster_ready)", 0));
const withCondition = (type, value) => clusters(`min by (namespace, name) (redoubt_cluster_condition{type="${type}"}) == ${value}`);

export default dashboard("fleet", "All clusters", {}, [
  [
    stat("Clusters", `count(${ready})`, { description: "No data until an operator reports on a cluster." }),
    stat("Not ready", clusters(`${ready} == 0`), { colors: alarming, description: "A sleeping cluster is ready." }),
    stat("Degraded", withCondition("Degraded", 1), { colors: ["green", [1, "orange"]], description: "A paused cluster counts too." }),
    stat("Archives failing", withCondition("Archiving", 0), { colors: alarming, description: "Of the clusters with spec.objectStore." }),
    stat("Streams not ready", clusters("min by (namespace, stream) (redoubt_cluster_stream_ready) == 0"), { colors: alarming }),
    stat("Operator leaders", firstOf("count(max by (namespace, pod) (redoubt_operator_leader) == 1)", "max(redoubt_operator_leader)"), {
      colors: ["red", [1, "green"]],
      description: "One for each installation. The other tiles count only what a leader reports.",
    }),
  ],
  [
    graph("Ready by cluster", "short", { [BY_NAME]: ready }),
    graph("Incomplete segments", "short", {
      [BY_NAME]: 'max by (namespace, name) (sum by (namespace, name, job, pod) (redoubt_cluster_segments{state!="complete"}))',
    }),
  ],
  [
    graph(
      "Commits per second",
      "ops",
      {
        [BY_LABEL]: `max by (namespace, redoubt_cluster)
          (sum by (namespace, redoubt_cluster, pod) ${rate("pg_stat_database_xact_commit")}
          and on (namespace, redoubt_cluster, pod) (redoubt_ready == 1 and pg_up == 1))`,
      },
      "On the primary, while it accepts writes. Read-only transactions count too.",
    ),
    graph(
      "Fullest storage volume",
      "percentunit",
      { [BY_LABEL]: "1 - min by (namespace, redoubt_cluster) (redoubt_storage_disk_free_bytes / (redoubt_storage_disk_bytes > 0))" },
      "Of the copies that answer.",
    ),
  ],
  [
    graph("Operator API requests", "reqps", { "{{verb}} {{pod}}": `max by (pod, verb) ${rate("redoubt_operator_api_requests_total")}` }),
    graph("Reconciliation time, p99", "s", { "{{pod}}": quantile(0.99, "redoubt_operator_reconcile_seconds_bucket") }),
  ],
]);
