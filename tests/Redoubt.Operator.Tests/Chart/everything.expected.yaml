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
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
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
# Source: redoubt/templates/poddisruptionbudget.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: redoubt
  namespace: redoubt-system
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
spec:
  minAvailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: redoubt-operator
      app.kubernetes.io/instance: redoubt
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
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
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
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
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
      "time": {"from":"now-1h","to":"now"},
      "templating": {"list":[{"name":"datasource","type":"datasource","query":"prometheus"},{"name":"namespace","type":"query","datasource":{"type":"prometheus","uid":"${datasource}"},"query":"label_values(up{redoubt_cluster!=\"\"}, namespace)","refresh":2,"sort":1},{"name":"cluster","type":"query","datasource":{"type":"prometheus","uid":"${datasource}"},"query":"label_values(up{namespace=\"$namespace\"}, redoubt_cluster)","refresh":2,"sort":1}]},
      "panels": [
        {"id":1,"title":"Accepting writes","description":"Yes needs the primary's own report. No primary: none answers Prometheus. Read-only: a standby, an import or an export.","type":"stat","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","color":{"mode":"thresholds"},"thresholds":{"mode":"absolute","steps":[{"value":null,"color":"text"}]},"mappings":[{"type":"special","options":{"match":"null+nan","result":{"text":"No data","color":"gray"}}},{"type":"value","options":{"0":{"text":"No","color":"red"},"1":{"text":"Yes","color":"green"},"2":{"text":"Sleeping","color":"blue"},"3":{"text":"Read-only","color":"blue"},"4":{"text":"No primary","color":"red"}}}]},"overrides":[]},"options":{"reduceOptions":{"calcs":["last"]},"colorMode":"value","graphMode":"none","textMode":"value"},"targets":[{"refId":"A","expr":"(min(redoubt_cluster_ready{namespace=\"$namespace\",name=\"$cluster\"}) == 0) or on () ((max((redoubt_quorum_wait_seconds{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) and on (pod) topk(1, (redoubt_epoch{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and redoubt_vdl_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0 unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"former-primary\"}))) > 5) * 0 + 0) or on () ((max(redoubt_cluster_sleeping{namespace=\"$namespace\",name=\"$cluster\"}) > 0 or max(redoubt_compute_sleeping{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) > 0) * 0 + 2) or on () ((max(redoubt_cluster_read_only{namespace=\"$namespace\",name=\"$cluster\"}) > 0 or max(redoubt_follow_lag_seconds{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) > 0) * 0 + 3) or on () (max((redoubt_ready{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) and on (pod) topk(1, (redoubt_epoch{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and redoubt_vdl_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0 unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"former-primary\"})))) or on () ((count(up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})) * 0 + 4)","legendFormat":"Accepting writes","instant":true,"range":false}],"gridPos":{"x":0,"y":0,"w":4,"h":4}},
        {"id":2,"title":"Write quorum","type":"stat","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","color":{"mode":"thresholds"},"thresholds":{"mode":"absolute","steps":[{"value":null,"color":"text"}]},"mappings":[{"type":"special","options":{"match":"null+nan","result":{"text":"No data","color":"gray"}}},{"type":"value","options":{"0":{"text":"No","color":"red"},"1":{"text":"Yes","color":"green"}}}]},"overrides":[]},"options":{"reduceOptions":{"calcs":["last"]},"colorMode":"value","graphMode":"none","textMode":"value"},"targets":[{"refId":"A","expr":"((max((redoubt_quorum_wait_seconds{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) and on (pod) topk(1, (redoubt_epoch{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and redoubt_vdl_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0 unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"former-primary\"}))) > 5) * 0 + 0) or on () (min(redoubt_cluster_condition{namespace=\"$namespace\",name=\"$cluster\",type=\"WriteQuorum\"})) or on () (max((redoubt_ready{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) and on (pod) topk(1, (redoubt_epoch{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and redoubt_vdl_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0 unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"former-primary\"}))) == 1)","legendFormat":"Write quorum","instant":true,"range":false}],"gridPos":{"x":4,"y":0,"w":4,"h":4}},
        {"id":3,"title":"Operator","description":"Whether an operator reports on this cluster. Without one, Kubernetes clusters do not fail over. A local one has none.","type":"stat","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","color":{"mode":"thresholds"},"thresholds":{"mode":"absolute","steps":[{"value":null,"color":"text"}]},"mappings":[{"type":"special","options":{"match":"null+nan","result":{"text":"No data","color":"gray"}}},{"type":"value","options":{"0":{"text":"No report","color":"orange"},"1":{"text":"Reporting","color":"green"}}}]},"overrides":[]},"options":{"reduceOptions":{"calcs":["last"]},"colorMode":"value","graphMode":"none","textMode":"value"},"targets":[{"refId":"A","expr":"((max(redoubt_cluster_ready{namespace=\"$namespace\",name=\"$cluster\"})) * 0 + 1) or on () ((count(up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})) * 0 + 0)","legendFormat":"Operator","instant":true,"range":false}],"gridPos":{"x":8,"y":0,"w":4,"h":4}},
        {"id":4,"title":"Sessions","description":"On the primary.","type":"stat","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","color":{"mode":"thresholds"},"thresholds":{"mode":"absolute","steps":[{"value":null,"color":"text"}]},"mappings":[{"type":"special","options":{"match":"null+nan","result":{"text":"No data","color":"gray"}}}]},"overrides":[]},"options":{"reduceOptions":{"calcs":["last"]},"colorMode":"value","graphMode":"none","textMode":"value"},"targets":[{"refId":"A","expr":"(((sum by (pod) (pg_stat_activity_count{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) or 0 * max by (pod) (pg_up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})) and on (pod) topk(1, (redoubt_epoch{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and redoubt_vdl_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0 unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"former-primary\"})))) and on (pod) pg_up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} == 1","legendFormat":"Sessions","instant":true,"range":false}],"gridPos":{"x":12,"y":0,"w":4,"h":4}},
        {"id":5,"title":"max_connections","type":"stat","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"none","color":{"mode":"thresholds"},"thresholds":{"mode":"absolute","steps":[{"value":null,"color":"text"}]},"mappings":[{"type":"special","options":{"match":"null+nan","result":{"text":"No data","color":"gray"}}}]},"overrides":[]},"options":{"reduceOptions":{"calcs":["last"]},"colorMode":"value","graphMode":"none","textMode":"value"},"targets":[{"refId":"A","expr":"(((pg_settings_max_connections{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) and on (pod) topk(1, (redoubt_epoch{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and redoubt_vdl_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0 unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"former-primary\"})))) and on (pod) pg_up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} == 1","legendFormat":"max_connections","instant":true,"range":false}],"gridPos":{"x":16,"y":0,"w":4,"h":4}},
        {"id":6,"title":"Size","description":"Without branches.","type":"stat","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"bytes","color":{"mode":"thresholds"},"thresholds":{"mode":"absolute","steps":[{"value":null,"color":"text"}]},"mappings":[{"type":"special","options":{"match":"null+nan","result":{"text":"No data","color":"gray"}}}]},"overrides":[]},"options":{"reduceOptions":{"calcs":["last"]},"colorMode":"value","graphMode":"none","textMode":"value"},"targets":[{"refId":"A","expr":"(((sum by (pod) (pg_database_size_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})) and on (pod) topk(1, (redoubt_epoch{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and redoubt_vdl_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0 unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"former-primary\"})))) and on (pod) pg_up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} == 1","legendFormat":"Size","instant":true,"range":false}],"gridPos":{"x":20,"y":0,"w":4,"h":4}},
        {"id":7,"title":"Pods","description":"Whether each pod answers Prometheus. A deleted replica, gateway or stream has no tile until it is replaced.","type":"stat","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","color":{"mode":"thresholds"},"thresholds":{"mode":"absolute","steps":[{"value":null,"color":"text"}]},"mappings":[{"type":"special","options":{"match":"null+nan","result":{"text":"No data","color":"gray"}}},{"type":"value","options":{"0":{"text":"Down","color":"red"},"1":{"text":"Up","color":"green"}}}]},"overrides":[]},"options":{"reduceOptions":{"calcs":["last"]},"colorMode":"value","graphMode":"none","textMode":"value_and_name"},"targets":[{"refId":"A","expr":"min by (pod) (up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) or (max by (pod) (redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\"})) * 0 + 0","legendFormat":"{{pod}}","instant":true,"range":false}],"gridPos":{"x":0,"y":4,"w":24,"h":4}},
        {"id":8,"title":"PostgreSQL","type":"row","collapsed":false,"panels":[],"gridPos":{"x":0,"y":8,"w":24,"h":1}},
        {"id":9,"title":"Transactions per second","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"ops","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"(sum by (pod, datname) (rate(pg_stat_database_xact_commit{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval]) and pg_stat_database_xact_commit{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})) and on (pod) pg_up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} == 1","legendFormat":"{{pod}} {{datname}} committed","instant":false,"range":true},{"refId":"B","expr":"(sum by (pod, datname) (rate(pg_stat_database_xact_rollback{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval]) and pg_stat_database_xact_rollback{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})) and on (pod) pg_up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} == 1","legendFormat":"{{pod}} {{datname}} rolled back","instant":false,"range":true}],"gridPos":{"x":0,"y":9,"w":12,"h":8}},
        {"id":10,"title":"Sessions by state","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"(sum by (pod, state) (pg_stat_activity_count{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) or on (pod) label_replace(0 * max by (pod) (pg_up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}), \"state\", \"none\", \"\", \"\")) and on (pod) pg_up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} == 1","legendFormat":"{{pod}} {{state}}","instant":false,"range":true}],"gridPos":{"x":12,"y":9,"w":12,"h":8}},
        {"id":11,"title":"Buffer cache hit ratio","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"percentunit","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"(1 - sum by (pod) (rate(pg_stat_database_blks_read{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval]) and pg_stat_database_blks_read{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) / (sum by (pod) (rate(pg_stat_database_blks_read{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval]) and pg_stat_database_blks_read{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) + sum by (pod) (rate(pg_stat_database_blks_hit{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval]) and pg_stat_database_blks_hit{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) > 0)) and on (pod) pg_up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} == 1","legendFormat":"{{pod}}","instant":false,"range":true}],"gridPos":{"x":0,"y":17,"w":8,"h":8}},
        {"id":12,"title":"Locks","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"(sum by (pod, mode) (pg_locks_count{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) or on (pod) label_replace(0 * max by (pod) (pg_up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}), \"mode\", \"none\", \"\", \"\")) and on (pod) pg_up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} == 1","legendFormat":"{{pod}} {{mode}}","instant":false,"range":true}],"gridPos":{"x":8,"y":17,"w":8,"h":8}},
        {"id":13,"title":"Oldest transaction","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"s","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":0.001}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"(max by (pod) (pg_stat_activity_max_tx_duration{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) or 0 * max by (pod) (pg_up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})) and on (pod) pg_up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} == 1","legendFormat":"{{pod}}","instant":false,"range":true}],"gridPos":{"x":16,"y":17,"w":8,"h":8}},
        {"id":14,"title":"Database sizes","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"bytes","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"max by (datname) ((((pg_database_size_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) and on (pod) topk(1, (redoubt_epoch{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and redoubt_vdl_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0 unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"former-primary\"})))) and on (pod) pg_up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} == 1)","legendFormat":"{{datname}}","instant":false,"range":true}],"gridPos":{"x":0,"y":25,"w":8,"h":8}},
        {"id":15,"title":"Transaction ID age","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"max by (datname) ((((pg_database_xid_age{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) and on (pod) topk(1, (redoubt_epoch{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and redoubt_vdl_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0 unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"former-primary\"})))) and on (pod) pg_up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} == 1)","legendFormat":"{{datname}}","instant":false,"range":true}],"gridPos":{"x":8,"y":25,"w":8,"h":8}},
        {"id":16,"title":"Free space on the cache disk","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"bytes","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"redoubt_cache_disk_free_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and redoubt_cache_disk_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0","legendFormat":"{{pod}}","instant":false,"range":true}],"gridPos":{"x":16,"y":25,"w":8,"h":8}},
        {"id":17,"title":"Replication lag","description":"Behind the WAL that the replica knows of.","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"s","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":0.001}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"((redoubt_replica_lag_seconds{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) and on (pod) pg_up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} == 1 unless redoubt_vdl_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0 unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"point-in-time\"})","legendFormat":"{{pod}}","instant":false,"range":true}],"gridPos":{"x":0,"y":33,"w":12,"h":8}},
        {"id":18,"title":"Replication lag in bytes","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"bytes","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"((redoubt_replica_lag_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) and on (pod) pg_up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} == 1 unless redoubt_vdl_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0 unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"point-in-time\"})","legendFormat":"{{pod}}","instant":false,"range":true}],"gridPos":{"x":12,"y":33,"w":12,"h":8}},
        {"id":19,"title":"Backups","type":"row","collapsed":false,"panels":[],"gridPos":{"x":0,"y":41,"w":24,"h":1}},
        {"id":20,"title":"Archiving","description":"Whether commits reach spec.objectStore. Unconfirmed: no copy has checked that the archive can restore them.","type":"stat","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","color":{"mode":"thresholds"},"thresholds":{"mode":"absolute","steps":[{"value":null,"color":"text"}]},"mappings":[{"type":"special","options":{"match":"null+nan","result":{"text":"No data","color":"gray"}}},{"type":"value","options":{"0":{"text":"No","color":"red"},"1":{"text":"Yes","color":"green"},"2":{"text":"Unconfirmed","color":"orange"},"-1":{"text":"Not configured","color":"orange"}}}]},"overrides":[]},"options":{"reduceOptions":{"calcs":["last"]},"colorMode":"value","graphMode":"none","textMode":"value"},"targets":[{"refId":"A","expr":"(min(redoubt_cluster_condition{namespace=\"$namespace\",name=\"$cluster\",type=\"Archiving\"}) == 0) or on () ((max(redoubt_storage_archive_lag_seconds{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and (redoubt_storage_archived_lsn_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"kept\"}) == on (group) group_left () max by (group) (redoubt_storage_archived_lsn_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"kept\"})) > 300) * 0 + 0) or on () (2 - min(max by (group) (redoubt_storage_archive_restorable{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"kept\"}))) or on () ((min(redoubt_cluster_condition{namespace=\"$namespace\",name=\"$cluster\",type=\"Ready\"}) unless min(redoubt_cluster_condition{namespace=\"$namespace\",name=\"$cluster\",type=\"Archiving\"})) * 0 + -1)","legendFormat":"Archiving","instant":true,"range":false}],"gridPos":{"x":0,"y":42,"w":4,"h":4}},
        {"id":21,"title":"Restorable from","description":"Start of the point-in-time recovery window.","type":"stat","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"dateTimeAsIso","color":{"mode":"thresholds"},"thresholds":{"mode":"absolute","steps":[{"value":null,"color":"text"}]},"mappings":[{"type":"special","options":{"match":"null+nan","result":{"text":"No data","color":"gray"}}},{"type":"value","options":{"-1":{"text":"Not configured","color":"orange"}}}]},"overrides":[]},"options":{"reduceOptions":{"calcs":["last"]},"colorMode":"value","graphMode":"none","textMode":"value"},"targets":[{"refId":"A","expr":"(max(((redoubt_storage_archive_window_timestamp_seconds{namespace=\"$namespace\",redoubt_cluster=\"$cluster\",bound=\"from\"} unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"kept\"}) > 0) * 1000) and min(max by (group) (redoubt_storage_archive_restorable{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"kept\"})) == 1) or on () ((min(redoubt_cluster_condition{namespace=\"$namespace\",name=\"$cluster\",type=\"Ready\"}) unless min(redoubt_cluster_condition{namespace=\"$namespace\",name=\"$cluster\",type=\"Archiving\"})) * 0 + -1)","legendFormat":"Restorable from","instant":true,"range":false}],"gridPos":{"x":4,"y":42,"w":4,"h":4}},
        {"id":22,"title":"Restorable to","description":"The newest archived commit. It stands still in an idle cluster.","type":"stat","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"dateTimeAsIso","color":{"mode":"thresholds"},"thresholds":{"mode":"absolute","steps":[{"value":null,"color":"text"}]},"mappings":[{"type":"special","options":{"match":"null+nan","result":{"text":"No data","color":"gray"}}},{"type":"value","options":{"-1":{"text":"Not configured","color":"orange"}}}]},"overrides":[]},"options":{"reduceOptions":{"calcs":["last"]},"colorMode":"value","graphMode":"none","textMode":"value"},"targets":[{"refId":"A","expr":"(min(((redoubt_storage_archive_window_timestamp_seconds{namespace=\"$namespace\",redoubt_cluster=\"$cluster\",bound=\"to\"} unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"kept\"}) > 0) * 1000) and min(max by (group) (redoubt_storage_archive_restorable{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"kept\"})) == 1) or on () ((min(redoubt_cluster_condition{namespace=\"$namespace\",name=\"$cluster\",type=\"Ready\"}) unless min(redoubt_cluster_condition{namespace=\"$namespace\",name=\"$cluster\",type=\"Archiving\"})) * 0 + -1)","legendFormat":"Restorable to","instant":true,"range":false}],"gridPos":{"x":8,"y":42,"w":4,"h":4}},
        {"id":23,"title":"Estimated restore time","type":"stat","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"s","color":{"mode":"thresholds"},"thresholds":{"mode":"absolute","steps":[{"value":null,"color":"text"}]},"mappings":[{"type":"special","options":{"match":"null+nan","result":{"text":"No data","color":"gray"}}},{"type":"value","options":{"-1":{"text":"Not configured","color":"orange"}}}]},"overrides":[]},"options":{"reduceOptions":{"calcs":["last"]},"colorMode":"value","graphMode":"none","textMode":"value"},"targets":[{"refId":"A","expr":"(max(redoubt_storage_archive_restore_estimate_seconds{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"kept\"}) and min(max by (group) (redoubt_storage_archive_restorable{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"kept\"})) == 1) or on () ((min(redoubt_cluster_condition{namespace=\"$namespace\",name=\"$cluster\",type=\"Ready\"}) unless min(redoubt_cluster_condition{namespace=\"$namespace\",name=\"$cluster\",type=\"Archiving\"})) * 0 + -1)","legendFormat":"Estimated restore time","instant":true,"range":false}],"gridPos":{"x":12,"y":42,"w":4,"h":4}},
        {"id":24,"title":"Lost objects","description":"Whether an audit of the last six hours has missed objects in the archive.","type":"stat","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","color":{"mode":"thresholds"},"thresholds":{"mode":"absolute","steps":[{"value":null,"color":"text"}]},"mappings":[{"type":"special","options":{"match":"null+nan","result":{"text":"No data","color":"gray"}}},{"type":"value","options":{"0":{"text":"None found","color":"green"},"1":{"text":"Found","color":"red"},"-1":{"text":"Not configured","color":"orange"}}}]},"overrides":[]},"options":{"reduceOptions":{"calcs":["last"]},"colorMode":"value","graphMode":"none","textMode":"value"},"targets":[{"refId":"A","expr":"(max(increase(redoubt_storage_archive_losses_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[6h])) > bool 0 and count(redoubt_storage_archive_losses_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})) or on () ((min(redoubt_cluster_condition{namespace=\"$namespace\",name=\"$cluster\",type=\"Ready\"}) unless min(redoubt_cluster_condition{namespace=\"$namespace\",name=\"$cluster\",type=\"Archiving\"})) * 0 + -1)","legendFormat":"Lost objects","instant":true,"range":false}],"gridPos":{"x":16,"y":42,"w":4,"h":4}},
        {"id":25,"title":"Test restore","description":"The last result of spec.objectStore.verify.","type":"stat","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","color":{"mode":"thresholds"},"thresholds":{"mode":"absolute","steps":[{"value":null,"color":"text"}]},"mappings":[{"type":"special","options":{"match":"null+nan","result":{"text":"No data","color":"gray"}}},{"type":"value","options":{"0":{"text":"Failed","color":"red"},"1":{"text":"Passed","color":"green"},"2":{"text":"Overdue","color":"red"},"3":{"text":"Not run yet","color":"orange"},"-1":{"text":"Not configured","color":"orange"}}}]},"overrides":[]},"options":{"reduceOptions":{"calcs":["last"]},"colorMode":"value","graphMode":"none","textMode":"value"},"targets":[{"refId":"A","expr":"((max(redoubt_cluster_verify_failed{namespace=\"$namespace\",name=\"$cluster\"}) == 1) * 0 + 0) or on () ((max(redoubt_cluster_verify_deadline_timestamp_seconds{namespace=\"$namespace\",name=\"$cluster\"}) < time()) * 0 + 2) or on () ((max(redoubt_cluster_verify_last_success_timestamp_seconds{namespace=\"$namespace\",name=\"$cluster\"})) * 0 + 1) or on () ((max(redoubt_cluster_verify_failed{namespace=\"$namespace\",name=\"$cluster\"})) * 0 + 3) or on () ((min(redoubt_cluster_condition{namespace=\"$namespace\",name=\"$cluster\",type=\"Ready\"})) * 0 + -1)","legendFormat":"Test restore","instant":true,"range":false}],"gridPos":{"x":20,"y":42,"w":4,"h":4}},
        {"id":26,"title":"Archive lag","description":"Age of the oldest durable WAL that is not archived.","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"s","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":0.001}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"max(redoubt_storage_archive_lag_seconds{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and (redoubt_storage_archived_lsn_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"kept\"}) == on (group) group_left () max by (group) (redoubt_storage_archived_lsn_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"kept\"}))","legendFormat":"lag","instant":false,"range":true}],"gridPos":{"x":0,"y":46,"w":8,"h":8}},
        {"id":27,"title":"Uploads to the archive","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"Bps","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"sum by (pod) (rate(redoubt_storage_archived_bytes_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval]) and redoubt_storage_archived_bytes_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})","legendFormat":"{{pod}}","instant":false,"range":true}],"gridPos":{"x":8,"y":46,"w":8,"h":8}},
        {"id":28,"title":"Snapshots","description":"Those that each copy can serve.","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"min by (pod) (redoubt_storage_pins_held{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})","legendFormat":"{{pod}}","instant":false,"range":true}],"gridPos":{"x":16,"y":46,"w":8,"h":8}},
        {"id":29,"title":"Statements and tables","type":"row","collapsed":false,"panels":[],"gridPos":{"x":0,"y":54,"w":24,"h":1}},
        {"id":30,"title":"Top statements by total time (active sessions)","description":"Requires pg_stat_statements in shared_preload_libraries and the extension in the database postgres. To see a statement's text: SELECT query FROM pg_stat_statements WHERE queryid = …","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"topk(10, (sum by (pod, datname, queryid) (rate(pg_stat_statements_seconds_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval]) and pg_stat_statements_seconds_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})) and on (pod) pg_up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} == 1)","legendFormat":"{{pod}} {{datname}} {{queryid}}","instant":false,"range":true}],"gridPos":{"x":0,"y":55,"w":12,"h":8}},
        {"id":31,"title":"Mean time of the top statements","description":"Requires pg_stat_statements in shared_preload_libraries and the extension in the database postgres. To see a statement's text: SELECT query FROM pg_stat_statements WHERE queryid = …","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"s","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":0.001}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"topk(10, (sum by (pod, datname, queryid) (rate(pg_stat_statements_seconds_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval]) and pg_stat_statements_seconds_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) / (sum by (pod, datname, queryid) (rate(pg_stat_statements_calls_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval]) and pg_stat_statements_calls_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) > 0)) and on (pod) pg_up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} == 1)","legendFormat":"{{pod}} {{datname}} {{queryid}}","instant":false,"range":true}],"gridPos":{"x":12,"y":55,"w":12,"h":8}},
        {"id":32,"title":"Dead rows by table","description":"The ten tables with the most dead rows. PostgreSQL counts from zero after a failover.","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"max by (datname, schemaname, relname) ((((pg_stat_user_tables_n_dead_tup{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) and on (pod) topk(1, (redoubt_epoch{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and redoubt_vdl_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0 unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"former-primary\"})))) and on (pod) pg_up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} == 1)","legendFormat":"{{datname}} {{schemaname}}.{{relname}}","instant":false,"range":true}],"gridPos":{"x":0,"y":63,"w":12,"h":8}},
        {"id":33,"title":"Dead row ratio by table","description":"Autovacuum starts at 20% by default. A ratio that stays higher suggests that a transaction or a replication slot retains old rows.","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"percentunit","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"max by (datname, schemaname, relname) ((((pg_stat_user_tables_n_dead_tup{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} / (pg_stat_user_tables_n_dead_tup{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} + pg_stat_user_tables_n_live_tup{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})) and on (pod) topk(1, (redoubt_epoch{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and redoubt_vdl_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0 unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"former-primary\"})))) and on (pod) pg_up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} == 1)","legendFormat":"{{datname}} {{schemaname}}.{{relname}}","instant":false,"range":true}],"gridPos":{"x":12,"y":63,"w":12,"h":8}},
        {"id":34,"title":"Change streams","type":"row","collapsed":false,"panels":[],"gridPos":{"x":0,"y":71,"w":24,"h":1}},
        {"id":35,"title":"Streams","description":"A stream that is down has no lines, while its lag and its slot go on growing.","type":"stat","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","color":{"mode":"thresholds"},"thresholds":{"mode":"absolute","steps":[{"value":null,"color":"text"}]},"mappings":[{"type":"special","options":{"match":"null+nan","result":{"text":"No data","color":"gray"}}},{"type":"value","options":{"0":{"text":"Down","color":"red"},"1":{"text":"Streaming","color":"green"},"2":{"text":"Snapshotting","color":"blue"},"3":{"text":"Waiting","color":"orange"},"4":{"text":"Stopped","color":"red"},"5":{"text":"Table held","color":"red"},"-1":{"text":"None","color":"text"}}}]},"overrides":[]},"options":{"reduceOptions":{"calcs":["last"]},"colorMode":"value","graphMode":"none","textMode":"value_and_name"},"targets":[{"refId":"A","expr":"((max by (stream) (redoubt_stream_state{namespace=\"$namespace\",redoubt_cluster=\"$cluster\",state=~\"Stopped|Dropped\"} == 1)) * 0 + 4 or (max by (stream) (redoubt_stream_state{namespace=\"$namespace\",redoubt_cluster=\"$cluster\",state=~\"Starting|Waiting\"} == 1)) * 0 + 3 or (max by (stream) (redoubt_stream_held_tables{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0)) * 0 + 5 or (max by (stream) (redoubt_stream_state{namespace=\"$namespace\",redoubt_cluster=\"$cluster\",state=~\"Snapshotting\"} == 1)) * 0 + 2 or (max by (stream) (redoubt_stream_state{namespace=\"$namespace\",redoubt_cluster=\"$cluster\",state=~\"Streaming\"} == 1)) * 0 + 1 or (max by (stream) (redoubt_cluster_stream_ready{namespace=\"$namespace\",name=\"$cluster\"} or up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\",stream!=\"\"})) * 0 + 0) or on () (label_replace((max(redoubt_cluster_ready{namespace=\"$namespace\",name=\"$cluster\"})) * 0 + -1, \"stream\", \"Streams\", \"\", \"\"))","legendFormat":"{{stream}}","instant":true,"range":false}],"gridPos":{"x":0,"y":72,"w":6,"h":8}},
        {"id":36,"title":"Change stream lag","description":"Age of the oldest commit that is not in the destination.","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"s","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":0.001}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"max by (stream) (redoubt_stream_lag_seconds{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0 or redoubt_stream_lag_seconds{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and on (pod) redoubt_stream_state{namespace=\"$namespace\",redoubt_cluster=\"$cluster\",state=~\"Streaming\"} == 1)","legendFormat":"{{stream}}","instant":false,"range":true}],"gridPos":{"x":6,"y":72,"w":6,"h":8}},
        {"id":37,"title":"Change events per second","description":"Events that are committed in the destination, those of snapshots too.","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"ops","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"max by (stream) (rate(redoubt_stream_events_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval]) and redoubt_stream_events_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})","legendFormat":"{{stream}}","instant":false,"range":true}],"gridPos":{"x":12,"y":72,"w":6,"h":8}},
        {"id":38,"title":"WAL held by change streams","description":"As a share of the limit at which a stream loses its slot.","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"percentunit","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"max by (stream) (redoubt_stream_slot_used_ratio{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})","legendFormat":"{{stream}}","instant":false,"range":true}],"gridPos":{"x":18,"y":72,"w":6,"h":8}},
        {"id":39,"title":"Branches","type":"row","collapsed":false,"panels":[],"gridPos":{"x":0,"y":80,"w":24,"h":1}},
        {"id":40,"title":"Branches by phase","description":"Empty without DatabaseBranches.","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"max by (phase) (redoubt_cluster_branches{namespace=\"$namespace\",name=\"$cluster\"}) > 0","legendFormat":"{{phase}}","instant":false,"range":true}],"gridPos":{"x":0,"y":81,"w":8,"h":8}},
        {"id":41,"title":"Branches in storage","description":"An open branch uses memory. A copy does not count in the quorum of an incomplete one.","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"redoubt_storage_branches_open{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}","legendFormat":"{{pod}} open","instant":false,"range":true},{"refId":"B","expr":"redoubt_storage_branches_incomplete{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}","legendFormat":"{{pod}} incomplete","instant":false,"range":true}],"gridPos":{"x":8,"y":81,"w":8,"h":8}},
        {"id":42,"title":"Disk space of branches","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"bytes","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"redoubt_storage_branch_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}","legendFormat":"{{pod}}","instant":false,"range":true}],"gridPos":{"x":16,"y":81,"w":8,"h":8}},
        {"id":43,"title":"Gateways, with spec.gateway","type":"row","collapsed":false,"panels":[],"gridPos":{"x":0,"y":89,"w":24,"h":1}},
        {"id":44,"title":"Gateways","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"min(redoubt_cluster_gateways_ready{namespace=\"$namespace\",name=\"$cluster\"})","legendFormat":"ready","instant":false,"range":true},{"refId":"B","expr":"max(redoubt_cluster_gateways_outdated{namespace=\"$namespace\",name=\"$cluster\"})","legendFormat":"outdated","instant":false,"range":true}],"gridPos":{"x":0,"y":90,"w":8,"h":8}},
        {"id":45,"title":"Sleep","description":"0: awake. 1: PostgreSQL is stopped. 2: its pod is deleted too.","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"max(redoubt_cluster_sleeping{namespace=\"$namespace\",name=\"$cluster\"})","legendFormat":"depth","instant":false,"range":true}],"gridPos":{"x":8,"y":90,"w":8,"h":8}},
        {"id":46,"title":"Reads by server","description":"Requests that could go to a replica, by the server that answered. Zero while spec.gateway.reads is Primary.","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"ops","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"(rate(redoubt_gateway_reads_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval]) and redoubt_gateway_reads_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})","legendFormat":"{{pod}} {{server}}","instant":false,"range":true}],"gridPos":{"x":16,"y":90,"w":8,"h":8}},
        {"id":47,"title":"Pooled backends","description":"Those of branches too. A pinned session keeps a backend to itself.","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"redoubt_gateway_pool_backends{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}","legendFormat":"{{pod}} {{state}}","instant":false,"range":true},{"refId":"B","expr":"redoubt_gateway_pool_pinned_sessions{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}","legendFormat":"{{pod}} pinned","instant":false,"range":true}],"gridPos":{"x":0,"y":98,"w":8,"h":8}},
        {"id":48,"title":"Clients waiting for a backend","description":"A rejected request has failed with SQLSTATE 53300, and has not run.","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"redoubt_gateway_pool_waiting_clients{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}","legendFormat":"{{pod}} for a pool","instant":false,"range":true},{"refId":"B","expr":"redoubt_gateway_waiting_clients{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}","legendFormat":"{{pod}} for a primary","instant":false,"range":true},{"refId":"C","expr":"sum by (pod) (rate(redoubt_gateway_pool_rejections_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval]) and redoubt_gateway_pool_rejections_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) or 0 * max by (pod) (redoubt_gateway_pool_waiting_clients{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})","legendFormat":"{{pod}} rejected per second","instant":false,"range":true}],"gridPos":{"x":8,"y":98,"w":8,"h":8}},
        {"id":49,"title":"Longest wait for a backend","description":"How long the first client in any pool's queue has waited.","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"s","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":0.001}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"redoubt_gateway_pool_longest_wait_seconds{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}","legendFormat":"{{pod}}","instant":false,"range":true}],"gridPos":{"x":16,"y":98,"w":8,"h":8}}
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
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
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
      "time": {"from":"now-1h","to":"now"},
      "templating": {"list":[{"name":"datasource","type":"datasource","query":"prometheus"},{"name":"namespace","type":"query","datasource":{"type":"prometheus","uid":"${datasource}"},"query":"label_values(up{redoubt_cluster!=\"\"}, namespace)","refresh":2,"sort":1},{"name":"cluster","type":"query","datasource":{"type":"prometheus","uid":"${datasource}"},"query":"label_values(up{namespace=\"$namespace\"}, redoubt_cluster)","refresh":2,"sort":1}]},
      "panels": [
        {"id":1,"title":"Accepting writes","description":"Yes needs the primary's own report. No primary: none answers Prometheus. Read-only: a standby, an import or an export.","type":"stat","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","color":{"mode":"thresholds"},"thresholds":{"mode":"absolute","steps":[{"value":null,"color":"text"}]},"mappings":[{"type":"special","options":{"match":"null+nan","result":{"text":"No data","color":"gray"}}},{"type":"value","options":{"0":{"text":"No","color":"red"},"1":{"text":"Yes","color":"green"},"2":{"text":"Sleeping","color":"blue"},"3":{"text":"Read-only","color":"blue"},"4":{"text":"No primary","color":"red"}}}]},"overrides":[]},"options":{"reduceOptions":{"calcs":["last"]},"colorMode":"value","graphMode":"none","textMode":"value"},"targets":[{"refId":"A","expr":"(min(redoubt_cluster_ready{namespace=\"$namespace\",name=\"$cluster\"}) == 0) or on () ((max((redoubt_quorum_wait_seconds{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) and on (pod) topk(1, (redoubt_epoch{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and redoubt_vdl_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0 unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"former-primary\"}))) > 5) * 0 + 0) or on () ((max(redoubt_cluster_sleeping{namespace=\"$namespace\",name=\"$cluster\"}) > 0 or max(redoubt_compute_sleeping{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) > 0) * 0 + 2) or on () ((max(redoubt_cluster_read_only{namespace=\"$namespace\",name=\"$cluster\"}) > 0 or max(redoubt_follow_lag_seconds{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) > 0) * 0 + 3) or on () (max((redoubt_ready{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) and on (pod) topk(1, (redoubt_epoch{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and redoubt_vdl_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0 unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"former-primary\"})))) or on () ((count(up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})) * 0 + 4)","legendFormat":"Accepting writes","instant":true,"range":false}],"gridPos":{"x":0,"y":0,"w":12,"h":4}},
        {"id":2,"title":"Write quorum","type":"stat","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","color":{"mode":"thresholds"},"thresholds":{"mode":"absolute","steps":[{"value":null,"color":"text"}]},"mappings":[{"type":"special","options":{"match":"null+nan","result":{"text":"No data","color":"gray"}}},{"type":"value","options":{"0":{"text":"No","color":"red"},"1":{"text":"Yes","color":"green"}}}]},"overrides":[]},"options":{"reduceOptions":{"calcs":["last"]},"colorMode":"value","graphMode":"none","textMode":"value"},"targets":[{"refId":"A","expr":"((max((redoubt_quorum_wait_seconds{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) and on (pod) topk(1, (redoubt_epoch{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and redoubt_vdl_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0 unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"former-primary\"}))) > 5) * 0 + 0) or on () (min(redoubt_cluster_condition{namespace=\"$namespace\",name=\"$cluster\",type=\"WriteQuorum\"})) or on () (max((redoubt_ready{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) and on (pod) topk(1, (redoubt_epoch{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and redoubt_vdl_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0 unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"former-primary\"}))) == 1)","legendFormat":"Write quorum","instant":true,"range":false}],"gridPos":{"x":12,"y":0,"w":12,"h":4}},
        {"id":3,"title":"Commit stages, p50","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"s","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":0.001}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"max by (stage) ((histogram_quantile(0.5, sum by (le, pod, stage) (rate(redoubt_commit_stage_seconds_bucket{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval]) and redoubt_commit_stage_seconds_bucket{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})) >= 0) and on (pod) topk(1, (redoubt_epoch{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and redoubt_vdl_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0 unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"former-primary\"})))","legendFormat":"{{stage}}","instant":false,"range":true}],"gridPos":{"x":0,"y":4,"w":12,"h":8}},
        {"id":4,"title":"Commit stages, p99","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"s","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":0.001}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"max by (stage) ((histogram_quantile(0.99, sum by (le, pod, stage) (rate(redoubt_commit_stage_seconds_bucket{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval]) and redoubt_commit_stage_seconds_bucket{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})) >= 0) and on (pod) topk(1, (redoubt_epoch{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and redoubt_vdl_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0 unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"former-primary\"})))","legendFormat":"{{stage}}","instant":false,"range":true}],"gridPos":{"x":12,"y":4,"w":12,"h":8}},
        {"id":5,"title":"Commits waiting for a quorum","description":"Without a quorum, the line ends when the primary's lease does.","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"((redoubt_commits_waiting{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0 or redoubt_commits_waiting{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and redoubt_ready{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} == 1) and on (pod) topk(1, (redoubt_epoch{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and redoubt_vdl_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0 unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"former-primary\"})))","legendFormat":"{{pod}}","instant":false,"range":true}],"gridPos":{"x":0,"y":12,"w":12,"h":8}},
        {"id":6,"title":"Longest quorum wait","description":"Without a quorum, the line ends when the primary's lease does.","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"s","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":0.001}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"((redoubt_quorum_wait_seconds{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0 or redoubt_quorum_wait_seconds{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and redoubt_ready{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} == 1) and on (pod) topk(1, (redoubt_epoch{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and redoubt_vdl_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0 unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"former-primary\"})))","legendFormat":"{{pod}}","instant":false,"range":true}],"gridPos":{"x":12,"y":12,"w":12,"h":8}},
        {"id":7,"title":"Connected copies","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"min by (pod) (sum by (pod, group) (((redoubt_segment_connected{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and on (pod) pg_up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} + redoubt_follow_lag_seconds{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0)) and on (pod) topk(1, (redoubt_epoch{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and redoubt_vdl_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0 unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"former-primary\"}))))","legendFormat":"{{pod}}","instant":false,"range":true}],"gridPos":{"x":0,"y":20,"w":8,"h":8}},
        {"id":8,"title":"Segment lag","description":"Of the copies that are connected to the primary.","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"bytes","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"max by (segment) ((redoubt_segment_lag_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and (redoubt_segment_connected{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and on (pod) pg_up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} + redoubt_follow_lag_seconds{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0) == 1) and on (pod) topk(1, (redoubt_epoch{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and redoubt_vdl_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0 unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"former-primary\"})))","legendFormat":"{{segment}}","instant":false,"range":true}],"gridPos":{"x":8,"y":20,"w":8,"h":8}},
        {"id":9,"title":"WAL sent to all copies","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"Bps","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"(((rate(redoubt_log_bytes_sent{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval]) and redoubt_log_bytes_sent{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})) and on (pod) topk(1, (redoubt_epoch{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and redoubt_vdl_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0 unless on (pod) redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\",role=\"former-primary\"})))","legendFormat":"{{pod}}","instant":false,"range":true}],"gridPos":{"x":16,"y":20,"w":8,"h":8}},
        {"id":10,"title":"WAL acknowledgement latency, p99","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"s","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":0.001}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"histogram_quantile(0.99, sum by (le, pod) (rate(redoubt_storage_ack_seconds_bucket{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval]) and redoubt_storage_ack_seconds_bucket{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})) >= 0","legendFormat":"{{pod}}","instant":false,"range":true}],"gridPos":{"x":0,"y":28,"w":12,"h":8}},
        {"id":11,"title":"WAL fdatasync latency, p99","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"s","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":0.001}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"histogram_quantile(0.99, sum by (le, pod) (rate(redoubt_storage_fsync_seconds_bucket{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval]) and redoubt_storage_fsync_seconds_bucket{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})) >= 0","legendFormat":"{{pod}}","instant":false,"range":true}],"gridPos":{"x":12,"y":28,"w":12,"h":8}}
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
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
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
      "time": {"from":"now-1h","to":"now"},
      "templating": {"list":[{"name":"datasource","type":"datasource","query":"prometheus"}]},
      "panels": [
        {"id":1,"title":"Clusters","description":"No data until an operator reports on a cluster.","type":"stat","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","color":{"mode":"thresholds"},"thresholds":{"mode":"absolute","steps":[{"value":null,"color":"text"}]},"mappings":[{"type":"special","options":{"match":"null+nan","result":{"text":"No data","color":"gray"}}}]},"overrides":[]},"options":{"reduceOptions":{"calcs":["last"]},"colorMode":"value","graphMode":"none","textMode":"value"},"targets":[{"refId":"A","expr":"count(min by (namespace, name) (redoubt_cluster_ready))","legendFormat":"Clusters","instant":true,"range":false}],"gridPos":{"x":0,"y":0,"w":4,"h":4}},
        {"id":2,"title":"Not ready","description":"A sleeping cluster is ready.","type":"stat","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","color":{"mode":"thresholds"},"thresholds":{"mode":"absolute","steps":[{"value":null,"color":"green"},{"value":1,"color":"red"}]},"mappings":[{"type":"special","options":{"match":"null+nan","result":{"text":"No data","color":"gray"}}}]},"overrides":[]},"options":{"reduceOptions":{"calcs":["last"]},"colorMode":"value","graphMode":"none","textMode":"value"},"targets":[{"refId":"A","expr":"(count(min by (namespace, name) (redoubt_cluster_ready) == 0)) or on () ((count(redoubt_cluster_ready)) * 0 + 0)","legendFormat":"Not ready","instant":true,"range":false}],"gridPos":{"x":4,"y":0,"w":4,"h":4}},
        {"id":3,"title":"Degraded","description":"A paused cluster counts too.","type":"stat","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","color":{"mode":"thresholds"},"thresholds":{"mode":"absolute","steps":[{"value":null,"color":"green"},{"value":1,"color":"orange"}]},"mappings":[{"type":"special","options":{"match":"null+nan","result":{"text":"No data","color":"gray"}}}]},"overrides":[]},"options":{"reduceOptions":{"calcs":["last"]},"colorMode":"value","graphMode":"none","textMode":"value"},"targets":[{"refId":"A","expr":"(count(min by (namespace, name) (redoubt_cluster_condition{type=\"Degraded\"}) == 1)) or on () ((count(redoubt_cluster_ready)) * 0 + 0)","legendFormat":"Degraded","instant":true,"range":false}],"gridPos":{"x":8,"y":0,"w":4,"h":4}},
        {"id":4,"title":"Archives failing","description":"Of the clusters with spec.objectStore.","type":"stat","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","color":{"mode":"thresholds"},"thresholds":{"mode":"absolute","steps":[{"value":null,"color":"green"},{"value":1,"color":"red"}]},"mappings":[{"type":"special","options":{"match":"null+nan","result":{"text":"No data","color":"gray"}}}]},"overrides":[]},"options":{"reduceOptions":{"calcs":["last"]},"colorMode":"value","graphMode":"none","textMode":"value"},"targets":[{"refId":"A","expr":"(count(min by (namespace, name) (redoubt_cluster_condition{type=\"Archiving\"}) == 0)) or on () ((count(redoubt_cluster_ready)) * 0 + 0)","legendFormat":"Archives failing","instant":true,"range":false}],"gridPos":{"x":12,"y":0,"w":4,"h":4}},
        {"id":5,"title":"Streams not ready","type":"stat","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","color":{"mode":"thresholds"},"thresholds":{"mode":"absolute","steps":[{"value":null,"color":"green"},{"value":1,"color":"red"}]},"mappings":[{"type":"special","options":{"match":"null+nan","result":{"text":"No data","color":"gray"}}}]},"overrides":[]},"options":{"reduceOptions":{"calcs":["last"]},"colorMode":"value","graphMode":"none","textMode":"value"},"targets":[{"refId":"A","expr":"(count(min by (namespace, stream) (redoubt_cluster_stream_ready) == 0)) or on () ((count(redoubt_cluster_ready)) * 0 + 0)","legendFormat":"Streams not ready","instant":true,"range":false}],"gridPos":{"x":16,"y":0,"w":4,"h":4}},
        {"id":6,"title":"Operator leaders","description":"One for each installation. The other tiles count only what a leader reports.","type":"stat","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","color":{"mode":"thresholds"},"thresholds":{"mode":"absolute","steps":[{"value":null,"color":"red"},{"value":1,"color":"green"}]},"mappings":[{"type":"special","options":{"match":"null+nan","result":{"text":"No data","color":"gray"}}}]},"overrides":[]},"options":{"reduceOptions":{"calcs":["last"]},"colorMode":"value","graphMode":"none","textMode":"value"},"targets":[{"refId":"A","expr":"(count(max by (namespace, pod) (redoubt_operator_leader) == 1)) or on () (max(redoubt_operator_leader))","legendFormat":"Operator leaders","instant":true,"range":false}],"gridPos":{"x":20,"y":0,"w":4,"h":4}},
        {"id":7,"title":"Ready by cluster","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"min by (namespace, name) (redoubt_cluster_ready)","legendFormat":"{{namespace}}/{{name}}","instant":false,"range":true}],"gridPos":{"x":0,"y":4,"w":12,"h":8}},
        {"id":8,"title":"Incomplete segments","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"max by (namespace, name) (sum by (namespace, name, job, pod) (redoubt_cluster_segments{state!=\"complete\"}))","legendFormat":"{{namespace}}/{{name}}","instant":false,"range":true}],"gridPos":{"x":12,"y":4,"w":12,"h":8}},
        {"id":9,"title":"Commits per second","description":"On the primary, while it accepts writes. Read-only transactions count too.","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"ops","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"max by (namespace, redoubt_cluster) (sum by (namespace, redoubt_cluster, pod) (rate(pg_stat_database_xact_commit[$__rate_interval]) and pg_stat_database_xact_commit) and on (namespace, redoubt_cluster, pod) (redoubt_ready == 1 and pg_up == 1))","legendFormat":"{{namespace}}/{{redoubt_cluster}}","instant":false,"range":true}],"gridPos":{"x":0,"y":12,"w":12,"h":8}},
        {"id":10,"title":"Fullest storage volume","description":"Of the copies that answer.","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"percentunit","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"1 - min by (namespace, redoubt_cluster) (redoubt_storage_disk_free_bytes / (redoubt_storage_disk_bytes > 0))","legendFormat":"{{namespace}}/{{redoubt_cluster}}","instant":false,"range":true}],"gridPos":{"x":12,"y":12,"w":12,"h":8}},
        {"id":11,"title":"Operator API requests","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"reqps","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"max by (pod, verb) (rate(redoubt_operator_api_requests_total[$__rate_interval]) and redoubt_operator_api_requests_total)","legendFormat":"{{verb}} {{pod}}","instant":false,"range":true}],"gridPos":{"x":0,"y":20,"w":12,"h":8}},
        {"id":12,"title":"Reconciliation time, p99","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"s","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":0.001}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"histogram_quantile(0.99, sum by (le, pod) (rate(redoubt_operator_reconcile_seconds_bucket[$__rate_interval]) and redoubt_operator_reconcile_seconds_bucket)) >= 0","legendFormat":"{{pod}}","instant":false,"range":true}],"gridPos":{"x":12,"y":20,"w":12,"h":8}}
      ]
    }
---
# Source: redoubt/templates/monitoring.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: redoubt-dashboard-pools
  namespace: redoubt-system
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
    grafana_dashboard: "1"
data:
  redoubt-pools.json: |-
    {
      "uid": "redoubt-pools",
      "title": "Redoubt / Storage pool",
      "tags": ["redoubt"],
      "schemaVersion": 39,
      "editable": true,
      "refresh": "30s",
      "time": {"from":"now-1h","to":"now"},
      "templating": {"list":[{"name":"datasource","type":"datasource","query":"prometheus"},{"name":"namespace","type":"query","datasource":{"type":"prometheus","uid":"${datasource}"},"query":"label_values(redoubt_pool_node_up, namespace)","refresh":2,"sort":1},{"name":"pool","type":"query","datasource":{"type":"prometheus","uid":"${datasource}"},"query":"label_values(redoubt_pool_node_up{namespace=\"$namespace\"}, name)","refresh":2,"sort":1}]},
      "panels": [
        {"id":1,"title":"Nodes","type":"stat","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","color":{"mode":"thresholds"},"thresholds":{"mode":"absolute","steps":[{"value":null,"color":"text"}]},"mappings":[{"type":"special","options":{"match":"null+nan","result":{"text":"No data","color":"gray"}}}]},"overrides":[]},"options":{"reduceOptions":{"calcs":["last"]},"colorMode":"value","graphMode":"none","textMode":"value"},"targets":[{"refId":"A","expr":"count(min by (pool_node) (redoubt_pool_node_up{namespace=\"$namespace\",name=\"$pool\"}))","legendFormat":"Nodes","instant":true,"range":false}],"gridPos":{"x":0,"y":0,"w":8,"h":4}},
        {"id":2,"title":"Nodes down","type":"stat","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","color":{"mode":"thresholds"},"thresholds":{"mode":"absolute","steps":[{"value":null,"color":"green"},{"value":1,"color":"red"}]},"mappings":[{"type":"special","options":{"match":"null+nan","result":{"text":"No data","color":"gray"}}}]},"overrides":[]},"options":{"reduceOptions":{"calcs":["last"]},"colorMode":"value","graphMode":"none","textMode":"value"},"targets":[{"refId":"A","expr":"count(min by (pool_node) (redoubt_pool_node_up{namespace=\"$namespace\",name=\"$pool\"}) == 0) or 0 * count(min by (pool_node) (redoubt_pool_node_up{namespace=\"$namespace\",name=\"$pool\"}))","legendFormat":"Nodes down","instant":true,"range":false}],"gridPos":{"x":8,"y":0,"w":8,"h":4}},
        {"id":3,"title":"Tenants","description":"Clusters with a copy on a node that answers.","type":"stat","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","color":{"mode":"thresholds"},"thresholds":{"mode":"absolute","steps":[{"value":null,"color":"text"}]},"mappings":[{"type":"special","options":{"match":"null+nan","result":{"text":"No data","color":"gray"}}}]},"overrides":[]},"options":{"reduceOptions":{"calcs":["last"]},"colorMode":"value","graphMode":"none","textMode":"value"},"targets":[{"refId":"A","expr":"count(max by (tenant) (redoubt_pool_tenant_bytes{namespace=\"$namespace\",name=\"$pool\",kind=\"quota\"}))","legendFormat":"Tenants","instant":true,"range":false}],"gridPos":{"x":16,"y":0,"w":8,"h":4}},
        {"id":4,"title":"Disk used by node","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"percentunit","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"1 - max by (pool_node) (redoubt_pool_node_bytes{namespace=\"$namespace\",name=\"$pool\",kind=\"free\"}) / max by (pool_node) (redoubt_pool_node_bytes{namespace=\"$namespace\",name=\"$pool\",kind=\"size\"})","legendFormat":"{{pool_node}}","instant":false,"range":true}],"gridPos":{"x":0,"y":4,"w":12,"h":8}},
        {"id":5,"title":"Promised by node","description":"At 100% a node takes no copy.","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"percentunit","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"max by (pool_node) (redoubt_pool_node_bytes{namespace=\"$namespace\",name=\"$pool\",kind=\"promised\"}) / max by (pool_node) (redoubt_pool_node_bytes{namespace=\"$namespace\",name=\"$pool\",kind=\"promisable\"})","legendFormat":"{{pool_node}}","instant":false,"range":true}],"gridPos":{"x":12,"y":4,"w":12,"h":8}},
        {"id":6,"title":"Space by tenant","description":"All its copies on nodes that answer.","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"bytes","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"max by (tenant) (redoubt_pool_tenant_bytes{namespace=\"$namespace\",name=\"$pool\",kind=\"used\"})","legendFormat":"{{tenant}}","instant":false,"range":true}],"gridPos":{"x":0,"y":12,"w":12,"h":8}},
        {"id":7,"title":"Quota used by tenant","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"percentunit","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"max by (tenant) (redoubt_pool_tenant_bytes{namespace=\"$namespace\",name=\"$pool\",kind=\"used\"}) / max by (tenant) (redoubt_pool_tenant_bytes{namespace=\"$namespace\",name=\"$pool\",kind=\"quota\"})","legendFormat":"{{tenant}}","instant":false,"range":true}],"gridPos":{"x":12,"y":12,"w":12,"h":8}}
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
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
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
      "time": {"from":"now-1h","to":"now"},
      "templating": {"list":[{"name":"datasource","type":"datasource","query":"prometheus"},{"name":"namespace","type":"query","datasource":{"type":"prometheus","uid":"${datasource}"},"query":"label_values(up{redoubt_cluster!=\"\"}, namespace)","refresh":2,"sort":1},{"name":"cluster","type":"query","datasource":{"type":"prometheus","uid":"${datasource}"},"query":"label_values(up{namespace=\"$namespace\"}, redoubt_cluster)","refresh":2,"sort":1}]},
      "panels": [
        {"id":1,"title":"Pods","description":"Whether each pod answers Prometheus. A deleted replica, gateway or stream has no tile until it is replaced.","type":"stat","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","color":{"mode":"thresholds"},"thresholds":{"mode":"absolute","steps":[{"value":null,"color":"text"}]},"mappings":[{"type":"special","options":{"match":"null+nan","result":{"text":"No data","color":"gray"}}},{"type":"value","options":{"0":{"text":"Down","color":"red"},"1":{"text":"Up","color":"green"}}}]},"overrides":[]},"options":{"reduceOptions":{"calcs":["last"]},"colorMode":"value","graphMode":"none","textMode":"value_and_name"},"targets":[{"refId":"A","expr":"min by (pod) (up{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}) or (max by (pod) (redoubt_cluster_pod_info{namespace=\"$namespace\",name=\"$cluster\"})) * 0 + 0","legendFormat":"{{pod}}","instant":true,"range":false}],"gridPos":{"x":0,"y":0,"w":24,"h":4}},
        {"id":2,"title":"Free space on the volumes","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"bytes","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"redoubt_storage_disk_free_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} and redoubt_storage_disk_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"} > 0","legendFormat":"{{pod}}","instant":false,"range":true}],"gridPos":{"x":0,"y":4,"w":12,"h":8}},
        {"id":3,"title":"WAL and page store size","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"bytes","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"sum by (pod) (redoubt_storage_log_file_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})","legendFormat":"{{pod}} log","instant":false,"range":true},{"refId":"B","expr":"sum by (pod) (redoubt_storage_page_store_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})","legendFormat":"{{pod}} pages","instant":false,"range":true}],"gridPos":{"x":12,"y":4,"w":12,"h":8}},
        {"id":4,"title":"Apply lag","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"bytes","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"sum by (pod) (redoubt_storage_apply_lag_bytes{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})","legendFormat":"{{pod}}","instant":false,"range":true}],"gridPos":{"x":0,"y":12,"w":8,"h":8}},
        {"id":5,"title":"Fetched from peers","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"Bps","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"sum by (pod) (rate(redoubt_storage_gossip_bytes_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval]) and redoubt_storage_gossip_bytes_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})","legendFormat":"{{pod}}","instant":false,"range":true}],"gridPos":{"x":8,"y":12,"w":8,"h":8}},
        {"id":6,"title":"Copies being repaired","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"max by (pod) (redoubt_storage_repairing{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})","legendFormat":"{{pod}}","instant":false,"range":true}],"gridPos":{"x":16,"y":12,"w":8,"h":8}},
        {"id":7,"title":"Pages served to PostgreSQL","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"ops","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"sum by (pod) (rate(redoubt_pages_served_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval]) and redoubt_pages_served_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})","legendFormat":"{{pod}}","instant":false,"range":true}],"gridPos":{"x":0,"y":20,"w":12,"h":8}},
        {"id":8,"title":"Page read latency in storage, p99","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"s","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":0.001}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"histogram_quantile(0.99, sum by (le, pod) (rate(redoubt_storage_get_pages_seconds_bucket{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval]) and redoubt_storage_get_pages_seconds_bucket{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})) >= 0","legendFormat":"{{pod}}","instant":false,"range":true}],"gridPos":{"x":12,"y":20,"w":12,"h":8}},
        {"id":9,"title":"Corruption found and repaired","description":"Since the process started.","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"short","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"sum by (pod) (redoubt_storage_corruption_found_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})","legendFormat":"{{pod}} found","instant":false,"range":true},{"refId":"B","expr":"sum by (pod) (redoubt_storage_corruption_repaired_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})","legendFormat":"{{pod}} repaired","instant":false,"range":true}],"gridPos":{"x":0,"y":28,"w":12,"h":8}},
        {"id":10,"title":"Scrub rate","type":"timeseries","datasource":{"type":"prometheus","uid":"${datasource}"},"fieldConfig":{"defaults":{"unit":"Bps","min":0,"color":{"mode":"palette-classic"},"custom":{"spanNulls":false,"showPoints":"auto","axisSoftMax":1}},"overrides":[]},"options":{"legend":{"showLegend":true,"displayMode":"list","placement":"bottom","calcs":[]}},"targets":[{"refId":"A","expr":"sum by (pod) (rate(redoubt_storage_scrubbed_bytes_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"}[$__rate_interval]) and redoubt_storage_scrubbed_bytes_total{namespace=\"$namespace\",redoubt_cluster=\"$cluster\"})","legendFormat":"{{pod}}","instant":false,"range":true}],"gridPos":{"x":12,"y":28,"w":12,"h":8}}
      ]
    }
---
# Source: redoubt/templates/rbac.yaml
# Zones come from nodes; whether volumes can be made and grow, from storage classes; whether a disk can leave its node, from its
# PersistentVolume. Selectors need the labels of namespaces. Helm never upgrades a definition: the operator does.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: redoubt-topology
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
rules:
  - apiGroups: [""]
    resources: [nodes, namespaces, persistentvolumes]
    verbs: [get, list, watch]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get, list, watch]
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames: [databaseclusters.redoubt.dev, databasebranches.redoubt.dev, databasesnapshots.redoubt.dev, snapshotschedules.redoubt.dev, changestreams.redoubt.dev, storagepools.redoubt.dev, poolclaims.redoubt.dev]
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
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
    rbac.authorization.k8s.io/aggregate-to-view: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [redoubt.dev]
    resources: [databaseclusters, databaseclusters/status, databasebranches, databasebranches/status, databasesnapshots, databasesnapshots/status, snapshotschedules, snapshotschedules/status, changestreams, changestreams/status, storagepools, storagepools/status, poolclaims, poolclaims/status]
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
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [redoubt.dev]
    resources: [databaseclusters, databasebranches, databasesnapshots, snapshotschedules, changestreams, storagepools, poolclaims]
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
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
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
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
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
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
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
    resources: [databasebranches, poolclaims]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [redoubt.dev]
    resources: [changestreams, storagepools]
    verbs: [get, list, watch, patch]
  - apiGroups: [redoubt.dev]
    resources: [snapshotschedules]
    verbs: [get, list, watch]
  - apiGroups: [redoubt.dev]
    resources: [changestreams/status, databasebranches/status, databasesnapshots/status, snapshotschedules/status, storagepools/status, poolclaims/status]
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
  # Copies in a pool count in their namespace's quota of storage.
  - apiGroups: [""]
    resources: [resourcequotas]
    verbs: [get, list, watch]
  # A copy in a pool keeps the host name of a storage pod.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [get, list, watch, create, patch, delete]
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
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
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
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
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
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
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
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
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
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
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
        app.kubernetes.io/version: "0.4.0"
        app.kubernetes.io/managed-by: Helm
        helm.sh/chart: redoubt-0.4.0
      annotations:
        c: d
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: tmp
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
            - name: REDOUBT_MAX_CONCURRENT_ROLLOUTS
              value: "1"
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
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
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
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
    release: prometheus
spec:
  groups:
  - name: redoubt
    rules:
    - alert: RedoubtNotReady
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtNotReady.md
        summary: '{{ $labels.namespace }}/{{ $labels.name }} is not accepting connections'
      expr: max without (instance, pod) (redoubt_cluster_ready) == 0
      for: 2m
      labels:
        severity: critical
    - alert: RedoubtGatewayDown
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtGatewayDown.md
        summary: No gateway of {{ $labels.namespace }}/{{ $labels.name }} is accepting
          connections
      expr: max without (instance, pod) (redoubt_cluster_gateways_ready) == 0
      for: 2m
      labels:
        severity: critical
    - alert: RedoubtCommitsWait
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtCommitsWait.md
        summary: Commits in {{ $labels.namespace }}/{{ or $labels.redoubt_cluster $labels.cluster
          }} cannot reach a write quorum
      expr: |
        (
          redoubt_quorum_wait_seconds > 5
          or redoubt_vdl_bytes > 0 and on (namespace, redoubt_cluster)
            label_replace(redoubt_cluster_condition{type="WriteQuorum"} == 0, "redoubt_cluster", "$1", "name", "(.*)")
        ) unless on (namespace, pod) redoubt_cluster_pod_info{role="former-primary"}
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
      expr: sum by (namespace, name) (max by (namespace, name, state) (redoubt_cluster_segments{state!="complete"}))
        > 0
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
      expr: max without (instance, pod) (redoubt_cluster_kept_volume_incomplete) > 0
      for: 15m
      labels:
        severity: warning
    - alert: RedoubtOrphans
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtOrphans.md
        summary: '{{ $labels.namespace }}/{{ $labels.name }} keeps data that no object
          stands for'
      expr: max by (namespace, name) (redoubt_cluster_condition{type="Orphans"}) ==
        1
      for: 1h
      labels:
        severity: warning
    - alert: RedoubtMetricsMissing
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtMetricsMissing.md
        summary: Prometheus cannot scrape {{ $labels.namespace }}/{{ $labels.pod }},
          so its alerts cannot fire
      expr: max by (namespace, cluster, redoubt_cluster, pod) (up{redoubt_cluster!=""})
        == 0
      for: 15m
      labels:
        severity: warning
    - alert: RedoubtVolumesCannotGrow
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtVolumesCannotGrow.md
        summary: The volumes of {{ $labels.namespace }}/{{ $labels.name }} have reached
          their limit, or cannot be resized
      expr: max without (instance, pod) (redoubt_cluster_volumes_can_grow) == 0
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
      expr: |
        min by (namespace, cluster, redoubt_cluster) (sum by (namespace, cluster, redoubt_cluster, shard) (
          redoubt_storage_shard_current unless on (namespace, pod) redoubt_cluster_pod_info{role="kept"}
        )) < 2
      for: 5m
      labels:
        severity: critical
    - alert: RedoubtNotFaultTolerant
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtNotFaultTolerant.md
        summary: '{{ $labels.namespace }}/{{ $labels.name }} would not survive the loss
          that its storage copies are meant for'
      expr: max without (instance, pod, type) (redoubt_cluster_condition{type="FaultTolerant"})
        == 0
      for: 30m
      labels:
        severity: warning
    - alert: RedoubtDataAtRisk
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtDataAtRisk.md
        summary: A branch, a snapshot or unarchived WAL of {{ $labels.namespace }}/{{
          $labels.name }} has fewer than two holders
      expr: max without (instance, pod) (redoubt_cluster_data_at_risk) > 0
      for: 5m
      labels:
        severity: critical
    - alert: RedoubtDataLost
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtDataLost.md
        summary: '{{ $value }} branches or snapshots of {{ $labels.namespace }}/{{ $labels.name
          }} are lost'
      expr: max without (instance, pod) (redoubt_cluster_data_lost) > 0
      for: 2m
      labels:
        severity: critical
    - alert: RedoubtCopySlow
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtCopySlow.md
        summary: Storage pod {{ $labels.namespace }}/{{ $labels.pod }} takes {{ $value
          | humanizeDuration }} to acknowledge WAL, more than five times the median
      expr: |
        sum by (namespace, cluster, redoubt_cluster, pod) (rate(redoubt_storage_ack_seconds_sum[10m])) / sum by (namespace, cluster, redoubt_cluster, pod) (rate(redoubt_storage_ack_seconds_count[10m]) > 0)
        > on (namespace, cluster, redoubt_cluster) group_left clamp_min(
          5 * quantile by (namespace, cluster, redoubt_cluster) (0.5, sum by (namespace, cluster, redoubt_cluster, pod) (rate(redoubt_storage_ack_seconds_sum[10m])) / sum by (namespace, cluster, redoubt_cluster, pod) (rate(redoubt_storage_ack_seconds_count[10m]) > 0)),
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
      expr: max without (instance, pod) (redoubt_cluster_verify_failed) == 1 or max
        without (instance, pod) (redoubt_cluster_verify_deadline_timestamp_seconds)
        < time()
      for: 5m
      labels:
        severity: warning
    - alert: RedoubtCertificateExpires
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtCertificateExpires.md
        summary: The certificate of {{ $labels.namespace }}/{{ $labels.pod }} expires
          in {{ $value | humanizeDuration }} and has not been renewed
      expr: (redoubt_tls_certificate_expires_timestamp_seconds > 0) - time() < 14 *
        86400
      for: 1h
      labels:
        severity: warning
    - alert: RedoubtArchiveBehind
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtArchiveBehind.md
        summary: WAL archiving of {{ $labels.namespace }}/{{ or $labels.redoubt_cluster
          $labels.cluster }} is {{ $value | humanizeDuration }} behind
      expr: |
        max by (namespace, cluster, redoubt_cluster, group) (
          redoubt_storage_archive_lag_seconds unless on (namespace, pod) redoubt_cluster_pod_info{role="kept"}
          unless redoubt_storage_archived_lsn_bytes < on (namespace, cluster, redoubt_cluster, group) group_left
            max by (namespace, cluster, redoubt_cluster, group) (
              redoubt_storage_archived_lsn_bytes unless on (namespace, pod) redoubt_cluster_pod_info{role="kept"})
        ) > 300
      for: 5m
      labels:
        severity: warning
    - alert: RedoubtArchiveNotRestorable
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtArchiveNotRestorable.md
        summary: The archive of {{ $labels.namespace }}/{{ or $labels.redoubt_cluster
          $labels.cluster }} may be unable to restore the newest commits
      expr: |
        max by (namespace, cluster, redoubt_cluster, group) (
          redoubt_storage_archive_restorable unless on (namespace, pod) redoubt_cluster_pod_info{role="kept"}
        ) == 0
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
    - alert: RedoubtPeerProblem
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtPeerProblem.md
        summary: Cluster {{ $labels.namespace }}/{{ or $labels.redoubt_cluster $labels.cluster
          }} cannot switch roles with its peer
      expr: redoubt_peer_problem == 1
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
    - alert: RedoubtStreamTableHeld
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtStreamTableHeld.md
        summary: Change stream {{ $labels.namespace }}/{{ $labels.stream }} holds a
          table, whose events may not add up to its rows
      expr: max by (namespace, cluster, redoubt_cluster, stream) (redoubt_stream_held_tables)
        > 0
      for: 2m
      labels:
        severity: critical
    - alert: RedoubtStreamDown
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtStreamDown.md
        summary: Change stream {{ $labels.namespace }}/{{ $labels.stream }} has been
          down or waiting for 10 minutes
      expr: max without (instance, pod) (redoubt_cluster_stream_ready) == 0 unless on
        (namespace, stream) redoubt_stream_stopped == 1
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
      expr: |
        (
          max by (namespace, cluster, redoubt_cluster, stream) (redoubt_stream_slot_used_ratio)
          or last_over_time((max by (namespace, cluster, redoubt_cluster, stream) (redoubt_stream_slot_used_ratio))[1d:1m])
            and on (namespace, stream) redoubt_cluster_stream_ready == 0
            unless on (namespace, stream) redoubt_stream_stopped{reason="SlotLost"} == 1
        ) >= 0.5
      for: 1m
      labels:
        severity: critical
    - alert: RedoubtPoolNodeDown
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtPoolNodeDown.md
        summary: Node {{ $labels.pool_node }} of storage pool {{ $labels.namespace }}/{{
          $labels.name }} does not answer
      expr: min by (namespace, name, pool_node) (redoubt_pool_node_up) == 0
      for: 5m
      labels:
        severity: warning
    - alert: RedoubtPoolFillsUp
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtPoolFillsUp.md
        summary: Node {{ $labels.pool_node }} of storage pool {{ $labels.namespace }}/{{
          $labels.name }} has {{ $value | humanizePercentage }} free
      expr: |
        min by (namespace, name, pool_node) (redoubt_pool_node_bytes{kind="free"})
        / max by (namespace, name, pool_node) (redoubt_pool_node_bytes{kind="size"}) < 0.15
      for: 5m
      labels:
        severity: critical
    - alert: RedoubtPoolStalled
      annotations:
        runbook_url: https://example.com/runbooks/RedoubtPoolStalled.md
        summary: Storage pool {{ $labels.namespace }}/{{ $labels.name }} needs attention
      expr: max by (namespace, name) (redoubt_pool_stalled) == 1
      for: 15m
      labels:
        severity: warning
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
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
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
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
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
        sidecar.istio.io/inject: "false"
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
