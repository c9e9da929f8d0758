steps:
  - lead writers to demo-compute-1
events: []
status:
  phase: Upgrading (0 of 3)
  message: Ready; upgrading storage (0 of 3 pods done)
  observedGeneration: 1
  conditions:
    - lastTransitionTime: 2026-01-01T00:00:00Z
      message: PostgreSQL 17 in demo-compute-1 accepts connections and commits
      observedGeneration: 1
      reason: AcceptingConnections
      status: "True"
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
      message: Upgrading storage (0 of 3 pods done); Waiting for storage before the compute pod is replaced; Starting replicas (0 of 1 ready)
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
      message: Upgrading storage (0 of 3 pods done); Waiting for storage before the compute pod is replaced; Starting replicas (0 of 1 ready)
      observedGeneration: 1
      reason: Progressing
      status: "True"
      type: Reconciling
  volumeId: 11111111-2222-3333-4444-555555555555
  epoch: 1
  primary: demo-compute-1
  computeGeneration: 2
  computeImage: redoubt-compute:0
  lastGoodComputeImage: redoubt-compute:1-pg17
  storageImage: redoubt:1
  rollout:
    id: r-231a1ff6
    phase: Rolling
    message: The rolling update (storage image redoubt:1) is under way
    changes:
      - storage image redoubt:1
    pods:
      - demo-compute-1
      - demo-compute-2
      - demo-storage-0
      - demo-storage-1
      - demo-storage-2
    since: 2026-01-02T03:04:05Z
    operatorUpgrade: true
    target: 93ab9298b7282ce4002db769
  storageSize: 10Gi
  copies: 3
  postgresVersion: 17
  service: demo-rw
  replicas: 1
  selector: redoubt.dev/cluster=demo,redoubt.dev/role=replica
  replicasReady: 0/1
  replicaPods:
    - name: demo-compute-2
      node: w2
      state: starting
  segmentsReady: 3/3
  segments:
    - name: demo-storage-0
      group: 0
      zone: a
      node: w1
      state: complete
    - name: demo-storage-1
      group: 0
      zone: b
      node: w2
      state: complete
    - name: demo-storage-2
      group: 0
      zone: c
      node: w3
      state: complete
