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
  - PersistentVolumeClaim demo-storage-0
  - PersistentVolumeClaim demo-storage-1
  - PersistentVolumeClaim demo-storage-2
  - Service demo-rw
  - Service demo-ro
  - Service demo-r
  - PodDisruptionBudget demo-replica
events:
  - 'Warning PodNotStarted: Pod demo-storage-0 has not started for minutes, though it has no reported error: see kubectl describe pod demo-storage-0'
status:
  phase: 'Degraded: container'
  message: 'Pod demo-storage-0 has not started for minutes, though it has no reported error: see kubectl describe pod demo-storage-0'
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
      message: 'Not complete: demo-storage-0 (starting)'
      observedGeneration: 1
      reason: SegmentsIncomplete
      status: "False"
      type: StorageHealthy
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Waiting for storage (2 of 3 segments complete)
      observedGeneration: 1
      reason: Reconciling
      status: "True"
      type: Progressing
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'Pod demo-storage-0 has not started for minutes, though it has no reported error: see kubectl describe pod demo-storage-0'
      observedGeneration: 1
      reason: PodNotStarted
      status: "True"
      type: Degraded
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The cluster survives no loss of storage; the loss of copy demo-storage-1 leaves 1 of the 2 copies that a commit needs
      observedGeneration: 1
      reason: SurvivesNothing
      status: "False"
      type: FaultTolerant
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'Pod demo-storage-0 has not started for minutes, though it has no reported error: see kubectl describe pod demo-storage-0'
      observedGeneration: 1
      reason: PodNotStarted
      status: "True"
      type: Stalled
  volumeId: 11111111-2222-3333-4444-555555555555
  epoch: 1
  vdl: 0/2000000
  primary: demo-compute-1
  computeGeneration: 1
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
      state: starting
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
