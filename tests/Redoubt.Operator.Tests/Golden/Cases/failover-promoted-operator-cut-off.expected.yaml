steps:
  - lead writers to demo-compute-2
events: []
status:
  phase: 'Degraded: segments'
  message: Ready, 0 of 3 segments complete
  observedGeneration: 1
  conditions:
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: PostgreSQL 17 in demo-compute-2 accepts connections and commits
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
      message: group 0 has 0 of the 2 segments that a commit needs
      observedGeneration: 1
      reason: QuorumMissing
      status: "False"
      type: WriteQuorum
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'Not complete: demo-storage-0 (unreachable), demo-storage-1 (unreachable), demo-storage-2 (unreachable)'
      observedGeneration: 1
      reason: SegmentsIncomplete
      status: "False"
      type: StorageHealthy
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Waiting for storage (0 of 3 segments complete)
      observedGeneration: 1
      reason: Reconciling
      status: "True"
      type: Progressing
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 0 of 3 segments are complete
      observedGeneration: 1
      reason: SegmentsIncomplete
      status: "True"
      type: Degraded
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The cluster survives no loss of storage; it has no write quorum
      observedGeneration: 1
      reason: SurvivesNothing
      status: "False"
      type: FaultTolerant
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Waiting for storage (0 of 3 segments complete)
      observedGeneration: 1
      reason: Progressing
      status: "True"
      type: Reconciling
  volumeId: 11111111-2222-3333-4444-555555555555
  epoch: 1
  primary: demo-compute-2
  computeGeneration: 3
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
  segmentsReady: 0/3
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
      state: unreachable
    - name: demo-storage-2
      group: 0
      zone: c
      node: w3
      state: unreachable
