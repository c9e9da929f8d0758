steps:
  - 'delete Pod demo-compute-1: storage and the operator cannot reach it'
  - 'create Pod demo-compute-2 away from w1: it replaces demo-compute-1'
  - lead writers to demo-compute-2
events: []
status:
  phase: Recovering
  message: 'Replacing the compute pod: storage and the operator cannot reach it'
  observedGeneration: 1
  conditions:
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'Replacing the compute pod: storage and the operator cannot reach it'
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
      message: 'Not complete: demo-storage-0 (unreachable)'
      observedGeneration: 1
      reason: SegmentsIncomplete
      status: "False"
      type: StorageHealthy
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'Replacing the compute pod: storage and the operator cannot reach it; Starting PostgreSQL in demo-compute-2'
      observedGeneration: 1
      reason: Reconciling
      status: "True"
      type: Progressing
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 2 of 3 segments are complete
      observedGeneration: 1
      reason: SegmentsIncomplete
      status: "True"
      type: Degraded
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The cluster survives no loss of storage; the loss of copy demo-storage-1 leaves 1 of the 2 copies that a commit needs
      observedGeneration: 1
      reason: SurvivesNothing
      status: "False"
      type: FaultTolerant
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'Replacing the compute pod: storage and the operator cannot reach it'
      observedGeneration: 1
      reason: Recovering
      status: "True"
      type: Reconciling
  volumeId: 11111111-2222-3333-4444-555555555555
  epoch: 1
  primary: demo-compute-2
  computeGeneration: 2
  computeImage: redoubt-compute:1-pg17
  lastGoodComputeImage: redoubt-compute:1-pg17
  storageImage: redoubt:1
  storageSize: 10Gi
  copies: 3
  postgresVersion: 17
  service: demo-rw
  replicas: 0
  selector: redoubt.dev/cluster=demo,redoubt.dev/role=replica
  replicasReady: 0/0
  survives: Nothing
  segmentsReady: 2/3
  segments:
    - name: demo-storage-0
      group: 0
      zone: a
      node: w1
      state: unreachable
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
