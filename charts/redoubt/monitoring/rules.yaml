# Alerts in Prometheus' own form: `promtool check rules` reads this file, the chart wraps it into a PrometheusRule. RUNBOOKS/ is replaced by the chart's value.
# redoubt_cluster names the database. cluster does too, unless Thanos or Grafana Cloud has put the Kubernetes cluster there; alerts group by both.
# The operator's series lose instance and pod, or a new leader would resolve each alert and start its delay again.
groups:
  - name: redoubt
    rules:
      - alert: RedoubtNotReady
        expr: max without (instance, pod) (redoubt_cluster_ready) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.name }} is not accepting connections"
          runbook_url: RUNBOOKS/RedoubtNotReady.md
      - alert: RedoubtGatewayDown
        expr: max without (instance, pod) (redoubt_cluster_gateways_ready) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No gateway of {{ $labels.namespace }}/{{ $labels.name }} is accepting connections"
          runbook_url: RUNBOOKS/RedoubtGatewayDown.md
      - alert: RedoubtCommitsWait
        # The wait returns to 0 when the lease ends and PostgreSQL stops. A new cluster has no quorum either, but no writer yet.
        expr: |
          (
            redoubt_quorum_wait_seconds > 5
            or redoubt_vdl_bytes > 0 and on (namespace, redoubt_cluster)
              label_replace(redoubt_cluster_condition{type="WriteQuorum"} == 0, "redoubt_cluster", "$1", "name", "(.*)")
          ) unless on (namespace, pod) redoubt_cluster_pod_info{role="former-primary"}
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Commits in {{ $labels.namespace }}/{{ or $labels.redoubt_cluster $labels.cluster }} cannot reach a write quorum"
          runbook_url: RUNBOOKS/RedoubtCommitsWait.md
      - alert: RedoubtNoLeader
        expr: (sum(redoubt_operator_leader) or vector(0)) < 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "No operator is the leader, so failed pods are not replaced"
          runbook_url: RUNBOOKS/RedoubtNoLeader.md
      - alert: RedoubtSegmentsIncomplete
        expr: sum by (namespace, name) (max by (namespace, name, state) (redoubt_cluster_segments{state!="complete"})) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} segments of {{ $labels.namespace }}/{{ $labels.name }} have been incomplete for 15 minutes"
          runbook_url: RUNBOOKS/RedoubtSegmentsIncomplete.md
      - alert: RedoubtVolumeNearlyFull
        expr: redoubt_storage_disk_state >= 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The volume of {{ $labels.namespace }}/{{ $labels.pod }} is nearly full"
          runbook_url: RUNBOOKS/RedoubtVolumeNearlyFull.md
      - alert: RedoubtKeptVolumeIncomplete
        expr: max without (instance, pod) (redoubt_cluster_kept_volume_incomplete) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A kept volume of {{ $labels.namespace }}/{{ $labels.name }} is incomplete"
          runbook_url: RUNBOOKS/RedoubtKeptVolumeIncomplete.md
      - alert: RedoubtOrphans
        expr: max by (namespace, name) (redoubt_cluster_condition{type="Orphans"}) == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.name }} keeps data that no object stands for"
          runbook_url: RUNBOOKS/RedoubtOrphans.md
      - alert: RedoubtMetricsMissing
        expr: max by (namespace, cluster, redoubt_cluster, pod) (up{redoubt_cluster!=""}) == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.namespace }}/{{ $labels.pod }}, so its alerts cannot fire"
          runbook_url: RUNBOOKS/RedoubtMetricsMissing.md
      - alert: RedoubtVolumesCannotGrow
        expr: max without (instance, pod) (redoubt_cluster_volumes_can_grow) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The volumes of {{ $labels.namespace }}/{{ $labels.name }} have reached their limit, or cannot be resized"
          runbook_url: RUNBOOKS/RedoubtVolumesCannotGrow.md
      - alert: RedoubtDiskLies
        expr: redoubt_storage_quarantined == 1
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.namespace }}/{{ $labels.pod }} repeatedly corrupts data, and its copy is quarantined"
          runbook_url: RUNBOOKS/RedoubtDiskLies.md
      - alert: RedoubtBranchesIncomplete
        expr: redoubt_storage_branches_incomplete > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.pod }} has lacked {{ $value }} branches for an hour"
          runbook_url: RUNBOOKS/RedoubtBranchesIncomplete.md
      - alert: RedoubtPageHoldersLow
        expr: |
          min by (namespace, cluster, redoubt_cluster) (sum by (namespace, cluster, redoubt_cluster, shard) (
            redoubt_storage_shard_current unless on (namespace, pod) redoubt_cluster_pod_info{role="kept"}
          )) < 2
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Some pages of {{ $labels.namespace }}/{{ or $labels.redoubt_cluster $labels.cluster }} have {{ $value }} current holders of 3"
          runbook_url: RUNBOOKS/RedoubtPageHoldersLow.md
      - alert: RedoubtNotFaultTolerant
        expr: max without (instance, pod, type) (redoubt_cluster_condition{type="FaultTolerant"}) == 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.namespace }}/{{ $labels.name }} would not survive the loss that its storage copies are meant for"
          runbook_url: RUNBOOKS/RedoubtNotFaultTolerant.md
      - alert: RedoubtDataAtRisk
        expr: max without (instance, pod) (redoubt_cluster_data_at_risk) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "A branch, a snapshot or unarchived WAL of {{ $labels.namespace }}/{{ $labels.name }} has fewer than two holders"
          runbook_url: RUNBOOKS/RedoubtDataAtRisk.md
      - alert: RedoubtDataLost
        expr: max without (instance, pod) (redoubt_cluster_data_lost) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} branches or snapshots of {{ $labels.namespace }}/{{ $labels.name }} are lost"
          runbook_url: RUNBOOKS/RedoubtDataLost.md
      - alert: RedoubtCopySlow
        # Idle copies are left out: their NaN could become the median.
        expr: |
          sum by (namespace, cluster, redoubt_cluster, pod) (rate(redoubt_storage_ack_seconds_sum[10m])) / sum by (namespace, cluster, redoubt_cluster, pod) (rate(redoubt_storage_ack_seconds_count[10m]) > 0)
          > on (namespace, cluster, redoubt_cluster) group_left clamp_min(
            5 * quantile by (namespace, cluster, redoubt_cluster) (0.5, sum by (namespace, cluster, redoubt_cluster, pod) (rate(redoubt_storage_ack_seconds_sum[10m])) / sum by (namespace, cluster, redoubt_cluster, pod) (rate(redoubt_storage_ack_seconds_count[10m]) > 0)),
            0.02)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Storage pod {{ $labels.namespace }}/{{ $labels.pod }} takes {{ $value | humanizeDuration }} to acknowledge WAL, more than five times the median"
          runbook_url: RUNBOOKS/RedoubtCopySlow.md
      - alert: RedoubtReplicaLags
        expr: redoubt_replica_lag_seconds > 10
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Replica {{ $labels.pod }} of {{ $labels.namespace }}/{{ or $labels.redoubt_cluster $labels.cluster }} is {{ $value | humanizeDuration }} behind the primary"
          runbook_url: RUNBOOKS/RedoubtReplicaLags.md
      - alert: RedoubtConnectionsRunOut
        # Behind gateways, idle sessions give up their backends when none is left.
        expr: |
          sum by (namespace, cluster, redoubt_cluster, pod) (
            pg_stat_activity_count{state!="idle"}
            or pg_stat_activity_count unless on (namespace, redoubt_cluster) label_replace(redoubt_cluster_gateways_ready, "redoubt_cluster", "$1", "name", "(.*)")
          ) / on (namespace, cluster, redoubt_cluster, pod) pg_settings_max_connections > 0.85
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.namespace }}/{{ or $labels.redoubt_cluster $labels.cluster }} uses {{ $value | humanizePercentage }} of max_connections"
          runbook_url: RUNBOOKS/RedoubtConnectionsRunOut.md
      - alert: RedoubtPoolClientsWait
        # A short queue is what a pool is for. Rejections count too: a small queueTimeout keeps every wait short.
        expr: |
          max by (namespace, cluster, redoubt_cluster) (redoubt_gateway_pool_longest_wait_seconds) > 1
          or sum by (namespace, cluster, redoubt_cluster) (rate(redoubt_gateway_pool_rejections_total[2m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Clients of {{ $labels.namespace }}/{{ or $labels.redoubt_cluster $labels.cluster }} wait too long for a backend of a pool"
          runbook_url: RUNBOOKS/RedoubtPoolClientsWait.md
      - alert: RedoubtTransactionIdsRunOut
        expr: pg_database_xid_age > 1e9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Database {{ $labels.datname }} of {{ $labels.namespace }}/{{ or $labels.redoubt_cluster $labels.cluster }} has a transaction ID age of {{ $value | humanize }} and risks wraparound"
          runbook_url: RUNBOOKS/RedoubtTransactionIdsRunOut.md
      - alert: RedoubtCollationMismatch
        expr: redoubt_collation_mismatch_databases > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A collation's version has changed in {{ $labels.namespace }}/{{ or $labels.redoubt_cluster $labels.cluster }}, and indexes need a rebuild"
          runbook_url: RUNBOOKS/RedoubtCollationMismatch.md
      - alert: RedoubtLongTransaction
        expr: max by (namespace, cluster, redoubt_cluster, datname) (pg_stat_activity_max_tx_duration) > 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A transaction in {{ $labels.datname }} of {{ $labels.namespace }}/{{ or $labels.redoubt_cluster $labels.cluster }} has been open for {{ $value | humanizeDuration }}"
          runbook_url: RUNBOOKS/RedoubtLongTransaction.md
      - alert: RedoubtArchiveVerifyFailed
        expr: max without (instance, pod) (redoubt_cluster_verify_failed) == 1 or max without (instance, pod) (redoubt_cluster_verify_deadline_timestamp_seconds) < time()
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The test restore of the archive of {{ $labels.namespace }}/{{ $labels.name }} has failed or is overdue"
          runbook_url: RUNBOOKS/RedoubtArchiveVerifyFailed.md
      - alert: RedoubtCertificateExpires
        # Storage without TLS reports 0.
        expr: (redoubt_tls_certificate_expires_timestamp_seconds > 0) - time() < 14 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.namespace }}/{{ $labels.pod }} expires in {{ $value | humanizeDuration }} and has not been renewed"
          runbook_url: RUNBOOKS/RedoubtCertificateExpires.md
      - alert: RedoubtArchiveBehind
        # A copy that has missed the last upload reports too much lag, and one that gets no WAL reports none.
        expr: |
          max by (namespace, cluster, redoubt_cluster, group) (
            redoubt_storage_archive_lag_seconds unless on (namespace, pod) redoubt_cluster_pod_info{role="kept"}
            unless redoubt_storage_archived_lsn_bytes < on (namespace, cluster, redoubt_cluster, group) group_left
              max by (namespace, cluster, redoubt_cluster, group) (
                redoubt_storage_archived_lsn_bytes unless on (namespace, pod) redoubt_cluster_pod_info{role="kept"})
          ) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "WAL archiving of {{ $labels.namespace }}/{{ or $labels.redoubt_cluster $labels.cluster }} is {{ $value | humanizeDuration }} behind"
          runbook_url: RUNBOOKS/RedoubtArchiveBehind.md
      - alert: RedoubtArchiveNotRestorable
        expr: |
          max by (namespace, cluster, redoubt_cluster, group) (
            redoubt_storage_archive_restorable unless on (namespace, pod) redoubt_cluster_pod_info{role="kept"}
          ) == 0
        for: 30m
        labels: {severity: critical}
        annotations:
          summary: "The archive of {{ $labels.namespace }}/{{ or $labels.redoubt_cluster $labels.cluster }} may be unable to restore the newest commits"
          runbook_url: RUNBOOKS/RedoubtArchiveNotRestorable.md
      - alert: RedoubtArchiveLosesObjects
        expr: sum by (namespace, cluster, redoubt_cluster) (increase(redoubt_storage_archive_losses_total[6h])) > 0
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.namespace }}/{{ or $labels.redoubt_cluster $labels.cluster }} has lost objects"
          runbook_url: RUNBOOKS/RedoubtArchiveLosesObjects.md
      - alert: RedoubtFollowBehind
        expr: redoubt_follow_lag_seconds > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Standby cluster {{ $labels.namespace }}/{{ or $labels.redoubt_cluster $labels.cluster }} is {{ $value | humanizeDuration }} behind the archive that it follows"
          runbook_url: RUNBOOKS/RedoubtFollowBehind.md
      - alert: RedoubtPeerProblem
        expr: redoubt_peer_problem == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Cluster {{ $labels.namespace }}/{{ or $labels.redoubt_cluster $labels.cluster }} cannot switch roles with its peer"
          runbook_url: RUNBOOKS/RedoubtPeerProblem.md
      - alert: RedoubtStreamStopped
        expr: max by (namespace, cluster, redoubt_cluster, stream, reason) (redoubt_stream_stopped) == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Change stream {{ $labels.namespace }}/{{ $labels.stream }} has stopped: {{ $labels.reason }}"
          runbook_url: RUNBOOKS/RedoubtStreamStopped.md
      - alert: RedoubtStreamTableHeld
        expr: max by (namespace, cluster, redoubt_cluster, stream) (redoubt_stream_held_tables) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Change stream {{ $labels.namespace }}/{{ $labels.stream }} holds a table, whose events may not add up to its rows"
          runbook_url: RUNBOOKS/RedoubtStreamTableHeld.md
      - alert: RedoubtStreamDown
        expr: max without (instance, pod) (redoubt_cluster_stream_ready) == 0 unless on (namespace, stream) redoubt_stream_stopped == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Change stream {{ $labels.namespace }}/{{ $labels.stream }} has been down or waiting for 10 minutes"
          runbook_url: RUNBOOKS/RedoubtStreamDown.md
      - alert: RedoubtStreamLags
        # Changes wait during a snapshot, and the other alerts cover a stream that does not run.
        expr: |
          max by (namespace, cluster, redoubt_cluster, stream) (redoubt_stream_lag_seconds) > 300
          and on (namespace, stream) redoubt_stream_state{state="Streaming"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Change stream {{ $labels.namespace }}/{{ $labels.stream }} is {{ $value | humanizeDuration }} behind"
          runbook_url: RUNBOOKS/RedoubtStreamLags.md
      - alert: RedoubtStreamSlotAtRisk
        # The slot of a stream that is down only grows, so its last measurement stands.
        expr: |
          (
            max by (namespace, cluster, redoubt_cluster, stream) (redoubt_stream_slot_used_ratio)
            or last_over_time((max by (namespace, cluster, redoubt_cluster, stream) (redoubt_stream_slot_used_ratio))[1d:1m])
              and on (namespace, stream) redoubt_cluster_stream_ready == 0
              unless on (namespace, stream) redoubt_stream_stopped{reason="SlotLost"} == 1
          ) >= 0.5
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The slot of change stream {{ $labels.namespace }}/{{ $labels.stream }} holds {{ $value | humanizePercentage }} of the WAL at which it is lost"
          runbook_url: RUNBOOKS/RedoubtStreamSlotAtRisk.md
      - alert: RedoubtPoolNodeDown
        expr: min by (namespace, name, pool_node) (redoubt_pool_node_up) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.pool_node }} of storage pool {{ $labels.namespace }}/{{ $labels.name }} does not answer"
          runbook_url: RUNBOOKS/RedoubtPoolNodeDown.md
      - alert: RedoubtPoolFillsUp
        expr: |
          min by (namespace, name, pool_node) (redoubt_pool_node_bytes{kind="free"})
          / max by (namespace, name, pool_node) (redoubt_pool_node_bytes{kind="size"}) < 0.15
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Node {{ $labels.pool_node }} of storage pool {{ $labels.namespace }}/{{ $labels.name }} has {{ $value | humanizePercentage }} free"
          runbook_url: RUNBOOKS/RedoubtPoolFillsUp.md
      - alert: RedoubtPoolStalled
        expr: max by (namespace, name) (redoubt_pool_stalled) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Storage pool {{ $labels.namespace }}/{{ $labels.name }} needs attention"
          runbook_url: RUNBOOKS/RedoubtPoolStalled.md
