steps:
  - 'annotate Pod demo-compute-1 with redoubt.dev/import-hash: its order has changed'
  - 'annotate Pod demo-compute-1 with redoubt.dev/config-hash: parameters have changed'
upkeep:
  - ServiceAccount demo
  - Secret demo-ca
  - Secret demo-tls
  - Secret demo-superuser
  - Secret demo-app
  - ConfigMap demo-postgres
  - Service demo-storage
  - PodDisruptionBudget demo-storage
  - NetworkPolicy demo-storage
  - NetworkPolicy demo-compute
  - PersistentVolumeClaim demo-storage-0
  - Service demo-rw
  - Service demo-ro
  - Service demo-r
  - PodDisruptionBudget demo-replica
events:
  - 'Warning ImportRefused: The source has wal_level = replica. Set it to logical'
checkAgainAfterMs: 55000
status:
  phase: 'Degraded: import'
  message: The source has wal_level = replica. Set it to logical
  observedGeneration: 1
  conditions:
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: PostgreSQL 17 in demo-compute-1 accepts connections and commits
      observedGeneration: 1
      reason: AcceptingConnections
      status: "True"
      type: Ready
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: PostgreSQL accepts all parameters
      observedGeneration: 1
      reason: Accepted
      status: "True"
      type: ParametersValid
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Every group has a write quorum
      observedGeneration: 1
      reason: QuorumReached
      status: "True"
      type: WriteQuorum
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: All segments are complete; there is one copy only
      observedGeneration: 1
      reason: AllComplete
      status: "True"
      type: StorageHealthy
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The cluster matches its spec
      observedGeneration: 1
      reason: UpToDate
      status: "False"
      type: Progressing
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The source has wal_level = replica. Set it to logical
      observedGeneration: 1
      reason: ImportRefused
      status: "True"
      type: Degraded
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The import from postgresql://admin@old:5432/postgres is in the phase Refused
      observedGeneration: 1
      reason: Refused
      status: "False"
      type: CutOver
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The source has wal_level = replica. Set it to logical
      observedGeneration: 1
      reason: ImportRefused
      status: "True"
      type: Stalled
  volumeId: 11111111-2222-3333-4444-555555555555
  epoch: 1
  vdl: 0/2000000
  primary: demo-compute-1
  computeGeneration: 1
  computeImage: redoubt-compute:1-pg17
  lastGoodComputeImage: redoubt-compute:1-pg17
  storageImage: redoubt:1
  storageSize: 10Gi
  copies: 1
  import:
    id: import//11111111-2222-3333-4444-555555555555
    direction: Import
    method: Logical
    phase: Refused
    reached: None
    server: postgresql://admin@old:5432/postgres
    refusal: The check has failed.
    findings:
      - blocks: true
        problem: The source has wal_level = replica.
        fix: Set it to logical.
    request: //Follow/1
    answeredRequest: //Follow/1
    secretName: old
    volumeId: 11111111-2222-3333-4444-555555555555
    since: 2026-01-02T03:04:00Z
  postgresVersion: 17
  service: demo-rw
  replicas: 0
  selector: redoubt.dev/cluster=demo,redoubt.dev/role=replica
  replicasReady: 0/0
  survives: Nothing
  segmentsReady: 1/1
  segments:
    - name: demo-storage-0
      group: 0
      zone: a
      node: w1
      state: complete
      scl: 0/2000000
      appliedLsn: 0/1F00000
