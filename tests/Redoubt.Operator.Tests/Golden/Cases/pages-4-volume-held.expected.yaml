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
  - PersistentVolumeClaim demo-storage-3
  - PersistentVolumeClaim demo-storage-4
  - PersistentVolumeClaim demo-storage-5
  - Service demo-rw
  - Service demo-ro
  - Service demo-r
  - PodDisruptionBudget demo-replica
events:
  - 'Warning SegmentFailed: demo-storage-0 group 0 has failed: quarantined'
status:
  phase: 'Degraded: segments'
  message: 'demo-storage-0 group 0 has failed: quarantined; Shard 0 has 1 current holder of 3 (demo-storage-0: quarantined; demo-storage-1: copies shard 0 from storage-2)'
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
      message: 'Not complete: demo-storage-0 (failed), demo-storage-1 (repairing)'
      observedGeneration: 1
      reason: SegmentsIncomplete
      status: "False"
      type: StorageHealthy
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Waiting for storage (4 of 6 segments complete)
      observedGeneration: 1
      reason: Reconciling
      status: "True"
      type: Progressing
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'demo-storage-0 group 0 has failed: quarantined; Shard 0 has 1 current holder of 3 (demo-storage-0: quarantined; demo-storage-1: copies shard 0 from storage-2)'
      observedGeneration: 1
      reason: SegmentFailed
      status: "True"
      type: Degraded
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The cluster survives no loss of storage; copy demo-storage-2 has the last holder of the volume
      observedGeneration: 1
      reason: SurvivesNothing
      status: "False"
      type: FaultTolerant
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'demo-storage-0 group 0 has failed: quarantined'
      observedGeneration: 1
      reason: SegmentFailed
      status: "True"
      type: Reconciling
  volumeId: 11111111-2222-3333-4444-555555555555
  epoch: 1
  vdl: 0/2000000
  primary: demo-compute-1
  computeGeneration: 1
  computeImage: redoubt-compute:1-pg17
  lastGoodComputeImage: redoubt-compute:1-pg17
  storageImage: redoubt:1
  storageSize: 10Gi
  copies: 6
  postgresVersion: 17
  service: demo-rw
  replicas: 0
  selector: redoubt.dev/cluster=demo,redoubt.dev/role=replica
  replicasReady: 0/0
  survives: Nothing
  pageLayout:
    pageCopies: 3
    pageShards: 2
    currentHolders: 1
    message: 3 page copies in 2 shards, 1 current holder
  segmentsReady: 4/6
  segments:
    - name: demo-storage-0
      group: 0
      zone: a
      node: w1
      state: failed
      scl: 0/2000000
      appliedLsn: 0/1F00000
      message: quarantined
    - name: demo-storage-1
      group: 0
      zone: b
      node: w2
      state: repairing
      scl: 0/2000000
      appliedLsn: 0/1F00000
      message: copies shard 0 from storage-2
    - name: demo-storage-2
      group: 0
      zone: c
      node: w3
      state: complete
      scl: 0/2000000
      appliedLsn: 0/1F00000
    - name: demo-storage-3
      group: 0
      zone: a
      node: w1
      state: complete
      scl: 0/2000000
      appliedLsn: 0/1F00000
    - name: demo-storage-4
      group: 0
      zone: b
      node: w2
      state: complete
      scl: 0/2000000
      appliedLsn: 0/1F00000
    - name: demo-storage-5
      group: 0
      zone: c
      node: w3
      state: complete
      scl: 0/2000000
      appliedLsn: 0/1F00000
