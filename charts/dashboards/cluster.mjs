import { backups } from "./backups.mjs";
import { acceptingWrites, podStates, writeQuorum } from "./health.mjs";
import { dashboard, graph, stat } from "./panels.mjs";
import { answering, firstOf, labelled, ofPrimary, operator, pods, rate, variables, when, withoutPointInTime, writers } from "./queries.mjs";

const primary = (query) => answering(ofPrimary(query));
const replicas = (metric) => withoutPointInTime(`${answering(pods(metric))} unless ${writers}`);
const perSecond = (metric, by = "pod") => `sum by (${by}) ${rate(pods(metric))}`;

/** PostgreSQL has answered, so no rows mean no sessions or locks. */
const none = `0 * max by (pod) (${pods("pg_up")})`;
const counted = (metric, by) => answering(`sum by (pod, ${by}) (${pods(metric)}) or on (pod) ${labelled(none, by, "none")}`);

const misses = perSecond("pg_stat_database_blks_read");
const statements = (name) => perSecond(`pg_stat_statements_${name}_total`, "pod, datname, queryid");
const STATEMENT = "{{pod}} {{datname}} {{queryid}}";
const STATEMENTS_HELP =
  "Requires pg_stat_statements in shared_preload_libraries and the extension in the database postgres. " +
  "To see a statement's text: SELECT query FROM pg_stat_statements WHERE queryid = …";
const TABLE = "{{datname}} {{schemaname}}.{{relname}}";
const deadRows = pods("pg_stat_user_tables_n_dead_tup");

const streamIs = (states) => `${pods("redoubt_stream_state", `state=~"${states}"`)} == 1`;
const streamStates = [
  [streamIs("Stopped|Dropped"), 4],
  [streamIs("Starting|Waiting"), 3],
  [`${pods("redoubt_stream_held_tables")} > 0`, 5],
  [streamIs("Snapshotting"), 2],
  [streamIs("Streaming"), 1],
  [`${operator("stream_ready")} or ${pods("up", 'stream!=""')}`, 0],
].map(([query, value]) => when(`max by (stream) (${query})`, value));

/** A stream that does not run may not know of newer commits, so its 0 proves nothing. */
const streamLag = pods("redoubt_stream_lag_seconds");
const knownStreamLag = `max by (stream) (${streamLag} > 0 or ${streamLag} and on (pod) ${streamIs("Streaming")})`;
const poolWaiting = pods("redoubt_gateway_pool_waiting_clients");

export default dashboard("cluster", "One cluster", variables, [
  [
    acceptingWrites,
    writeQuorum,
    stat("Operator", firstOf(when(`max(${operator("ready")})`, 1), when(`count(${pods("up")})`, 0)), {
      words: { 0: ["No report", "orange"], 1: ["Reporting", "green"] },
      description: "Whether an operator reports on this cluster. Without one, Kubernetes clusters do not fail over. A local one has none.",
    }),
    stat("Sessions", primary(`sum by (pod) (${pods("pg_stat_activity_count")}) or ${none}`), { description: "On the primary." }),
    stat("max_connections", primary(pods("pg_settings_max_connections")), { unit: "none" }),
    stat("Size", primary(`sum by (pod) (${pods("pg_database_size_bytes")})`), { unit: "bytes", description: "Without branches." }),
  ],
  [podStates],
  "PostgreSQL",
  [
    graph("Transactions per second", "ops", {
      "{{pod}} {{datname}} committed": answering(perSecond("pg_stat_database_xact_commit", "pod, datname")),
      "{{pod}} {{datname}} rolled back": answering(perSecond("pg_stat_database_xact_rollback", "pod, datname")),
    }),
    graph("Sessions by state", "short", { "{{pod}} {{state}}": counted("pg_stat_activity_count", "state") }),
  ],
  [
    graph("Buffer cache hit ratio", "percentunit", {
      "{{pod}}": answering(`1 - ${misses} / (${misses} + ${perSecond("pg_stat_database_blks_hit")} > 0)`),
    }),
    graph("Locks", "short", { "{{pod}} {{mode}}": counted("pg_locks_count", "mode") }),
    graph("Oldest transaction", "s", { "{{pod}}": answering(`max by (pod) (${pods("pg_stat_activity_max_tx_duration")}) or ${none}`) }),
  ],
  [
    graph("Database sizes", "bytes", { "{{datname}}": `max by (datname) (${primary(pods("pg_database_size_bytes"))})` }),
    graph("Transaction ID age", "short", { "{{datname}}": `max by (datname) (${primary(pods("pg_database_xid_age"))})` }),
    graph("Free space on the cache disk", "bytes", {
      "{{pod}}": `${pods("redoubt_cache_disk_free_bytes")} and ${pods("redoubt_cache_disk_bytes")} > 0`,
    }),
  ],
  [
    graph("Replication lag", "s", { "{{pod}}": replicas("redoubt_replica_lag_seconds") }, "Behind the WAL that the replica knows of."),
    graph("Replication lag in bytes", "bytes", { "{{pod}}": replicas("redoubt_replica_lag_bytes") }),
  ],
  ...backups,
  "Statements and tables",
  [
    graph(
      "Top statements by total time (active sessions)",
      "short",
      { [STATEMENT]: `topk(10, ${answering(statements("seconds"))})` },
      STATEMENTS_HELP,
    ),
    graph(
      "Mean time of the top statements",
      "s",
      { [STATEMENT]: `topk(10, ${answering(`${statements("seconds")} / (${statements("calls")} > 0)`)})` },
      STATEMENTS_HELP,
    ),
  ],
  [
    graph(
      "Dead rows by table",
      "short",
      { [TABLE]: `max by (datname, schemaname, relname) (${primary(deadRows)})` },
      "The ten tables with the most dead rows. PostgreSQL counts from zero after a failover.",
    ),
    graph(
      "Dead row ratio by table",
      "percentunit",
      {
        [TABLE]: `max by (datname, schemaname, relname)
          (${primary(`${deadRows} / (${deadRows} + ${pods("pg_stat_user_tables_n_live_tup")})`)})`,
      },
      "Autovacuum starts at 20% by default. A ratio that stays higher suggests that a transaction or a replication slot retains old rows.",
    ),
  ],
  "Change streams",
  [
    stat("Streams", firstOf(streamStates.join(" or "), labelled(when(`max(${operator("ready")})`, -1), "stream", "Streams")), {
      each: "stream",
      words: {
        "-1": ["None", "text"],
        0: ["Down", "red"],
        1: ["Streaming", "green"],
        2: ["Snapshotting", "blue"],
        3: ["Waiting", "orange"],
        4: ["Stopped", "red"],
        5: ["Table held", "red"],
      },
      description: "A stream that is down has no lines, while its lag and its slot go on growing.",
    }),
    graph("Change stream lag", "s", { "{{stream}}": knownStreamLag }, "Age of the oldest commit that is not in the destination."),
    graph(
      "Change events per second",
      "ops",
      { "{{stream}}": `max by (stream) ${rate(pods("redoubt_stream_events_total"))}` },
      "Events that are committed in the destination, those of snapshots too.",
    ),
    graph(
      "WAL held by change streams",
      "percentunit",
      { "{{stream}}": `max by (stream) (${pods("redoubt_stream_slot_used_ratio")})` },
      "As a share of the limit at which a stream loses its slot.",
    ),
  ],
  "Branches",
  [
    graph("Branches by phase", "short", { "{{phase}}": `max by (phase) (${operator("branches")}) > 0` }, "Empty without DatabaseBranches."),
    graph(
      "Branches in storage",
      "short",
      { "{{pod}} open": pods("redoubt_storage_branches_open"), "{{pod}} incomplete": pods("redoubt_storage_branches_incomplete") },
      "An open branch uses memory. A copy does not count in the quorum of an incomplete one.",
    ),
    graph("Disk space of branches", "bytes", { "{{pod}}": pods("redoubt_storage_branch_bytes") }),
  ],
  "Gateways, with spec.gateway",
  [
    graph("Gateways", "short", { ready: `min(${operator("gateways_ready")})`, outdated: `max(${operator("gateways_outdated")})` }),
    graph("Sleep", "short", { depth: `max(${operator("sleeping")})` }, "0: awake. 1: PostgreSQL is stopped. 2: its pod is deleted too."),
    graph(
      "Reads by server",
      "ops",
      { "{{pod}} {{server}}": rate(pods("redoubt_gateway_reads_total")) },
      "Requests that could go to a replica, by the server that answered. Zero while spec.gateway.reads is Primary.",
    ),
  ],
  [
    graph(
      "Pooled backends",
      "short",
      { "{{pod}} {{state}}": pods("redoubt_gateway_pool_backends"), "{{pod}} pinned": pods("redoubt_gateway_pool_pinned_sessions") },
      "Those of branches too. A pinned session keeps a backend to itself.",
    ),
    graph(
      "Clients waiting for a backend",
      "short",
      {
        "{{pod}} for a pool": poolWaiting,
        "{{pod}} for a primary": pods("redoubt_gateway_waiting_clients"),
        "{{pod}} rejected per second": `${perSecond("redoubt_gateway_pool_rejections_total")} or 0 * max by (pod) (${poolWaiting})`,
      },
      "A rejected request has failed with SQLSTATE 53300, and has not run.",
    ),
    graph(
      "Longest wait for a backend",
      "s",
      { "{{pod}}": pods("redoubt_gateway_pool_longest_wait_seconds") },
      "How long the first client in any pool's queue has waited.",
    ),
  ],
]);
