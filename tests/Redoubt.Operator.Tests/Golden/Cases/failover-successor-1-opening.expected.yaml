steps:
  - lead writers to demo-compute-2
events: []
checkAgainAfterMs: 10000
status:
  phase: Recovering
  message: The replica demo-compute-2 becomes the primary
  observedGeneration: 1
  conditions:
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The replica demo-compute-2 becomes the primary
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
      message: The replica demo-compute-2 becomes the primary
      observedGeneration: 1
      reason: Reconciling
      status: "True"
      type: Progressing
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The replica demo-compute-2 becomes the primary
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
      message: The replica demo-compute-2 becomes the primary
      observedGeneration: 1
      reason: Recovering
      status: "True"
      type: Reconciling
  volumeId: 11111111-2222-3333-4444-555555555555
  epoch: 1
  vdl: 0/2000000
  primary: demo-compute-2
  computeGeneration: 4
  computeImage: redoubt-compute:1-pg17
  lastGoodComputeImage: redoubt-compute:1-pg17
  storageImage: redoubt:1
  storageSize: 10Gi
  copies: 3
  postgresVersion: 17
  service: demo-rw
  replicas: 1
  selector: redoubt.dev/cluster=demo,redoubt.dev/role=replica
  replicasReady: 1/2
  replicaPods:
    - name: demo-compute-3
      node: w3
      state: ready
      replayLsn: 0/2000000
      lagBytes: 0
      lagMs: 1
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
