steps:
  - 'create Pod demo-compute-2: there is no compute pod'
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
events: []
status:
  phase: Recovering
  message: Starting PostgreSQL in demo-compute-2
  observedGeneration: 1
  conditions:
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Starting PostgreSQL in demo-compute-2
      observedGeneration: 1
      reason: Recovering
      status: "False"
      type: Ready
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: PostgreSQL has not validated the parameters yet
      observedGeneration: 1
      reason: NotJudged
      status: Unknown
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
      message: Starting PostgreSQL in demo-compute-2
      observedGeneration: 1
      reason: Reconciling
      status: "True"
      type: Progressing
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Starting PostgreSQL in demo-compute-2
      observedGeneration: 1
      reason: NotReady
      status: "True"
      type: Degraded
    - lastTransitionTime: 2026-01-01T11:00:00Z
      message: as it was
      observedGeneration: 1
      reason: ClusterIsCopy
      status: "True"
      type: SubscriptionsHeld
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Starting PostgreSQL in demo-compute-2
      observedGeneration: 1
      reason: Recovering
      status: "True"
      type: Reconciling
  volumeId: 11111111-2222-3333-4444-555555555555
  epoch: 1
  primary: demo-compute-2
  computeGeneration: 2
  computeImage: redoubt-compute:1-pg17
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
