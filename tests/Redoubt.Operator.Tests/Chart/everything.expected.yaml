---
# Source: redoubt/templates/networkpolicy.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: redoubt
  namespace: redoubt-system
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.3.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: redoubt-operator
      app.kubernetes.io/instance: redoubt
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector: {}
      ports:
        - port: 8080
          protocol: TCP
---
# Source: redoubt/templates/serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: keeper
  namespace: redoubt-system
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.3.0
  annotations:
    a: b
---
# Source: redoubt/templates/monitoring.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: redoubt-dashboard-cluster
  namespace: redoubt-system
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.3.0
    grafana_dashboard: "1"
data:
  redoubt-cluster.json: |-
    {
      "uid": "redoubt-cluster",
      "title": "Redoubt / One cluster",
      "tags": ["redoubt"],
      "schemaVersion": 39,
      "editable": true,
      "refresh": "30s",
      "time": {"from": "now-1h", "to": "now"},
      "templating": {"list": [{"name": "datasource", "type": "datasource", "query": "prometheus"}, {"name": "namespace", "type": "query", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "query": "label_values(redoubt_ready, namespace)", "refresh": 2, "sort": 1}, {"name": "cluster", "type": "query", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "query": "label_values(redoubt_ready{namespace=\"$namespace\"}, redoubt_cluster)", "refresh": 2, "sort": 1}]},
      "panels": [
        {"id": 1, "title": "Accepting writes", "type": "stat", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 0, "y": 0, "w": 6, "h": 4}, "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []}, "options": {"reduceOptions": {"calcs": ["lastNotNull"]}}, "targets": [{"refId": "A", "expr": "max(redoubt_ready{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})", "legendFormat": ""}]},
        {"id": 2, "title": "Sessions", "type": "stat", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 6, "y": 0, "w": 6, "h": 4}, "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []}, "options": {"reduceOptions": {"calcs": ["lastNotNull"]}}, "targets": [{"refId": "A", "expr": "sum(pg_stat_activity_count{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})", "legendFormat": ""}]},
        {"id": 3, "title": "max_connections", "type": "stat", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 12, "y": 0, "w": 6, "h": 4}, "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []}, "options": {"reduceOptions": {"calcs": ["lastNotNull"]}}, "targets": [{"refId": "A", "expr": "max(pg_settings_max_connections{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})", "legendFormat": ""}]},
        {"id": 4, "title": "Size", "type": "stat", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 18, "y": 0, "w": 6, "h": 4}, "fieldConfig": {"defaults": {"unit": "bytes", "min": 0}, "overrides": []}, "options": {"reduceOptions": {"calcs": ["lastNotNull"]}}, "targets": [{"refId": "A", "expr": "sum(max by (datname) (pg_database_size_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}))", "legendFormat": ""}]},
        {"id": 5, "title": "Transactions per second", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 0, "y": 4, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "ops", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "sum by (datname) (rate(pg_stat_database_xact_commit{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval]))", "legendFormat": "{{datname}} committed"}, {"refId": "B", "expr": "sum by (datname) (rate(pg_stat_database_xact_rollback{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval]))", "legendFormat": "{{datname}} rolled back"}]},
        {"id": 6, "title": "Sessions by state", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 12, "y": 4, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "sum by (state) (pg_stat_activity_count{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})", "legendFormat": "{{state}}"}]},
        {"id": 7, "title": "Buffer cache hit ratio", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 0, "y": 12, "w": 8, "h": 8}, "fieldConfig": {"defaults": {"unit": "percentunit", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "sum(rate(pg_stat_database_blks_hit{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval])) / (sum(rate(pg_stat_database_blks_hit{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval])) + sum(rate(pg_stat_database_blks_read{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval])))", "legendFormat": "hits"}]},
        {"id": 8, "title": "Locks", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 8, "y": 12, "w": 8, "h": 8}, "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "sum by (mode) (pg_locks_count{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})", "legendFormat": "{{mode}}"}]},
        {"id": 9, "title": "Oldest transaction", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 16, "y": 12, "w": 8, "h": 8}, "fieldConfig": {"defaults": {"unit": "s", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "max by (datname) (pg_stat_activity_max_tx_duration{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})", "legendFormat": "{{datname}}"}]},
        {"id": 10, "title": "Database sizes", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 0, "y": 20, "w": 8, "h": 8}, "fieldConfig": {"defaults": {"unit": "bytes", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "max by (datname) (pg_database_size_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})", "legendFormat": "{{datname}}"}]},
        {"id": 11, "title": "Transaction ID age", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 8, "y": 20, "w": 8, "h": 8}, "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "max by (datname) (pg_database_xid_age{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})", "legendFormat": "{{datname}}"}]},
        {"id": 12, "title": "Free space on the cache disk", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 16, "y": 20, "w": 8, "h": 8}, "fieldConfig": {"defaults": {"unit": "bytes", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "redoubt_cache_disk_free_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}", "legendFormat": "{{pod}}"}]},
        {"id": 13, "title": "Replication lag", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 0, "y": 28, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "s", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "redoubt_replica_lag_seconds{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}", "legendFormat": "{{pod}}"}]},
        {"id": 14, "title": "Replication lag in bytes", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 12, "y": 28, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "bytes", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "redoubt_replica_lag_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}", "legendFormat": "{{pod}}"}]},
        {"id": 15, "title": "Top statements by total time (active sessions)", "description": "Requires pg_stat_statements in shared_preload_libraries and the extension in the database postgres. To see a statement's text: SELECT query FROM pg_stat_statements WHERE queryid = …", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 0, "y": 36, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "topk(10, sum by (datname, queryid) (rate(pg_stat_statements_seconds_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval])))", "legendFormat": "{{datname}} {{queryid}}"}]},
        {"id": 16, "title": "Mean time of the top statements", "description": "Requires pg_stat_statements in shared_preload_libraries and the extension in the database postgres. To see a statement's text: SELECT query FROM pg_stat_statements WHERE queryid = …", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 12, "y": 36, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "s", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "topk(10, sum by (datname, queryid) (rate(pg_stat_statements_seconds_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval])) / (sum by (datname, queryid) (rate(pg_stat_statements_calls_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval])) > 0))", "legendFormat": "{{datname}} {{queryid}}"}]},
        {"id": 17, "title": "Dead rows by table", "description": "The ten tables with the most dead rows.", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 0, "y": 44, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "max by (datname, schemaname, relname) (pg_stat_user_tables_n_dead_tup{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})", "legendFormat": "{{datname}} {{schemaname}}.{{relname}}"}]},
        {"id": 18, "title": "Dead row ratio by table", "description": "Autovacuum starts at 20% by default. A ratio that stays higher suggests that a transaction or a replication slot retains old rows.", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 12, "y": 44, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "percentunit", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "max by (datname, schemaname, relname) (pg_stat_user_tables_n_dead_tup{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} / (pg_stat_user_tables_n_dead_tup{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} + pg_stat_user_tables_n_live_tup{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}))", "legendFormat": "{{datname}} {{schemaname}}.{{relname}}"}]},
        {"id": 19, "title": "Gateways", "description": "Zero for a cluster without spec.gateway.", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 0, "y": 52, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "max(redoubt_cluster_gateways_ready{namespace=\"$namespace\",name=\"$cluster\"}) or vector(0)", "legendFormat": "ready"}, {"refId": "B", "expr": "max(redoubt_cluster_gateways_outdated{namespace=\"$namespace\",name=\"$cluster\"}) or vector(0)", "legendFormat": "outdated"}]},
        {"id": 20, "title": "Sleep", "description": "0: awake. 1: PostgreSQL is stopped. 2: its pod is deleted too.", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 12, "y": 52, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "max(redoubt_cluster_sleeping{namespace=\"$namespace\",name=\"$cluster\"}) or vector(0)", "legendFormat": "depth"}]},
        {"id": 21, "title": "Branches by phase", "description": "Zero for a cluster without DatabaseBranches.", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 0, "y": 60, "w": 8, "h": 8}, "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "(max by (phase) (redoubt_cluster_branches{namespace=\"$namespace\",name=\"$cluster\"}) > 0) or on () vector(0)", "legendFormat": "{{phase}}"}]},
        {"id": 22, "title": "Branches in storage", "description": "An open branch uses memory. A copy does not count in the quorum of an incomplete one.", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 8, "y": 60, "w": 8, "h": 8}, "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "max(redoubt_storage_branches_open{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) or vector(0)", "legendFormat": "open"}, {"refId": "B", "expr": "max(redoubt_storage_branches_incomplete{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) or vector(0)", "legendFormat": "incomplete"}]},
        {"id": 23, "title": "Disk space of branches", "description": "What all branches add to the largest copy.", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 16, "y": 60, "w": 8, "h": 8}, "fieldConfig": {"defaults": {"unit": "bytes", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "max(redoubt_storage_branch_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) or vector(0)", "legendFormat": "size"}]},
        {"id": 24, "title": "Change stream lag", "description": "Age of the oldest commit that is not in the destination. Zero for a cluster without ChangeStreams.", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 0, "y": 68, "w": 8, "h": 8}, "fieldConfig": {"defaults": {"unit": "s", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "max by (stream) (redoubt_stream_lag_seconds{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) or on () vector(0)", "legendFormat": "{{stream}}"}]},
        {"id": 25, "title": "Change events per second", "description": "Events that are committed in the destination, those of snapshots too.", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 8, "y": 68, "w": 8, "h": 8}, "fieldConfig": {"defaults": {"unit": "ops", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "sum by (stream) (rate(redoubt_stream_events_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval])) or on () vector(0)", "legendFormat": "{{stream}}"}]},
        {"id": 26, "title": "WAL held by change streams", "description": "As a share of the limit at which a stream loses its slot.", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 16, "y": 68, "w": 8, "h": 8}, "fieldConfig": {"defaults": {"unit": "percentunit", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "max by (stream) (redoubt_stream_slot_used_ratio{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) or on () vector(0)", "legendFormat": "{{stream}}"}]},
        {"id": 27, "title": "Pooled backends", "description": "Summed over the gateways. A pinned session keeps a backend to itself. Zero without spec.gateway.pool.", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 0, "y": 76, "w": 6, "h": 8}, "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "sum by (state) (redoubt_gateway_pool_backends{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) or on () vector(0)", "legendFormat": "{{state}}"}, {"refId": "B", "expr": "sum(redoubt_gateway_pool_pinned_sessions{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) or on () vector(0)", "legendFormat": "pinned"}]},
        {"id": 28, "title": "Clients waiting for a backend", "description": "A rejected request has failed with SQLSTATE 53300, and has not run.", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 6, "y": 76, "w": 6, "h": 8}, "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "sum(redoubt_gateway_pool_waiting_clients{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) or on () vector(0)", "legendFormat": "waiting"}, {"refId": "B", "expr": "sum(rate(redoubt_gateway_pool_rejections_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval])) or on () vector(0)", "legendFormat": "rejected per second"}]},
        {"id": 29, "title": "Longest wait for a backend", "description": "How long the first client in any pool's queue has waited.", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 12, "y": 76, "w": 6, "h": 8}, "fieldConfig": {"defaults": {"unit": "s", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "max(redoubt_gateway_pool_longest_wait_seconds{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) or on () vector(0)", "legendFormat": "wait"}]},
        {"id": 30, "title": "Reads by server", "description": "Requests that could go to a replica, by the server that answered. Zero while spec.gateway.reads is Primary.", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 18, "y": 76, "w": 6, "h": 8}, "fieldConfig": {"defaults": {"unit": "ops", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "sum by (server) (rate(redoubt_gateway_reads_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval])) or on () vector(0)", "legendFormat": "{{server}}"}]}
      ]
    }
---
# Source: redoubt/templates/monitoring.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: redoubt-dashboard-commits
  namespace: redoubt-system
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.3.0
    grafana_dashboard: "1"
data:
  redoubt-commits.json: |-
    {
      "uid": "redoubt-commits",
      "title": "Redoubt / Commit path",
      "tags": ["redoubt"],
      "schemaVersion": 39,
      "editable": true,
      "refresh": "30s",
      "time": {"from": "now-1h", "to": "now"},
      "templating": {"list": [{"name": "datasource", "type": "datasource", "query": "prometheus"}, {"name": "namespace", "type": "query", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "query": "label_values(redoubt_ready, namespace)", "refresh": 2, "sort": 1}, {"name": "cluster", "type": "query", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "query": "label_values(redoubt_ready{namespace=\"$namespace\"}, redoubt_cluster)", "refresh": 2, "sort": 1}]},
      "panels": [
        {"id": 1, "title": "Commit stages, p50", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 0, "y": 0, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "s", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "histogram_quantile(0.5, sum by (le, stage) (rate(redoubt_commit_stage_seconds_bucket{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval])))", "legendFormat": "{{stage}}"}]},
        {"id": 2, "title": "Commit stages, p99", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 12, "y": 0, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "s", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "histogram_quantile(0.99, sum by (le, stage) (rate(redoubt_commit_stage_seconds_bucket{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval])))", "legendFormat": "{{stage}}"}]},
        {"id": 3, "title": "Commits waiting for a quorum", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 0, "y": 8, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "redoubt_commits_waiting{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}", "legendFormat": "{{pod}}"}]},
        {"id": 4, "title": "Longest quorum wait", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 12, "y": 8, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "s", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "redoubt_quorum_wait_seconds{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}", "legendFormat": "{{pod}}"}]},
        {"id": 5, "title": "Segment lag", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 0, "y": 16, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "bytes", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "redoubt_segment_lag_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}", "legendFormat": "{{segment}}"}]},
        {"id": 6, "title": "WAL sent to all copies", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 12, "y": 16, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "Bps", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "sum(rate(redoubt_log_bytes_sent{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval]))", "legendFormat": "sent"}]},
        {"id": 7, "title": "WAL acknowledgement latency, p99", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 0, "y": 24, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "s", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "histogram_quantile(0.99, sum by (le, pod) (rate(redoubt_storage_ack_seconds_bucket{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval])))", "legendFormat": "{{pod}}"}]},
        {"id": 8, "title": "WAL fdatasync latency, p99", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 12, "y": 24, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "s", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "histogram_quantile(0.99, sum by (le, pod) (rate(redoubt_storage_fsync_seconds_bucket{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval])))", "legendFormat": "{{pod}}"}]}
      ]
    }
---
# Source: redoubt/templates/monitoring.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: redoubt-dashboard-fleet
  namespace: redoubt-system
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.3.0
    grafana_dashboard: "1"
data:
  redoubt-fleet.json: |-
    {
      "uid": "redoubt-fleet",
      "title": "Redoubt / All clusters",
      "tags": ["redoubt"],
      "schemaVersion": 39,
      "editable": true,
      "refresh": "30s",
      "time": {"from": "now-1h", "to": "now"},
      "templating": {"list": [{"name": "datasource", "type": "datasource", "query": "prometheus"}]},
      "panels": [
        {"id": 1, "title": "Clusters", "type": "stat", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 0, "y": 0, "w": 8, "h": 4}, "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []}, "options": {"reduceOptions": {"calcs": ["lastNotNull"]}}, "targets": [{"refId": "A", "expr": "sum(redoubt_operator_clusters)", "legendFormat": ""}]},
        {"id": 2, "title": "Ready", "type": "stat", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 8, "y": 0, "w": 8, "h": 4}, "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []}, "options": {"reduceOptions": {"calcs": ["lastNotNull"]}}, "targets": [{"refId": "A", "expr": "sum(redoubt_cluster_ready)", "legendFormat": ""}]},
        {"id": 3, "title": "Operator leaders", "type": "stat", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 16, "y": 0, "w": 8, "h": 4}, "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []}, "options": {"reduceOptions": {"calcs": ["lastNotNull"]}}, "targets": [{"refId": "A", "expr": "sum(redoubt_operator_leader)", "legendFormat": ""}]},
        {"id": 4, "title": "Ready by cluster", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 0, "y": 4, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "redoubt_cluster_ready", "legendFormat": "{{namespace}}/{{name}}"}]},
        {"id": 5, "title": "Incomplete segments", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 12, "y": 4, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "sum by (namespace, name) (redoubt_cluster_segments{state!=\"complete\"})", "legendFormat": "{{namespace}}/{{name}}"}]},
        {"id": 6, "title": "Commits per second", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 0, "y": 12, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "ops", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "sum by (namespace, redoubt_cluster) (rate(pg_stat_database_xact_commit[$__rate_interval]))", "legendFormat": "{{namespace}}/{{redoubt_cluster}}"}]},
        {"id": 7, "title": "Fullest storage volume", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 12, "y": 12, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "percentunit", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "1 - min by (namespace, redoubt_cluster) (redoubt_storage_disk_free_bytes / redoubt_storage_disk_bytes)", "legendFormat": "{{namespace}}/{{redoubt_cluster}}"}]},
        {"id": 8, "title": "Operator API requests", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 0, "y": 20, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "reqps", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "sum by (verb) (rate(redoubt_operator_api_requests_total[$__rate_interval]))", "legendFormat": "{{verb}}"}]},
        {"id": 9, "title": "Reconciliation time, p99", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 12, "y": 20, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "s", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "histogram_quantile(0.99, sum by (le) (rate(redoubt_operator_reconcile_seconds_bucket[$__rate_interval])))", "legendFormat": "p99"}]}
      ]
    }
---
# Source: redoubt/templates/monitoring.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: redoubt-dashboard-storage
  namespace: redoubt-system
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.3.0
    grafana_dashboard: "1"
data:
  redoubt-storage.json: |-
    {
      "uid": "redoubt-storage",
      "title": "Redoubt / Storage and repair",
      "tags": ["redoubt"],
      "schemaVersion": 39,
      "editable": true,
      "refresh": "30s",
      "time": {"from": "now-1h", "to": "now"},
      "templating": {"list": [{"name": "datasource", "type": "datasource", "query": "prometheus"}, {"name": "namespace", "type": "query", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "query": "label_values(redoubt_ready, namespace)", "refresh": 2, "sort": 1}, {"name": "cluster", "type": "query", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "query": "label_values(redoubt_ready{namespace=\"$namespace\"}, redoubt_cluster)", "refresh": 2, "sort": 1}]},
      "panels": [
        {"id": 1, "title": "Free space on the volumes", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 0, "y": 0, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "bytes", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "redoubt_storage_disk_free_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}", "legendFormat": "{{pod}}"}]},
        {"id": 2, "title": "WAL and page store size", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 12, "y": 0, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "bytes", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "sum by (pod) (redoubt_storage_log_file_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})", "legendFormat": "{{pod}} log"}, {"refId": "B", "expr": "sum by (pod) (redoubt_storage_page_store_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})", "legendFormat": "{{pod}} pages"}]},
        {"id": 3, "title": "Apply lag", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 0, "y": 8, "w": 8, "h": 8}, "fieldConfig": {"defaults": {"unit": "bytes", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "sum by (pod) (redoubt_storage_apply_lag_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})", "legendFormat": "{{pod}}"}]},
        {"id": 4, "title": "Fetched from peers", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 8, "y": 8, "w": 8, "h": 8}, "fieldConfig": {"defaults": {"unit": "Bps", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "sum by (pod) (rate(redoubt_storage_gossip_bytes_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval]))", "legendFormat": "{{pod}}"}]},
        {"id": 5, "title": "Copies being repaired", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 16, "y": 8, "w": 8, "h": 8}, "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "sum by (pod) (redoubt_storage_repairing{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})", "legendFormat": "{{pod}}"}]},
        {"id": 6, "title": "Pages served to PostgreSQL", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 0, "y": 16, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "ops", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "sum(rate(redoubt_pages_served_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval]))", "legendFormat": "pages"}]},
        {"id": 7, "title": "Page read latency in storage, p99", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 12, "y": 16, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "s", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "histogram_quantile(0.99, sum by (le) (rate(redoubt_storage_get_pages_seconds_bucket{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval])))", "legendFormat": "p99"}]},
        {"id": 8, "title": "Corruption found and repaired", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 0, "y": 24, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "short", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "sum by (pod) (redoubt_storage_corruption_found_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})", "legendFormat": "{{pod}} found"}, {"refId": "B", "expr": "sum by (pod) (redoubt_storage_corruption_repaired_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})", "legendFormat": "{{pod}} repaired"}]},
        {"id": 9, "title": "Scrub rate", "type": "timeseries", "datasource": {"type": "prometheus", "uid": "${datasource}"}, "gridPos": {"x": 12, "y": 24, "w": 12, "h": 8}, "fieldConfig": {"defaults": {"unit": "Bps", "min": 0}, "overrides": []}, "options": {"legend": {"displayMode": "list", "placement": "bottom"}}, "targets": [{"refId": "A", "expr": "sum by (pod) (rate(redoubt_storage_scrubbed_bytes_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval]))", "legendFormat": "{{pod}}"}]}
      ]
    }
---
# Source: redoubt/templates/rbac.yaml
# Zones come from nodes; whether volumes can be made and grow, from storage classes. Helm never upgrades a definition: the operator does.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: redoubt-topology
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.3.0
rules:
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get, list, watch]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get, list, watch]
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames: [databaseclusters.redoubt.dev, databasebranches.redoubt.dev, databasesnapshots.redoubt.dev, snapshotschedules.redoubt.dev, changestreams.redoubt.dev]
    verbs: [get, create, patch]
---
# Source: redoubt/templates/roles.yaml
# What people may do to clusters who have the roles view, edit or admin of Kubernetes.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: redoubt-view
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.3.0
    rbac.authorization.k8s.io/aggregate-to-view: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [redoubt.dev]
    resources: [databaseclusters, databaseclusters/status, databasebranches, databasebranches/status, databasesnapshots, databasesnapshots/status, snapshotschedules, snapshotschedules/status, changestreams, changestreams/status]
    verbs: [get, list, watch]
---
# Source: redoubt/templates/roles.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: redoubt-edit
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.3.0
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [redoubt.dev]
    resources: [databaseclusters, databasebranches, databasesnapshots, snapshotschedules, changestreams]
    verbs: [create, update, patch, delete, deletecollection]
---
# Source: redoubt/templates/roles.yaml
# What kubectl redoubt history, recover, diff and undo need; edit and admin have all of it. Whoever may create a pod may mount every
# Secret of the namespace, so this role amounts to the superuser's password of each cluster there. Nothing is bound to it.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: redoubt-history
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.3.0
rules:
  - apiGroups: [redoubt.dev]
    resources: [databaseclusters, databasebranches]
    verbs: [get, list]
  - apiGroups: [redoubt.dev]
    resources: [databasesnapshots]
    verbs: [get, create]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, create, delete]
  - apiGroups: [""]
    resources: [pods/exec]
    verbs: [get, create]
---
# Source: redoubt/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: redoubt-topology
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.3.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: redoubt-topology
subjects:
  - kind: ServiceAccount
    name: keeper
    namespace: redoubt-system
---
# Source: redoubt/templates/rbac.yaml
# What the operator may do to clusters and the objects that it makes for them.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: redoubt-clusters
  namespace: apps
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.3.0
rules:
  # It creates and deletes the scratch clusters of test restores (spec.objectStore.verify).
  - apiGroups: [redoubt.dev]
    resources: [databaseclusters]
    verbs: [get, list, watch, patch, create, delete]
  - apiGroups: [redoubt.dev]
    resources: [databaseclusters/status]
    verbs: [patch]
  - apiGroups: [redoubt.dev]
    resources: [databasesnapshots]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [redoubt.dev]
    resources: [databasebranches]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [redoubt.dev]
    resources: [changestreams]
    verbs: [get, list, watch, patch]
  - apiGroups: [redoubt.dev]
    resources: [snapshotschedules]
    verbs: [get, list, watch]
  - apiGroups: [redoubt.dev]
    resources: [changestreams/status, databasebranches/status, databasesnapshots/status, snapshotschedules/status]
    verbs: [patch]
  # Owner references that block deletion need this where the API server enforces it.
  - apiGroups: [redoubt.dev]
    resources: [databaseclusters/finalizers, databasebranches/finalizers, changestreams/finalizers]
    verbs: [update]
  # There, changing the owner of an object also needs delete on it: of Secrets when spec.deletionPolicy changes, and of the rest when
  # a cluster adopts what an earlier one of its name has left.
  - apiGroups: [""]
    resources: [pods, persistentvolumeclaims, services, configmaps, secrets, serviceaccounts]
    verbs: [get, list, watch, create, patch, delete]
  # A change of a compute's CPU needs no new pod.
  - apiGroups: [""]
    resources: [pods/resize]
    verbs: [patch]
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [monitoring.coreos.com]
    resources: [podmonitors]
    verbs: [get, create, patch, delete]
  - apiGroups: [cert-manager.io]
    resources: [certificates]
    verbs: [get, create, patch, delete]
---
# Source: redoubt/templates/rbac.yaml
# Leader election.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: redoubt-leader
  namespace: redoubt-system
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.3.0
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [redoubt]
    verbs: [get, update]
---
# Source: redoubt/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: redoubt-clusters
  namespace: apps
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.3.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: redoubt-clusters
subjects:
  - kind: ServiceAccount
    name: keeper
    namespace: redoubt-system
---
# Source: redoubt/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: redoubt-leader
  namespace: redoubt-system
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.3.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: redoubt-leader
subjects:
  - kind: ServiceAccount
    name: keeper
    namespace: redoubt-system
---
# Source: redoubt/templates/monitoring.yaml
apiVersion: v1
kind: Service
metadata:
  name: redoubt-metrics
  namespace: redoubt-system
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.3.0
spec:
  clusterIP: None
  selector:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
  ports:
    - name: http
      port: 8080
      targetPort: http
      protocol: TCP
---
# Source: redoubt/templates/deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: redoubt
  namespace: redoubt-system
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.3.0
spec:
  replicas: 3
  selector:
    matchLabels:
      app.kubernetes.io/name: redoubt-operator
      app.kubernetes.io/instance: redoubt
  template:
    metadata:
      labels:
        app.kubernetes.io/name: redoubt-operator
        app.kubernetes.io/instance: redoubt
        app.kubernetes.io/version: "0.3.0"
        app.kubernetes.io/managed-by: Helm
        helm.sh/chart: redoubt-0.3.0
      annotations:
        c: d
    spec:
      serviceAccountName: keeper
      imagePullSecrets:
        - name: registry
      priorityClassName: system-cluster-critical
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: redoubt-operator
              app.kubernetes.io/instance: redoubt
      containers:
        - name: operator
          image: registry.example.com/db/redoubt:1.2.3
          imagePullPolicy: Always
          command: [/redoubt/Redoubt.Operator]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - name: REDOUBT_STORAGE_IMAGE
              value: registry.example.com/db/redoubt:1.2.3
            - name: REDOUBT_COMPUTE_IMAGE_PG17
              value: registry.example.com/db/redoubt-compute:1.2.3-pg17
            - name: REDOUBT_COMPUTE_IMAGE_PG18
              value: registry.example.com/db/redoubt-compute:1.2.3-pg18
            - name: REDOUBT_COMPUTE_IMAGE_PG19
              value: registry.example.com/db/redoubt-compute:1.2.3-pg19
            - name: REDOUBT_HTTP_LISTEN
              value: $(POD_IP):8080
            - name: REDOUBT_LOG_FORMAT
              value: text
            - name: REDOUBT_LEASE_NAME
              value: redoubt
            - name: REDOUBT_RUN_AS_USER
              value: "none"
            - name: REDOUBT_EXCLUDE_NAMESPACES
              value: team-a,team-b
            - name: REDOUBT_CLUSTER_SELECTOR
              value: "shard=a"
            - name: REDOUBT_WATCH_NAMESPACE
              value: apps
            - name: OTEL_EXPORTER_OTLP_ENDPOINT
              value: http://collector:4317
            - name: DOTNET_EnableDiagnostics
              value: "0"
          ports:
            - name: http
              containerPort: 8080
              protocol: TCP
          startupProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 1
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 2
          resources:
            limits:
              memory: 256Mi
            requests:
              cpu: 50m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            runAsNonRoot: true
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}
      nodeSelector:
        e: f
      tolerations:
        - key: g
          operator: Exists
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
            - matchExpressions:
              - key: h
                operator: Exists
---
# Source: redoubt/templates/monitoring.yaml
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: redoubt
  namespace: redoubt-system
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.3.0
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: redoubt-operator
      app.kubernetes.io/instance: redoubt
  podMetricsEndpoints:
    - port: http
      path: /metrics
      honorLabels: true # the label namespace is that of the cluster
      interval: 30s
---
# Source: redoubt/templates/monitoring.yaml
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: redoubt
  namespace: redoubt-system
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.3.0
    release: prometheus
spec:
  groups:
  - name: redoubt
    rules:
    - alert: RedoubtNotReady
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtNotReady.md
        summary: '{{ $labels.namespace }}/{{ $labels.name }} is not accepting connections'
      expr: redoubt_cluster_ready == 0
      for: 2m
      labels:
        severity: critical
    - alert: RedoubtGatewayDown
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtGatewayDown.md
        summary: No gateway of {{ $labels.namespace }}/{{ $labels.name }} is accepting
          connections
      expr: redoubt_cluster_gateways_ready == 0
      for: 2m
      labels:
        severity: critical
    - alert: RedoubtCommitsWait
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtCommitsWait.md
        summary: Commits in {{ $labels.namespace }}/{{ or $labels.redoubt_cluster $labels.cluster
          }} have been waiting for a write quorum for {{ $value | humanizeDuration }}
      expr: redoubt_quorum_wait_seconds > 5
      for: 30s
      labels:
        severity: critical
    - alert: RedoubtNoLeader
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtNoLeader.md
        summary: No operator is the leader, so failed pods are not replaced
      expr: (sum(redoubt_operator_leader) or vector(0)) < 1
      for: 5m
      labels:
        severity: critical
    - alert: RedoubtSegmentsIncomplete
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtSegmentsIncomplete.md
        summary: '{{ $value }} segments of {{ $labels.namespace }}/{{ $labels.name }}
          have been incomplete for 15 minutes'
      expr: sum by (namespace, name) (redoubt_cluster_segments{state!="complete"}) >
        0
      for: 15m
      labels:
        severity: warning
    - alert: RedoubtVolumeNearlyFull
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtVolumeNearlyFull.md
        summary: The volume of {{ $labels.namespace }}/{{ $labels.pod }} is nearly full
      expr: redoubt_storage_disk_state >= 1
      for: 5m
      labels:
        severity: warning
    - alert: RedoubtKeptVolumeIncomplete
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtKeptVolumeIncomplete.md
        summary: A kept volume of {{ $labels.namespace }}/{{ $labels.name }} is incomplete
      expr: redoubt_cluster_kept_volume_incomplete > 0
      for: 15m
      labels:
        severity: warning
    - alert: RedoubtVolumesCannotGrow
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtVolumesCannotGrow.md
        summary: The volumes of {{ $labels.namespace }}/{{ $labels.name }} have reached
          their limit, or cannot be resized
      expr: redoubt_cluster_volumes_can_grow == 0
      for: 5m
      labels:
        severity: warning
    - alert: RedoubtDiskLies
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtDiskLies.md
        summary: The disk of {{ $labels.namespace }}/{{ $labels.pod }} repeatedly corrupts
          data, and its copy is quarantined
      expr: redoubt_storage_quarantined == 1
      labels:
        severity: warning
    - alert: RedoubtBranchesIncomplete
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtBranchesIncomplete.md
        summary: '{{ $labels.namespace }}/{{ $labels.pod }} has lacked {{ $value }}
          branches for an hour'
      expr: redoubt_storage_branches_incomplete > 0
      for: 1h
      labels:
        severity: warning
    - alert: RedoubtPageHoldersLow
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtPageHoldersLow.md
        summary: Some pages of {{ $labels.namespace }}/{{ or $labels.redoubt_cluster
          $labels.cluster }} have {{ $value }} current holders of 3
      expr: min by (namespace, cluster, redoubt_cluster) (sum by (namespace, cluster,
        redoubt_cluster, shard) (redoubt_storage_shard_current)) < 2
      for: 5m
      labels:
        severity: critical
    - alert: RedoubtDataAtRisk
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtDataAtRisk.md
        summary: A branch, a snapshot or unarchived WAL of {{ $labels.namespace }}/{{
          $labels.name }} has fewer than two holders
      expr: redoubt_cluster_data_at_risk > 0
      for: 5m
      labels:
        severity: critical
    - alert: RedoubtDataLost
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtDataLost.md
        summary: '{{ $value }} branches or snapshots of {{ $labels.namespace }}/{{ $labels.name
          }} are lost'
      expr: redoubt_cluster_data_lost > 0
      for: 2m
      labels:
        severity: critical
    - alert: RedoubtCopySlow
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtCopySlow.md
        summary: Storage pod {{ $labels.namespace }}/{{ $labels.pod }} takes {{ $value
          | humanizeDuration }} to acknowledge WAL, more than five times the median
      expr: |
        sum by (namespace, cluster, redoubt_cluster, pod) (rate(redoubt_storage_ack_seconds_sum[10m])) / sum by (namespace, cluster, redoubt_cluster, pod) (rate(redoubt_storage_ack_seconds_count[10m]))
        > on (namespace, cluster, redoubt_cluster) group_left clamp_min(
          5 * quantile by (namespace, cluster, redoubt_cluster) (0.5, sum by (namespace, cluster, redoubt_cluster, pod) (rate(redoubt_storage_ack_seconds_sum[10m])) / sum by (namespace, cluster, redoubt_cluster, pod) (rate(redoubt_storage_ack_seconds_count[10m]))),
          0.02)
      for: 15m
      labels:
        severity: warning
    - alert: RedoubtReplicaLags
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtReplicaLags.md
        summary: Replica {{ $labels.pod }} of {{ $labels.namespace }}/{{ or $labels.redoubt_cluster
          $labels.cluster }} is {{ $value | humanizeDuration }} behind the primary
      expr: redoubt_replica_lag_seconds > 10
      for: 2m
      labels:
        severity: warning
    - alert: RedoubtConnectionsRunOut
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtConnectionsRunOut.md
        summary: '{{ $labels.namespace }}/{{ or $labels.redoubt_cluster $labels.cluster
          }} uses {{ $value | humanizePercentage }} of max_connections'
      expr: |
        sum by (namespace, cluster, redoubt_cluster, pod) (
          pg_stat_activity_count{state!="idle"}
          or pg_stat_activity_count unless on (namespace, redoubt_cluster) label_replace(redoubt_cluster_gateways_ready, "redoubt_cluster", "$1", "name", "(.*)")
        ) / on (namespace, cluster, redoubt_cluster, pod) pg_settings_max_connections > 0.85
      for: 5m
      labels:
        severity: warning
    - alert: RedoubtPoolClientsWait
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtPoolClientsWait.md
        summary: Clients of {{ $labels.namespace }}/{{ or $labels.redoubt_cluster $labels.cluster
          }} wait too long for a backend of a pool
      expr: |
        max by (namespace, cluster, redoubt_cluster) (redoubt_gateway_pool_longest_wait_seconds) > 1
        or sum by (namespace, cluster, redoubt_cluster) (rate(redoubt_gateway_pool_rejections_total[2m])) > 0
      for: 5m
      labels:
        severity: warning
    - alert: RedoubtTransactionIdsRunOut
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtTransactionIdsRunOut.md
        summary: Database {{ $labels.datname }} of {{ $labels.namespace }}/{{ or $labels.redoubt_cluster
          $labels.cluster }} has a transaction ID age of {{ $value | humanize }} and
          risks wraparound
      expr: pg_database_xid_age > 1e9
      for: 10m
      labels:
        severity: warning
    - alert: RedoubtCollationMismatch
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtCollationMismatch.md
        summary: A collation's version has changed in {{ $labels.namespace }}/{{ or
          $labels.redoubt_cluster $labels.cluster }}, and indexes need a rebuild
      expr: redoubt_collation_mismatch_databases > 0
      for: 10m
      labels:
        severity: warning
    - alert: RedoubtLongTransaction
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtLongTransaction.md
        summary: A transaction in {{ $labels.datname }} of {{ $labels.namespace }}/{{
          or $labels.redoubt_cluster $labels.cluster }} has been open for {{ $value
          | humanizeDuration }}
      expr: max by (namespace, cluster, redoubt_cluster, datname) (pg_stat_activity_max_tx_duration)
        > 3600
      for: 5m
      labels:
        severity: warning
    - alert: RedoubtArchiveVerifyFailed
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtArchiveVerifyFailed.md
        summary: The test restore of the archive of {{ $labels.namespace }}/{{ $labels.name
          }} has failed or is overdue
      expr: redoubt_cluster_verify_failed == 1 or redoubt_cluster_verify_deadline_timestamp_seconds
        < time()
      for: 5m
      labels:
        severity: warning
    - alert: RedoubtCertificateExpires
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtCertificateExpires.md
        summary: The certificate of {{ $labels.namespace }}/{{ $labels.pod }} expires
          in {{ $value | humanizeDuration }} and has not been renewed
      expr: redoubt_tls_certificate_expires_timestamp_seconds - time() < 14 * 86400
      for: 1h
      labels:
        severity: warning
    - alert: RedoubtArchiveBehind
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtArchiveBehind.md
        summary: WAL archiving of {{ $labels.namespace }}/{{ or $labels.redoubt_cluster
          $labels.cluster }} is {{ $value | humanizeDuration }} behind
      expr: min by (namespace, cluster, redoubt_cluster, group) (redoubt_storage_archive_lag_seconds)
        > 300
      for: 5m
      labels:
        severity: warning
    - alert: RedoubtArchiveNotRestorable
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtArchiveNotRestorable.md
        summary: The archive of {{ $labels.namespace }}/{{ or $labels.redoubt_cluster
          $labels.cluster }} may be unable to restore the newest commits
      expr: max by (namespace, cluster, redoubt_cluster, group) (redoubt_storage_archive_restorable)
        == 0
      for: 30m
      labels:
        severity: critical
    - alert: RedoubtArchiveLosesObjects
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtArchiveLosesObjects.md
        summary: The archive of {{ $labels.namespace }}/{{ or $labels.redoubt_cluster
          $labels.cluster }} has lost objects
      expr: sum by (namespace, cluster, redoubt_cluster) (increase(redoubt_storage_archive_losses_total[6h]))
        > 0
      labels:
        severity: warning
    - alert: RedoubtFollowBehind
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtFollowBehind.md
        summary: Standby cluster {{ $labels.namespace }}/{{ or $labels.redoubt_cluster
          $labels.cluster }} is {{ $value | humanizeDuration }} behind the archive that
          it follows
      expr: redoubt_follow_lag_seconds > 300
      for: 5m
      labels:
        severity: warning
    - alert: RedoubtStreamStopped
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtStreamStopped.md
        summary: 'Change stream {{ $labels.namespace }}/{{ $labels.stream }} has stopped:
          {{ $labels.reason }}'
      expr: max by (namespace, cluster, redoubt_cluster, stream, reason) (redoubt_stream_stopped)
        == 1
      for: 2m
      labels:
        severity: critical
    - alert: RedoubtStreamDown
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtStreamDown.md
        summary: Change stream {{ $labels.namespace }}/{{ $labels.stream }} has been
          down or waiting for 10 minutes
      expr: redoubt_cluster_stream_ready == 0 unless on (namespace, stream) redoubt_stream_stopped
        == 1
      for: 10m
      labels:
        severity: warning
    - alert: RedoubtStreamLags
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtStreamLags.md
        summary: Change stream {{ $labels.namespace }}/{{ $labels.stream }} is {{ $value
          | humanizeDuration }} behind
      expr: |
        max by (namespace, cluster, redoubt_cluster, stream) (redoubt_stream_lag_seconds) > 300
        and on (namespace, stream) redoubt_stream_state{state="Streaming"} == 1
      for: 5m
      labels:
        severity: warning
    - alert: RedoubtStreamSlotAtRisk
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtStreamSlotAtRisk.md
        summary: The slot of change stream {{ $labels.namespace }}/{{ $labels.stream
          }} holds {{ $value | humanizePercentage }} of the WAL at which it is lost
      expr: max by (namespace, cluster, redoubt_cluster, stream) (redoubt_stream_slot_used_ratio)
        >= 0.5
      for: 1m
      labels:
        severity: critical
---
# Source: redoubt/templates/monitoring.yaml
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: redoubt
  namespace: redoubt-system
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.3.0
    release: prometheus
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: redoubt-operator
      app.kubernetes.io/instance: redoubt
  endpoints:
    - port: http
      path: /metrics
      honorLabels: true # the label namespace is that of the cluster
      interval: 10s
---
# Source: redoubt/templates/uninstall.yaml
# Before the operator goes: clusters that it looks after would wait for it for ever when they are deleted. The Job fails while there are any, and
# with force=true it takes the operator's finalizer off them instead.
apiVersion: batch/v1
kind: Job
metadata:
  name: redoubt-uninstall
  namespace: redoubt-system
  labels:
    app.kubernetes.io/name: redoubt-uninstall
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.3.0
  annotations:
    helm.sh/hook: pre-delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 120
  template:
    metadata:
      labels:
        app.kubernetes.io/name: redoubt-uninstall
        app.kubernetes.io/instance: redoubt
    spec:
      serviceAccountName: keeper
      restartPolicy: Never
      imagePullSecrets:
        - name: registry
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: uninstall
          image: registry.example.com/db/redoubt:1.2.3
          imagePullPolicy: Always
          command: [/redoubt/Redoubt.Operator, uninstall, --force]
          env:
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: REDOUBT_LEASE_NAME
              value: redoubt
            - name: REDOUBT_CLUSTER_SELECTOR
              value: "shard=a"
            - name: REDOUBT_WATCH_NAMESPACE
              value: apps
            - name: REDOUBT_EXCLUDE_NAMESPACES
              value: team-a,team-b
            - name: DOTNET_EnableDiagnostics
              value: "0"
          resources:
            limits:
              memory: 256Mi
            requests:
              cpu: 50m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            runAsNonRoot: true
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}
      nodeSelector:
        e: f
      tolerations:
        - key: g
          operator: Exists
