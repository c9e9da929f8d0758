# promtool test rules: each alert fires for the cluster `bad` and not for `good`, and none before its time.
rule_files: [../../../charts/redoubt/monitoring/rules.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'redoubt_cluster_ready{namespace="n", name="bad"}', values: '1x9 0x200'}
      - {series: 'redoubt_cluster_ready{namespace="n", name="good"}', values: '1x9 0 1x200'}
      - {series: 'redoubt_cluster_gateways_ready{namespace="n", name="bad"}', values: '2x9 0x200'}
      - {series: 'redoubt_cluster_gateways_ready{namespace="n", name="good"}', values: '2x9 0 1x200'}
      - {series: 'redoubt_gateway_pool_longest_wait_seconds{namespace="n", cluster="bad", pod="a"}', values: '0x9 3x200'}
      - {series: 'redoubt_gateway_pool_longest_wait_seconds{namespace="n", cluster="bad", pod="b"}', values: '0x210'}
      - {series: 'redoubt_gateway_pool_longest_wait_seconds{namespace="n", cluster="good", pod="g"}', values: '0.3x9 9 9 0.3x200'}
      - {series: 'redoubt_gateway_pool_rejections_total{namespace="n", cluster="rejecting", reason="full"}', values: '0x9 5+5x200'}
      - {series: 'redoubt_gateway_pool_rejections_total{namespace="n", cluster="good", reason="timeout"}', values: '0x9 5x200'}
      - {series: 'redoubt_quorum_wait_seconds{namespace="n", cluster="bad"}', values: '0x9 7+60x200'}
      - {series: 'redoubt_quorum_wait_seconds{namespace="n", cluster="good"}', values: '0x9 7 0x200'}
      - {series: 'redoubt_operator_leader{pod="o"}', values: '1x9 0x200'}
      - {series: 'redoubt_cluster_segments{namespace="n", name="bad", state="behind"}', values: '0x9 1x200'}
      - {series: 'redoubt_cluster_segments{namespace="n", name="good", state="behind"}', values: '0x9 1x9 0x200'}
      - {series: 'redoubt_cluster_segments{namespace="n", name="good", state="complete"}', values: '6x210'}
      - {series: 'redoubt_cluster_data_at_risk{namespace="n", name="bad"}', values: '0x9 1x200'}
      - {series: 'redoubt_cluster_data_at_risk{namespace="n", name="good"}', values: '0x9 1x2 0x200'}
      - {series: 'redoubt_cluster_condition{namespace="n", name="bad", type="FaultTolerant"}', values: '1x9 0x200'}
      - {series: 'redoubt_cluster_condition{namespace="n", name="good", type="FaultTolerant"}', values: '1x9 0x9 1x200'}
      - {series: 'redoubt_cluster_data_lost{namespace="n", name="bad"}', values: '0x9 1x200'}
      - {series: 'redoubt_cluster_data_lost{namespace="n", name="good"}', values: '0x210'}
      - {series: 'redoubt_storage_disk_state{namespace="n", cluster="bad"}', values: '0x9 1x200'}
      - {series: 'redoubt_storage_disk_state{namespace="n", cluster="good"}', values: '0x210'}
      - {series: 'redoubt_cluster_kept_volume_incomplete{namespace="n", name="bad"}', values: '0x9 1x200'}
      - {series: 'redoubt_cluster_kept_volume_incomplete{namespace="n", name="good"}', values: '0x9 1 0x200'}
      - {series: 'redoubt_cluster_volumes_can_grow{namespace="n", name="bad"}', values: '1x9 0x200'}
      - {series: 'redoubt_cluster_volumes_can_grow{namespace="n", name="good"}', values: '1x9 0 1x200'}
      - {series: 'redoubt_storage_quarantined{namespace="n", cluster="bad"}', values: '0x9 1x200'}
      - {series: 'redoubt_storage_quarantined{namespace="n", cluster="good"}', values: '0x210'}
      - {series: 'redoubt_replica_lag_seconds{namespace="n", cluster="bad", pod="p"}', values: '0x9 11+60x200'}
      - {series: 'redoubt_replica_lag_seconds{namespace="n", cluster="good", pod="q"}', values: '0x9 30 30 0x200'}
      - {series: 'pg_settings_max_connections{namespace="n", cluster="bad", pod="p"}', values: '100x210'}
      - {series: 'pg_settings_max_connections{namespace="n", cluster="good", pod="q"}', values: '200x210'}
      - {series: 'pg_stat_activity_count{namespace="n", cluster="bad", pod="p", state="idle"}', values: '30x9 60x200'}
      - {series: 'pg_stat_activity_count{namespace="n", cluster="bad", pod="p", state="active"}', values: '30x210'}
      - {series: 'pg_stat_activity_count{namespace="n", cluster="good", pod="q", state="active"}', values: '90x210'}
      - {series: 'pg_settings_max_connections{namespace="n", cluster="good", redoubt_cluster="good", pod="g"}', values: '100x210'}
      - {series: 'pg_stat_activity_count{namespace="n", cluster="good", redoubt_cluster="good", pod="g", state="idle"}', values: '97x210'}
      - {series: 'pg_database_xid_age{namespace="n", cluster="bad", datname="d"}', values: '1x9 1100000000x200'}
      - {series: 'pg_database_xid_age{namespace="n", cluster="good", datname="d"}', values: '200000000x210'}
      - {series: 'redoubt_collation_mismatch_databases{namespace="n", cluster="bad"}', values: '0x9 1x200'}
      - {series: 'redoubt_collation_mismatch_databases{namespace="n", cluster="good"}', values: '0x9 1x5 0x200'}
      - {series: 'pg_stat_activity_max_tx_duration{namespace="n", cluster="bad", datname="d", state="idle in transaction"}', values: '0x9 3601+60x200'}
      - {series: 'pg_stat_activity_max_tx_duration{namespace="n", cluster="good", datname="d", state="active"}', values: '0x210'}
      - {series: 'redoubt_cluster_verify_failed{namespace="n", name="bad"}', values: '0x9 1x200'}
      - {series: 'redoubt_cluster_verify_failed{namespace="n", name="good"}', values: '0x210'}
      - {series: 'redoubt_cluster_verify_deadline_timestamp_seconds{namespace="n", name="late"}', values: '600x210'}
      - {series: 'redoubt_cluster_verify_deadline_timestamp_seconds{namespace="n", name="good"}', values: '600+60x210'}
      - {series: 'redoubt_tls_certificate_expires_timestamp_seconds{namespace="n", cluster="bad"}', values: '2000000x9 600000x200'}
      - {series: 'redoubt_tls_certificate_expires_timestamp_seconds{namespace="n", cluster="good"}', values: '2500000x210'}
      - {series: 'redoubt_storage_archive_lag_seconds{namespace="n", cluster="bad", group="0", pod="a"}', values: '0x9 60+60x200'}
      - {series: 'redoubt_storage_archive_lag_seconds{namespace="n", cluster="good", group="0", pod="a"}', values: '0x9 60+60x200'}
      - {series: 'redoubt_storage_archive_lag_seconds{namespace="n", cluster="good", group="0", pod="b"}', values: '1x210'}
      - {series: 'redoubt_storage_archived_lsn_bytes{namespace="n", cluster="good", group="0", pod="a"}', values: '5x210'}
      - {series: 'redoubt_storage_archived_lsn_bytes{namespace="n", cluster="good", group="0", pod="b"}', values: '5+1x210'}
      - {series: 'redoubt_cluster_condition{namespace="n", name="bad", type="Orphans"}', values: '_x10 1x200'}
      - {series: 'redoubt_cluster_condition{namespace="n", name="good", type="Orphans"}', values: '_x10 1x20 stale'}
      - {series: 'up{namespace="n", cluster="bad", redoubt_cluster="bad", pod="a"}', values: '1x9 0x200'}
      - {series: 'up{namespace="n", cluster="good", redoubt_cluster="good", pod="a"}', values: '1x9 0x5 1x200'}
      - {series: 'redoubt_storage_archive_restorable{namespace="n", cluster="bad", group="0", pod="a"}', values: '1x9 0x200'}
      - {series: 'redoubt_storage_archive_restorable{namespace="n", cluster="good", group="0", pod="a"}', values: '0x210'}
      - {series: 'redoubt_storage_archive_restorable{namespace="n", cluster="good", group="0", pod="b"}', values: '0x20 1x190'}
      - {series: 'redoubt_storage_archive_losses_total{namespace="n", cluster="bad", group="0", pod="a"}', values: '0x10 1x199'}
      - {series: 'redoubt_storage_archive_losses_total{namespace="n", cluster="good", group="0", pod="a"}', values: '0x210'}
      - {series: 'redoubt_peer_problem{namespace="n", cluster="bad", pod="p"}', values: '0x9 1x200'}
      - {series: 'redoubt_peer_problem{namespace="n", cluster="good", pod="q"}', values: '0x9 1 1 0x200'}
      - {series: 'redoubt_follow_lag_seconds{namespace="n", cluster="bad", pod="p"}', values: '0x9 301+60x200'}
      - {series: 'redoubt_follow_lag_seconds{namespace="n", cluster="good", pod="q"}', values: '0x9 400 400 0x200'}
      - {series: 'redoubt_storage_ack_seconds_sum{namespace="n", cluster="bad", pod="a"}', values: '0+1x210'}
      - {series: 'redoubt_storage_ack_seconds_sum{namespace="n", cluster="bad", pod="b"}', values: '0+1x210'}
      - {series: 'redoubt_storage_ack_seconds_sum{namespace="n", cluster="bad", pod="c"}', values: '0+1x9 10+40x200'}
      - {series: 'redoubt_storage_ack_seconds_count{namespace="n", cluster="bad", pod="a"}', values: '0+500x210'}
      - {series: 'redoubt_storage_ack_seconds_count{namespace="n", cluster="bad", pod="b"}', values: '0+500x210'}
      - {series: 'redoubt_storage_ack_seconds_count{namespace="n", cluster="bad", pod="c"}', values: '0+500x210'}
      - {series: 'redoubt_storage_ack_seconds_sum{namespace="n", cluster="good", pod="a"}', values: '0+40x210'}
      - {series: 'redoubt_storage_ack_seconds_sum{namespace="n", cluster="good", pod="b"}', values: '0+50x210'}
      - {series: 'redoubt_storage_ack_seconds_count{namespace="n", cluster="good", pod="a"}', values: '0+500x210'}
      - {series: 'redoubt_storage_ack_seconds_count{namespace="n", cluster="good", pod="b"}', values: '0+500x210'}
      - {series: 'redoubt_storage_shard_current{namespace="n", cluster="bad", pod="a", shard="0"}', values: '1x210'}
      - {series: 'redoubt_storage_shard_current{namespace="n", cluster="bad", pod="b", shard="0"}', values: '1x9 0x200'}
      - {series: 'redoubt_storage_shard_current{namespace="n", cluster="bad", pod="c", shard="1"}', values: '1x210'}
      - {series: 'redoubt_storage_shard_current{namespace="n", cluster="bad", pod="d", shard="1"}', values: '1x210'}
      - {series: 'redoubt_storage_shard_current{namespace="n", cluster="good", pod="a", shard="0"}', values: '1x210'}
      - {series: 'redoubt_storage_shard_current{namespace="n", cluster="good", pod="b", shard="0"}', values: '1x9 0 0 1x200'}
      - {series: 'redoubt_storage_shard_current{namespace="n", cluster="good", pod="c", shard="0"}', values: '0x210'}
      - {series: 'redoubt_storage_branches_incomplete{namespace="n", cluster="bad", pod="a"}', values: '0x20 3x190'}
      - {series: 'redoubt_storage_branches_incomplete{namespace="n", cluster="good", pod="a"}', values: '0x210'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 9m, exp_samples: []}
      - expr: count by (alertname) (ALERTS{alertstate="firing", name!="good", cluster!="good"})
        eval_time: 2h
        exp_samples:
          - {labels: '{alertname="RedoubtNotReady"}', value: 1}
          - {labels: '{alertname="RedoubtGatewayDown"}', value: 1}
          - {labels: '{alertname="RedoubtCommitsWait"}', value: 1}
          - {labels: '{alertname="RedoubtNoLeader"}', value: 1}
          - {labels: '{alertname="RedoubtSegmentsIncomplete"}', value: 1}
          - {labels: '{alertname="RedoubtVolumeNearlyFull"}', value: 1}
          - {labels: '{alertname="RedoubtKeptVolumeIncomplete"}', value: 1}
          - {labels: '{alertname="RedoubtVolumesCannotGrow"}', value: 1}
          - {labels: '{alertname="RedoubtOrphans"}', value: 1}
          - {labels: '{alertname="RedoubtMetricsMissing"}', value: 1}
          - {labels: '{alertname="RedoubtDiskLies"}', value: 1}
          - {labels: '{alertname="RedoubtBranchesIncomplete"}', value: 1}
          - {labels: '{alertname="RedoubtPageHoldersLow"}', value: 1}
          - {labels: '{alertname="RedoubtNotFaultTolerant"}', value: 1}
          - {labels: '{alertname="RedoubtDataAtRisk"}', value: 1}
          - {labels: '{alertname="RedoubtDataLost"}', value: 1}
          - {labels: '{alertname="RedoubtCopySlow"}', value: 1}
          - {labels: '{alertname="RedoubtReplicaLags"}', value: 1}
          - {labels: '{alertname="RedoubtConnectionsRunOut"}', value: 1}
          - {labels: '{alertname="RedoubtPoolClientsWait"}', value: 2}
          - {labels: '{alertname="RedoubtTransactionIdsRunOut"}', value: 1}
          - {labels: '{alertname="RedoubtCollationMismatch"}', value: 1}
          - {labels: '{alertname="RedoubtLongTransaction"}', value: 1}
          - {labels: '{alertname="RedoubtArchiveVerifyFailed"}', value: 2}
          - {labels: '{alertname="RedoubtCertificateExpires"}', value: 1}
          - {labels: '{alertname="RedoubtArchiveBehind"}', value: 1}
          - {labels: '{alertname="RedoubtArchiveNotRestorable"}', value: 1}
          - {labels: '{alertname="RedoubtArchiveLosesObjects"}', value: 1}
          - {labels: '{alertname="RedoubtFollowBehind"}', value: 1}
          - {labels: '{alertname="RedoubtPeerProblem"}', value: 1}
      - {expr: 'count_over_time(ALERTS{alertstate="firing", name="good"}[2h]) or count_over_time(ALERTS{alertstate="firing", cluster="good"}[2h])', eval_time: 2h, exp_samples: []}
  # Thanos has overwritten the label cluster: a healthy archive must not hide a broken one.
  - interval: 1m
    input_series:
      - {series: 'redoubt_storage_archive_lag_seconds{namespace="n", cluster="eu", redoubt_cluster="bad", group="0"}', values: '400x60'}
      - {series: 'redoubt_storage_archive_lag_seconds{namespace="n", cluster="eu", redoubt_cluster="good", group="0"}', values: '1x60'}
    alert_rule_test:
      - alertname: RedoubtArchiveBehind
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: "n", cluster: eu, redoubt_cluster: bad, group: "0"}
            exp_annotations:
              summary: WAL archiving of n/bad is 6m 40s behind
              runbook_url: RUNBOOKS/RedoubtArchiveBehind.md
  # Each stream raises the alert of its name and no other; `good` has brief troubles, and `copying` lags during its snapshot.
  - interval: 1m
    input_series:
      - {series: 'redoubt_stream_stopped{namespace="n", stream="stopped", reason="SlotLost"}', values: '0x9 1x50'}
      - {series: 'redoubt_stream_stopped{namespace="n", stream="stopped", reason="TableMissing"}', values: '0x60'}
      - {series: 'redoubt_stream_stopped{namespace="n", stream="down", reason="SlotLost"}', values: '0x60'}
      - {series: 'redoubt_stream_stopped{namespace="n", stream="good", reason="TableMissing"}', values: '0x9 1 0x50'}
      - {series: 'redoubt_stream_held_tables{namespace="n", stream="held"}', values: '0x9 2x50'}
      - {series: 'redoubt_stream_held_tables{namespace="n", stream="good"}', values: '0x9 1 0x50'}
      - {series: 'redoubt_cluster_stream_ready{namespace="n", name="c", stream="stopped"}', values: '1x9 0x50'}
      - {series: 'redoubt_cluster_stream_ready{namespace="n", name="c", stream="down"}', values: '1x9 0x50'}
      - {series: 'redoubt_cluster_stream_ready{namespace="n", name="c", stream="good"}', values: '1x9 0x5 1x45'}
      - {series: 'redoubt_stream_lag_seconds{namespace="n", stream="slow"}', values: '0x9 400x50'}
      - {series: 'redoubt_stream_lag_seconds{namespace="n", stream="copying"}', values: '0+60x60'}
      - {series: 'redoubt_stream_lag_seconds{namespace="n", stream="good"}', values: '0x9 400 0x50'}
      - {series: 'redoubt_stream_state{namespace="n", stream="slow", state="Streaming"}', values: '1x60'}
      - {series: 'redoubt_stream_state{namespace="n", stream="copying", state="Streaming"}', values: '0x60'}
      - {series: 'redoubt_stream_state{namespace="n", stream="copying", state="Snapshotting"}', values: '1x60'}
      - {series: 'redoubt_stream_state{namespace="n", stream="good", state="Streaming"}', values: '1x60'}
      - {series: 'redoubt_stream_slot_used_ratio{namespace="n", stream="full"}', values: '0.1x9 0.5x50'}
      - {series: 'redoubt_stream_slot_used_ratio{namespace="n", stream="good"}', values: '0.49x60'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing", stream!=""}', eval_time: 9m, exp_samples: []}
      - expr: count by (alertname, stream) (count_over_time(ALERTS{alertstate="firing", stream!=""}[1h]))
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="RedoubtStreamStopped", stream="stopped"}', value: 1}
          - {labels: '{alertname="RedoubtStreamTableHeld", stream="held"}', value: 1}
          - {labels: '{alertname="RedoubtStreamDown", stream="down"}', value: 1}
          - {labels: '{alertname="RedoubtStreamLags", stream="slow"}', value: 1}
          - {labels: '{alertname="RedoubtStreamSlotAtRisk", stream="full"}', value: 1}
  # A new leader, a kept volume, a cut-off or idle copy and a dead stream hide no alert. A fenced primary and storage without TLS raise none.
  - interval: 1m
    input_series:
      - {series: 'redoubt_operator_leader{namespace="n", pod="new"}', values: '1x60'}
      - {series: 'redoubt_cluster_ready{namespace="n", name="c", pod="old"}', values: '0x58 stale'}
      - {series: 'redoubt_cluster_ready{namespace="n", name="c", pod="new"}', values: '_x59 0 0'}
      - {series: 'redoubt_cluster_pod_info{namespace="n", pod="kept", role="kept"}', values: '1x60'}
      - {series: 'redoubt_cluster_pod_info{namespace="n", pod="fenced", role="former-primary"}', values: '1x60'}
      - {series: 'redoubt_quorum_wait_seconds{namespace="n", pod="fenced"}', values: '60x60'}
      - {series: 'redoubt_tls_certificate_expires_timestamp_seconds{namespace="n", pod="a"}', values: '0x60'}
      - {series: 'redoubt_storage_archive_lag_seconds{namespace="n", pod="a"}', values: '400x60'}
      - {series: 'redoubt_storage_archive_lag_seconds{namespace="n", pod="cut-off"}', values: '0x60'}
      - {series: 'redoubt_storage_archive_lag_seconds{namespace="n", pod="kept"}', values: '0x60'}
      - {series: 'redoubt_storage_archived_lsn_bytes{namespace="n", pod="a"}', values: '5x60'}
      - {series: 'redoubt_storage_archived_lsn_bytes{namespace="n", pod="cut-off"}', values: '5x60'}
      - {series: 'redoubt_storage_archived_lsn_bytes{namespace="n", pod="kept"}', values: '9x60'}
      - {series: 'redoubt_storage_archive_restorable{namespace="n", pod="a"}', values: '0x60'}
      - {series: 'redoubt_storage_archive_restorable{namespace="n", pod="cut-off"}', values: '0x60'}
      - {series: 'redoubt_storage_archive_restorable{namespace="n", pod="kept"}', values: '1x60'}
      - {series: 'redoubt_storage_shard_current{namespace="n", pod="a"}', values: '1x60'}
      - {series: 'redoubt_storage_shard_current{namespace="n", pod="cut-off"}', values: '0x60'}
      - {series: 'redoubt_storage_shard_current{namespace="n", pod="kept"}', values: '1x60'}
      - {series: 'redoubt_storage_ack_seconds_sum{namespace="n", pod="a"}', values: '0+1x60'}
      - {series: 'redoubt_storage_ack_seconds_count{namespace="n", pod="a"}', values: '0+500x60'}
      - {series: 'redoubt_storage_ack_seconds_sum{namespace="n", pod="b"}', values: '0+1x60'}
      - {series: 'redoubt_storage_ack_seconds_count{namespace="n", pod="b"}', values: '0+500x60'}
      - {series: 'redoubt_storage_ack_seconds_sum{namespace="n", pod="slow"}', values: '0+50x60'}
      - {series: 'redoubt_storage_ack_seconds_count{namespace="n", pod="slow"}', values: '0+500x60'}
      - {series: 'redoubt_storage_ack_seconds_sum{namespace="n", pod="idle-1"}', values: '0+0x60'}
      - {series: 'redoubt_storage_ack_seconds_count{namespace="n", pod="idle-1"}', values: '0+0x60'}
      - {series: 'redoubt_storage_ack_seconds_sum{namespace="n", pod="idle-2"}', values: '0+0x60'}
      - {series: 'redoubt_storage_ack_seconds_count{namespace="n", pod="idle-2"}', values: '0+0x60'}
      - {series: 'redoubt_storage_ack_seconds_sum{namespace="n", pod="idle-3"}', values: '0+0x60'}
      - {series: 'redoubt_storage_ack_seconds_count{namespace="n", pod="idle-3"}', values: '0+0x60'}
      - {series: 'redoubt_stream_slot_used_ratio{namespace="n", stream="dead"}', values: '0.6x9 stale'}
      - {series: 'redoubt_cluster_stream_ready{namespace="n", stream="dead"}', values: '1x9 0x50'}
      - {series: 'redoubt_stream_slot_used_ratio{namespace="n", stream="deleted"}', values: '0.6x9 stale'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="RedoubtNotReady"}', value: 1}
          - {labels: '{alertname="RedoubtArchiveBehind"}', value: 1}
          - {labels: '{alertname="RedoubtArchiveNotRestorable"}', value: 1}
          - {labels: '{alertname="RedoubtPageHoldersLow"}', value: 1}
          - {labels: '{alertname="RedoubtCopySlow"}', value: 1}
          - {labels: '{alertname="RedoubtStreamDown"}', value: 1}
          - {labels: '{alertname="RedoubtStreamSlotAtRisk"}', value: 1}
  # The lease of `lost` has ended, so no commit waits any more. `new` is being created.
  - interval: 1m
    input_series:
      - {series: 'redoubt_cluster_condition{namespace="n", name="lost", type="WriteQuorum"}', values: '0x2'}
      - {series: 'redoubt_cluster_condition{namespace="n", name="new", type="WriteQuorum"}', values: '0x2'}
      - {series: 'redoubt_vdl_bytes{namespace="n", redoubt_cluster="lost"}', values: '9x2'}
      - {series: 'redoubt_vdl_bytes{namespace="n", redoubt_cluster="new"}', values: '0x2'}
    promql_expr_test:
      - expr: count by (alertname, redoubt_cluster) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="RedoubtCommitsWait", redoubt_cluster="lost"}', value: 1}
  - interval: 1m
    input_series:
      - {series: 'redoubt_pool_node_up{namespace="n", name="bad", pool_node="a"}', values: '0x20'}
      - {series: 'redoubt_pool_node_bytes{namespace="n", name="bad", pool_node="b", kind="free"}', values: '1x20'}
      - {series: 'redoubt_pool_node_bytes{namespace="n", name="bad", pool_node="b", kind="size"}', values: '10x20'}
      - {series: 'redoubt_pool_stalled{namespace="n", name="bad"}', values: '1x20'}
      - {series: 'redoubt_pool_node_up{namespace="n", name="well", pool_node="a"}', values: '1x20'}
      - {series: 'redoubt_pool_node_bytes{namespace="n", name="well", pool_node="b", kind="free"}', values: '2x20'}
      - {series: 'redoubt_pool_node_bytes{namespace="n", name="well", pool_node="b", kind="size"}', values: '10x20'}
      - {series: 'redoubt_pool_stalled{namespace="n", name="well"}', values: '0x20'}
    promql_expr_test:
      - expr: count by (alertname, name) (ALERTS{alertstate="firing", namespace="n"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="RedoubtPoolNodeDown", name="bad"}', value: 1}
          - {labels: '{alertname="RedoubtPoolFillsUp", name="bad"}', value: 1}
          - {labels: '{alertname="RedoubtPoolStalled", name="bad"}', value: 1}
