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
  - "Warning Unschedulable: Pod demo-storage-4 cannot be scheduled: 0/3 nodes are available: 1 node(s) didn't match PersistentVolume's node affinity, 2 node(s) didn't match Pod's node affinity/selector."
status:
  phase: 'Degraded: scheduling'
  message: "Pod demo-storage-4 cannot be scheduled: 0/3 nodes are available: 1 node(s) didn't match PersistentVolume's node affinity, 2 node(s) didn't match Pod's node affinity/selector.; Pod demo-storage-5 cannot be scheduled: 0/3 nodes are available: 1 node(s) didn't match PersistentVolume's node affinity, 2 node(s) didn't match Pod's node affinity/selector."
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
      message: 'Not complete: demo-storage-3 (behind), demo-storage-4 (starting), demo-storage-5 (starting)'
      observedGeneration: 1
      reason: SegmentsIncomplete
      status: "False"
      type: StorageHealthy
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Waiting for storage (3 of 6 segments complete)
      observedGeneration: 1
      reason: Reconciling
      status: "True"
      type: Progressing
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: "Pod demo-storage-4 cannot be scheduled: 0/3 nodes are available: 1 node(s) didn't match PersistentVolume's node affinity, 2 node(s) didn't match Pod's node affinity/selector.; Pod demo-storage-5 cannot be scheduled: 0/3 nodes are available: 1 node(s) didn't match PersistentVolume's node affinity, 2 node(s) didn't match Pod's node affinity/selector."
      observedGeneration: 1
      reason: Unschedulable
      status: "True"
      type: Degraded
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The cluster survives no loss of storage; the loss of copy demo-storage-0 leaves 3 of the 4 copies that a commit needs
      observedGeneration: 1
      reason: SurvivesNothing
      status: "False"
      type: FaultTolerant
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: "Pod demo-storage-4 cannot be scheduled: 0/3 nodes are available: 1 node(s) didn't match PersistentVolume's node affinity, 2 node(s) didn't match Pod's node affinity/selector."
      observedGeneration: 1
      reason: Unschedulable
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
  segmentsReady: 3/6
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
    - name: demo-storage-3
      group: 0
      zone: a
      node: w1
      state: behind
      scl: 0/2000000
      appliedLsn: 0/1F00000
    - name: demo-storage-4
      group: 0
      zone: b
      state: starting
    - name: demo-storage-5
      group: 0
      zone: c
      state: starting
