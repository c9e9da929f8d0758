steps:
  - 'mark Pod demo-compute-2 with redoubt.dev/role=compute, redoubt.dev/fresh=, redoubt.dev/turn=3, redoubt.dev/silences=0, redoubt.dev/promoted-at=2026-01-02T03:04:05Z: it becomes the primary: there is no compute pod'
  - 'if that is done, order Pod demo-compute-2: /orders/promote?turn=3'
  - 'if that is refused, create Pod demo-compute-3: there is no compute pod'
  - lead writers to none
events:
  - "Warning WebhookRefused: The promotion of a replica is refused: pods \"demo-compute-2\" is forbidden: ValidatingAdmissionPolicy 'team' with binding 'team' denied request: no label team"
status:
  phase: 'Unavailable: webhook'
  message: "The promotion of a replica is refused: pods \"demo-compute-2\" is forbidden: ValidatingAdmissionPolicy 'team' with binding 'team' denied request: no label team"
  observedGeneration: 1
  conditions:
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: "The promotion of a replica is refused: pods \"demo-compute-2\" is forbidden: ValidatingAdmissionPolicy 'team' with binding 'team' denied request: no label team"
      observedGeneration: 1
      reason: WebhookRefused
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
      message: "The promotion of a replica is refused: pods \"demo-compute-2\" is forbidden: ValidatingAdmissionPolicy 'team' with binding 'team' denied request: no label team"
      observedGeneration: 1
      reason: Hindered
      status: "False"
      type: Progressing
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: "The promotion of a replica is refused: pods \"demo-compute-2\" is forbidden: ValidatingAdmissionPolicy 'team' with binding 'team' denied request: no label team"
      observedGeneration: 1
      reason: WebhookRefused
      status: "True"
      type: Degraded
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The cluster survives the loss of a zone
      observedGeneration: 1
      reason: SurvivesZone
      status: "True"
      type: FaultTolerant
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: "The promotion of a replica is refused: pods \"demo-compute-2\" is forbidden: ValidatingAdmissionPolicy 'team' with binding 'team' denied request: no label team"
      observedGeneration: 1
      reason: WebhookRefused
      status: "True"
      type: Stalled
  volumeId: 11111111-2222-3333-4444-555555555555
  epoch: 1
  computeGeneration: 2
  computeImage: redoubt-compute:1-pg17
  lastGoodComputeImage: redoubt-compute:1-pg17
  storageImage: redoubt:1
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
