steps:
  - 'delete Pod demo-storage-1: demo-storage-1 is replaced to match the spec; all others are complete'
  - 'create Pod demo-compute-2: the compute pod was killed by signal 9 (exit status 137)'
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
  - PersistentVolumeClaim demo-storage-1
  - PersistentVolumeClaim demo-storage-2
  - Service demo-rw
  - Service demo-ro
  - Service demo-r
  - PodDisruptionBudget demo-replica
events: []
status:
  phase: Recovering
  message: Upgrading storage (1 of 3 pods done)
  observedGeneration: 1
  conditions:
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Upgrading storage (1 of 3 pods done)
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
      message: All segments are complete
      observedGeneration: 1
      reason: AllComplete
      status: "True"
      type: StorageHealthy
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Upgrading storage (1 of 3 pods done); Starting PostgreSQL in demo-compute-2
      observedGeneration: 1
      reason: Reconciling
      status: "True"
      type: Progressing
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Upgrading storage (1 of 3 pods done)
      observedGeneration: 1
      reason: NotReady
      status: "True"
      type: Degraded
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The cluster survives the loss of a zone
      observedGeneration: 1
      reason: SurvivesZone
      status: "True"
      type: FaultTolerant
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Upgrading storage (1 of 3 pods done)
      observedGeneration: 1
      reason: Recovering
      status: "True"
      type: Reconciling
  volumeId: 11111111-2222-3333-4444-555555555555
  epoch: 1
  vdl: 0/1F00000
  primary: demo-compute-2
  computeGeneration: 2
  computeImage: postgres:17
  agentImage: redoubt-compute:1-pg17
  lastGoodComputeImage: postgres:17
  lastGoodAgentImage: redoubt-compute:1-pg17
  storageImage: redoubt:2
  rollout:
    id: r-8892ba15
    phase: Rolling
    message: The rolling update (compute image redoubt-compute:2-pg17) is under way
    changes:
      - compute image redoubt-compute:2-pg17
    pods:
      - demo-storage-1
      - demo-storage-2
    since: 2026-01-02T03:04:05Z
    operatorUpgrade: true
    target: d26ea06ad5cc2ce4002db769
  storageSize: 10Gi
  copies: 3
  postgresVersion: 17
  service: demo-rw
  replicas: 0
  selector: redoubt.dev/cluster=demo,redoubt.dev/role=replica
  replicasReady: 0/0
  survives: Zone
  segmentsReady: 3/3
  segments:
    - name: demo-storage-0
      group: 0
      zone: a
      node: w1
      state: complete
      scl: 0/2000000
      appliedLsn: 0/1F00000
    - name: demo-storage-1
      group: 0
      zone: b
      node: w2
      state: complete
      scl: 0/2000000
      appliedLsn: 0/1F00000
    - name: demo-storage-2
      group: 0
      zone: c
      node: w3
      state: complete
      scl: 0/2000000
      appliedLsn: 0/1F00000
