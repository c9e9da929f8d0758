steps:
  - lead writers to none
  - 'mark Pod demo-compute-1 with redoubt.dev/reachable=no: it does not answer and leaves Service demo-r'
events:
  - 'Warning ComputeSilent: The primary demo-compute-1 on node w1 does not answer; it is replaced unless it comes back'
status:
  phase: 'Unavailable: PostgreSQL'
  message: The primary demo-compute-1 on node w1 does not answer; it is replaced unless it comes back
  observedGeneration: 1
  conditions:
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The primary demo-compute-1 on node w1 does not answer; it is replaced unless it comes back
      observedGeneration: 1
      reason: ComputeSilent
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
      message: The primary demo-compute-1 on node w1 does not answer; it is replaced unless it comes back
      observedGeneration: 1
      reason: Hindered
      status: "False"
      type: Progressing
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The primary demo-compute-1 on node w1 does not answer; it is replaced unless it comes back
      observedGeneration: 1
      reason: ComputeSilent
      status: "True"
      type: Degraded
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The cluster survives the loss of a zone
      observedGeneration: 1
      reason: SurvivesZone
      status: "True"
      type: FaultTolerant
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The primary demo-compute-1 on node w1 does not answer; it is replaced unless it comes back
      observedGeneration: 1
      reason: ComputeSilent
      status: "True"
      type: Reconciling
  volumeId: 11111111-2222-3333-4444-555555555555
  epoch: 1
  vdl: 0/2000000
  primary: demo-compute-1
  computeGeneration: 2
  computeImage: redoubt-compute:1-pg17
  lastGoodComputeImage: redoubt-compute:1-pg17
  storageImage: redoubt:1
  rollout:
    id: r-231a1ff6
    phase: Rolling
    message: The rolling update (changed pod spec) is under way
    pods:
      - demo-compute-2
    since: 2026-01-02T03:04:05Z
    operatorUpgrade: true
    target: 93ab9298b7282ce4002db769
  storageSize: 10Gi
  copies: 3
  postgresVersion: 17
  service: demo-rw
  replicas: 1
  selector: redoubt.dev/cluster=demo,redoubt.dev/role=replica
  replicasReady: 1/1
  replicaPods:
    - name: demo-compute-2
      node: w2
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
