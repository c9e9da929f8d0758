// What each panel shows in each state of DashboardTests. The cluster has three copies, a replica, a gateway with a pool, an archive,
// a stream, an unused branch and one busy client. Its twin has one copy and a gateway, and sleeps without a pod.
import { between, exactly, gap, lines, noData, peak, pods, positive, some, tile, tiles, whereCounted, zero } from "./matchers.mjs";

/** The columns below. `sleeping` is the twin. After its failover, the cluster must look `healthy` again. */
export const STATES = ["healthy", "noPrimary", "noQuorum", "deadStream", "stalledArchive", "noOperator", "noPrimaryOrOperator", "sleeping"];

/** As when healthy. */
const _ = Symbol("healthy");

const [yes, no] = [tile("Yes", "green"), tile("No", "red")];
const [fine, one] = [tile("0", "green"), tile("1", "red")];
const [degraded, noReport, unset] = [tile("1", "orange"), tile("No report", "orange"), tile("Not configured", "orange")];
const up = (count, down = 0) => tiles(["Up", "green", count], ["Down", "red", down]);
const date = tile(/^2\d{3}-\d\d-\d\d \d\d:\d\d:\d\d$/);
const [ratio, brief, large] = [between(0, 1), between(0, 30), between(1e6, 1e15)];
const inCluster = (counter) => whereCounted(`${counter}{namespace="$namespace"}`);

// Rows that many panels share, by the source of their data.
const ofPrimary = (shown, absent = gap) => [shown, absent, absent, _, _, _, absent, absent];
const ofComputes = (test) => [pods(2, test), pods(1, test), pods(1, test), _, _, _, pods(1, test), gap];
const ofCopies = (test) => [pods(3, test), _, pods(1, test), _, _, _, _, pods(1, test)];
const ofOperator = (shown, sleeping = _, absent = gap) => [shown, _, _, _, _, absent, absent, sleeping];
const ofAgents = (test) => [pods(2, test), pods(1, test), _, _, _, _, pods(1, test), gap];
const ofArchive = (shown) => [shown, _, _, _, noData, _, _, unset];
const always = (shown) => [shown, _, _, _, _, _, _, _];

const health = {
  "Accepting writes": [yes, no, no, _, _, _, tile("No primary", "red"), tile("Sleeping", "blue")],
  "Write quorum": [yes, _, no, _, _, _, noData, _],
};
const Pods = [up(7), up(6, 1), up(5, 2), up(6), _, _, up(6), up(2)];
const [acks, syncs] = ["ack", "fsync"].map((name) => inCluster(`redoubt_storage_${name}_seconds_count`));
const calls = inCluster("pg_stat_statements_calls_total");
const eachThatHasLed = async (shown) => pods(await shown.count("count by (pod) (redoubt_operator_api_requests_total)"))(shown);

const rows = {
  cluster: {
    ...health,
    Operator: ofOperator(tile("Reporting", "green"), _, noReport),
    Sessions: ofPrimary(tile(/^[1-9]$/), noData),
    max_connections: ofPrimary(tile("100"), noData),
    Size: ofPrimary(tile(/^[23]\d(\.\d+)? MiB$/), noData),
    Pods,
    "Transactions per second": [pods(2, peak(0.5, 100)), pods(1), pods(1), _, _, _, pods(1), gap],
    "Sessions by state": ofComputes(between(0, 10)),
    "Buffer cache hit ratio": ofComputes(between(0.5, 1)),
    Locks: ofComputes(),
    "Oldest transaction": ofComputes(brief),
    "Database sizes": ofPrimary(lines(3, large)),
    "Transaction ID age": ofPrimary(lines(3, between(1, 1e5))),
    "Free space on the cache disk": ofAgents(large),
    "Replication lag": [pods(1, brief), _, _, _, _, _, _, gap],
    "Replication lag in bytes": [pods(1), _, _, _, _, _, _, gap],
    Archiving: [yes, _, _, _, no, _, _, unset],
    "Restorable from": ofArchive(date),
    "Restorable to": ofArchive(date),
    "Estimated restore time": ofArchive(tile(/^[\d.]+ m?s$/)),
    "Lost objects": [tile("None found", "green"), _, _, _, _, _, _, unset],
    "Test restore": ofOperator(tile("Not run yet", "orange"), unset, noData),
    "Archive lag": [lines(1, between(0, 20)), _, _, _, lines(1, between(20, 600)), _, _, gap],
    "Uploads to the archive": [some(peak(1, 1e8)), some(between(0, 1e8)), pods(1), _, some(zero), _, some(between(0, 1e8)), gap],
    Snapshots: ofCopies(zero),
    "Top statements by total time (active sessions)": [some(peak(1e-9, 5)), pods(1), pods(1), _, _, _, pods(1), gap],
    "Mean time of the top statements": [some(peak(1e-9, 60)), calls, calls, _, _, _, calls, gap],
    "Dead rows by table": ofPrimary(lines(1, positive)),
    "Dead row ratio by table": ofPrimary(lines(1, ratio)),
    Streams: [tile("Streaming", "green"), _, _, tile("Down", "red"), _, _, _, tile("None")],
    "Change stream lag": [lines(1, brief), _, _, gap, _, _, _, gap],
    "Change events per second": [lines(1, positive), lines(1, zero), lines(1, zero), gap, _, _, lines(1), gap],
    "WAL held by change streams": [lines(1, ratio), _, _, gap, _, _, _, gap],
    "Branches by phase": ofOperator(exactly({ Sleeping: 1 }), gap),
    "Branches in storage": ofCopies(between(0, 1)),
    "Disk space of branches": ofCopies(zero),
    Gateways: ofOperator(exactly({ ready: 1, outdated: 0 })),
    Sleep: ofOperator(exactly({ depth: 0 }), exactly({ depth: 2 })),
    "Reads by server": [lines(2, peak(0.1, 10)), lines(2, zero), lines(2, zero), _, _, _, lines(2), lines(2, zero)],
    "Pooled backends": [lines(3, peak(1, 5)), lines(3, zero), lines(3, zero), _, _, _, lines(3), lines(3, zero)],
    "Clients waiting for a backend": [
      lines(3, between(0, 1)),
      lines(3, peak(1, 1000)),
      lines(3, peak(1, 1000)),
      _,
      _,
      _,
      lines(3),
      lines(3, zero),
    ],
    "Longest wait for a backend": [lines(1, between(0, 5)), lines(1), lines(1), _, _, _, lines(1), lines(1, zero)],
  },
  commits: {
    ...health,
    "Commit stages, p50": ofPrimary(some(positive)),
    "Commit stages, p99": ofPrimary(some(positive)),
    "Commits waiting for a quorum": ofPrimary(pods(1, between(0, 3))),
    "Longest quorum wait": ofPrimary(pods(1, between(0, 5))),
    "Connected copies": ofPrimary(pods(1, between(3, 3))),
    "Segment lag": ofPrimary(lines(3)),
    "WAL sent to all copies": [pods(1, positive), gap, pods(1, zero), _, _, _, gap, gap],
    "WAL acknowledgement latency, p99": [pods(3, positive), gap, acks, _, _, _, acks, gap],
    "WAL fdatasync latency, p99": [pods(3, positive), syncs, syncs, _, _, _, syncs, syncs],
  },
  storage: {
    Pods,
    "Free space on the volumes": ofCopies(large),
    "WAL and page store size": ofCopies(peak(1e6, 1e9)),
    "Apply lag": ofCopies(),
    "Fetched from peers": ofCopies(),
    "Copies being repaired": ofCopies(zero),
    "Pages served to PostgreSQL": ofAgents(),
    "Page read latency in storage, p99": always(inCluster("redoubt_storage_get_pages_seconds_count")),
    "Corruption found and repaired": ofCopies(zero),
    "Scrub rate": ofCopies(),
  },
  fleet: {
    Clusters: ofOperator(tile("2"), _, noData),
    "Not ready": [fine, one, one, _, _, noData, noData, _],
    Degraded: [fine, degraded, degraded, degraded, degraded, noData, noData, _],
    "Archives failing": [fine, _, _, _, one, noData, noData, _],
    "Streams not ready": [fine, _, _, one, _, noData, noData, _],
    "Operator leaders": ofOperator(tile("1", "green"), _, noData),
    "Ready by cluster": [both(1, 1), both(0, 1), both(0, 1), _, _, gap, gap, _],
    "Incomplete segments": [both(0, 0), _, both(2, 0), _, _, gap, gap, _],
    "Commits per second": [lines(1, between(0.5, 100)), gap, gap, _, _, _, gap, _],
    "Fullest storage volume": always(lines(2, between(1e-6, 1))),
    "Operator API requests": ofOperator(eachThatHasLed),
    "Reconciliation time, p99": ofOperator(whereCounted("redoubt_operator_reconcile_seconds_count")),
  },
};

/** The alerts that are pending or firing. */
export const ALERTS = {
  healthy: [],
  noPrimary: ["RedoubtNotReady"],
  noQuorum: ["RedoubtCommitsWait", "RedoubtNotFaultTolerant", "RedoubtNotReady", "RedoubtSegmentsIncomplete"],
  deadStream: ["RedoubtStreamDown"],
  stalledArchive: ["RedoubtArchiveNotRestorable"],
  noOperator: ["RedoubtNoLeader"],
  noPrimaryOrOperator: ["RedoubtNoLeader"],
  sleeping: [],
};

/** These may be pending in any state, after the deletion of a pod or on a busy machine. They must not fire. */
export const PASSING_ALERTS = ["RedoubtMetricsMissing", "RedoubtPoolClientsWait", "RedoubtCopySlow"];

export const titlesOf = (dashboard) => Object.keys(rows[dashboard] ?? {});

/** Undefined if the table has none. */
export function expectation(dashboard, title, state) {
  const row = rows[dashboard]?.[title];
  const cell = row?.[STATES.indexOf(state)];
  return cell === _ ? row[0] : cell;
}

function both(shop, twin) {
  return exactly({ "shop/shop": shop, "twin/shop": twin });
}
