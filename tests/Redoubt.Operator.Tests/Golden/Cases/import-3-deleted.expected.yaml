steps:
  - 'annotate Pod demo-compute-1 with redoubt.dev/import-hash: its order has changed'
upkeep:
  - ConfigMap demo-postgres
events: []
checkAgainAfterMs: 10000
status:
  phase: Deleting
  message: 'Deleting: cancelling the import from postgresql://admin@old:5432/postgres'
  observedGeneration: 1
  conditions:
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'Deleting: cancelling the import from postgresql://admin@old:5432/postgres'
      observedGeneration: 1
      reason: Deleting
      status: "False"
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
      message: 'Deleting: cancelling the import from postgresql://admin@old:5432/postgres; The import from postgresql://admin@old:5432/postgres is in the phase Following'
      observedGeneration: 1
      reason: Reconciling
      status: "True"
      type: Progressing
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Nothing is wrong
      observedGeneration: 1
      reason: Sound
      status: "False"
      type: Degraded
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The import from postgresql://admin@old:5432/postgres is in the phase Following
      observedGeneration: 1
      reason: Following
      status: "False"
      type: CutOver
  volumeId: 11111111-2222-3333-4444-555555555555
  epoch: 1
  vdl: 0/2000000
  primary: demo-compute-1
  computeGeneration: 1
  computeImage: redoubt-compute:1-pg17
  storageSize: 10Gi
  copies: 1
  import:
    id: import//11111111-2222-3333-4444-555555555555
    direction: Import
    method: Logical
    phase: Following
    reached: Begun
    server: postgresql://admin@old:5432/postgres
    request: /Cancel/2
    answeredRequest: //Follow/1
    secretName: old
    volumeId: 11111111-2222-3333-4444-555555555555
    since: 2026-01-02T03:04:05Z
  postgresVersion: 17
  service: demo-rw
  replicas: 0
  selector: redoubt.dev/cluster=demo,redoubt.dev/role=replica
  replicasReady: 0/0
  segmentsReady: 1/1
  segments:
    - name: demo-storage-0
      group: 0
      zone: a
      node: w1
      state: complete
      scl: 0/2000000
      appliedLsn: 0/1F00000
