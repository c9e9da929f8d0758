steps: []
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
  - ConfigMap demo-restore
  - PersistentVolumeClaim demo-storage-0
  - Service demo-rw
  - Service demo-ro
  - Service demo-r
  - PodDisruptionBudget demo-replica
events:
  - 'Normal SubscriptionsReleased: No subscription is held back any more'
status:
  phase: Ready
  message: Ready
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
      message: Nothing is wrong
      observedGeneration: 1
      reason: Sound
      status: "False"
      type: Degraded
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
  restore:
    volumeId: 99999999-2222-3333-4444-555555555555
    lsn: 0/2000000
    base: 0/1000000
    copied: true
  postgresVersion: 17
  copyId: 11111111-2222-3333-4444-555555555555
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
