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
  - 'Warning ImagePullFailed: Pod demo-storage-0 cannot pull its image redoubt:wrong: redoubt:wrong: not found'
status:
  phase: 'Degraded: image'
  message: 'Pod demo-storage-0 cannot pull its image redoubt:wrong: redoubt:wrong: not found'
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
      message: Upgrading storage (1 of 6 pods done); Waiting for storage (5 of 6 segments complete)
      observedGeneration: 1
      reason: Reconciling
      status: "True"
      type: Progressing
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'Pod demo-storage-0 cannot pull its image redoubt:wrong: redoubt:wrong: not found'
      observedGeneration: 1
      reason: ImagePullFailed
      status: "True"
      type: Degraded
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The cluster survives the loss of a storage copy; the loss of node w2 leaves 3 of the 4 copies that a commit needs
      observedGeneration: 1
      reason: SurvivesCopy
      status: "False"
      type: FaultTolerant
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'Pod demo-storage-0 cannot pull its image redoubt:wrong: redoubt:wrong: not found'
      observedGeneration: 1
      reason: ImagePullFailed
      status: "True"
      type: Stalled
  volumeId: 11111111-2222-3333-4444-555555555555
  epoch: 1
  vdl: 0/2000000
  primary: demo-compute-1
  computeGeneration: 1
  computeImage: redoubt-compute:1-pg17
  lastGoodComputeImage: redoubt-compute:1-pg17
  storageImage: redoubt:wrong
  storageSize: 10Gi
  copies: 6
  postgresVersion: 17
  service: demo-rw
  replicas: 0
  selector: redoubt.dev/cluster=demo,redoubt.dev/role=replica
  replicasReady: 0/0
  survives: Copy
  segmentsReady: 5/6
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
