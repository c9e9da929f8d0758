// PromQL that the dashboards share. It leaves out what is stale, and needs the operator only for what no pod knows.

/** From `up`, because a cluster that sleeps or is down has no series of a compute. */
export const variables = {
  namespace: 'label_values(up{redoubt_cluster!=""}, namespace)',
  cluster: 'label_values(up{namespace="$namespace"}, redoubt_cluster)',
};

/** A metric of the selected cluster's pods. */
export const pods = (metric, ...more) => `${metric}{${['namespace="$namespace"', 'redoubt_cluster="$cluster"', ...more]}}`;

/** The operator's metric `redoubt_cluster_NAME` of the selected cluster. Two monitors, or a change of leader, give it twice. */
export const operator = (name, ...more) => `redoubt_cluster_${name}{${['namespace="$namespace"', 'name="$cluster"', ...more]}}`;

export const condition = (type) => `min(${operator("condition", `type="${type}"`)})`;

/** `value` for each series of `query`. */
export const when = (query, value) => `(${query}) * 0 + ${value}`;

/** The first of these queries that has a result. */
export const firstOf = (...queries) => queries.map((query) => `(${query})`).join(" or on () ");

export const labelled = (query, label, value) => `label_replace(${query}, "${label}", "${value}", "", "")`;

/** Ends with the series. A plain rate goes on for its whole interval after the process has died. */
export const rate = (series) => `(rate(${series}[$__rate_interval]) and ${series})`;

/** The comparison drops the NaN of an interval without observations. */
export const quantile = (q, buckets, by = "pod") => `histogram_quantile(${q}, sum by (le, ${by}) ${rate(buckets)}) >= 0`;

/** An agent keeps its last statistics while PostgreSQL does not answer. */
export const answering = (query) => `(${query}) and on (pod) ${pods("pg_up")} == 1`;

/** Only an agent that has written has a durable LSN. */
export const writers = `${pods("redoubt_vdl_bytes")} > 0`;

const withoutRole = (role) => (query) => `(${query} unless on (pod) ${operator("pod_info", `role="${role}"`)})`;
export const withoutKeptVolumes = withoutRole("kept");
export const withoutPointInTime = withoutRole("point-in-time");

/** The writer with the highest epoch has fenced the others. */
export const ofPrimary = (query) =>
  `((${query}) and on (pod) topk(1, ${withoutRole("former-primary")(`${pods("redoubt_epoch")} and ${writers}`)}))`;
