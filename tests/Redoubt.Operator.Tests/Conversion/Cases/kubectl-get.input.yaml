apiVersion: v1
kind: List
metadata: {resourceVersion: ""}
items:
  - apiVersion: postgresql.cnpg.io/v1
    kind: Cluster
    metadata:
      annotations:
        kubectl.kubernetes.io/last-applied-configuration: |
          {"kind":"Cluster"}
      creationTimestamp: "2025-03-01T10:00:00Z"
      generation: 4
      name: wiki
      namespace: default
      uid: 0b9e3c52-7d41-4c8a-9f06-2a5d8e1b7c34
    spec:
      affinity: {podAntiAffinityType: preferred}
      backup:
        barmanObjectStore:
          azureCredentials: {inheritFromAzureAD: true}
          destinationPath: https://acme.blob.core.windows.net/backups/
          serverName: wiki-2
        retentionPolicy: 1m
        target: prefer-standby
        volumeSnapshot: {className: disks}
      bootstrap:
        initdb: {database: wiki, encoding: UTF8, localeCType: C, localeCollate: C, owner: wiki}
      enablePDB: true
      enableSuperuserAccess: false
      imageName: registry.example.com/postgresql:16.4
      instances: 2
      logLevel: info
      maxSyncReplicas: 0
      monitoring:
        customQueriesConfigMap: [{key: queries, name: cnpg-default-monitoring}]
        enablePodMonitor: false
      postgresUID: 26
      postgresql:
        parameters:
          archive_mode: "on"
          archive_timeout: 5min
          dynamic_shared_memory_type: posix
          old_snapshot_threshold: 1h
          pgaudit.log: role
          shared_preload_libraries: ""
          ssl_min_protocol_version: TLSv1.2
          wal_level: replica
          wal_sender_timeout: 5s
      primaryUpdateStrategy: unsupervised
      replicationSlots: {highAvailability: {enabled: true}}
      resources: {}
      serviceAccountTemplate:
        metadata:
          annotations: {azure.workload.identity/client-id: 00000000-0000-0000-0000-000000000000}
      startDelay: 3600
      storage:
        pvcTemplate:
          accessModes: [ReadWriteOnce]
          resources: {requests: {storage: 8Gi}}
    status: {phase: Cluster in healthy state, readyInstances: 2}
  - apiVersion: postgresql.cnpg.io/v1
    kind: ScheduledBackup
    metadata: {name: wiki-snapshots, namespace: default}
    spec: {cluster: {name: wiki}, method: volumeSnapshot, schedule: 0 30 2 * * 0, suspend: true, backupOwnerReference: self}
