steps:
  - 'delete Pod demo-storage-0: the volume of demo-storage-0 is being deleted; the copy is rebuilt on a new one'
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
  - Service demo-rw
  - Service demo-ro
  - Service demo-r
  - PodDisruptionBudget demo-replica
events:
  - 'Warning VolumeDeletionHeld: The volume of demo-storage-1 is being deleted; the pod keeps it while other copies are incomplete'
status:
  phase: 'Degraded: volume'
  message: The volume of demo-storage-1 is being deleted; the pod keeps it while other copies are incomplete; The volume of demo-storage-2 is being deleted; the pod keeps it while other copies are incomplete; The volume of demo-storage-3 is being deleted; the pod keeps it while other copies are incomplete; The volume of demo-storage-4 is being deleted; the pod keeps it while other copies are incomplete; The volume of demo-storage-5 is being deleted; the pod keeps it while other copies are incomplete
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
      message: All segments are complete
      observedGeneration: 1
      reason: AllComplete
      status: "True"
      type: StorageHealthy
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Replacing the volume of demo-storage-0
      observedGeneration: 1
      reason: Reconciling
      status: "True"
      type: Progressing
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The volume of demo-storage-1 is being deleted; the pod keeps it while other copies are incomplete; The volume of demo-storage-2 is being deleted; the pod keeps it while other copies are incomplete; The volume of demo-storage-3 is being deleted; the pod keeps it while other copies are incomplete; The volume of demo-storage-4 is being deleted; the pod keeps it while other copies are incomplete; The volume of demo-storage-5 is being deleted; the pod keeps it while other copies are incomplete
      observedGeneration: 1
      reason: VolumeDeletionHeld
      status: "True"
      type: Degraded
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The cluster survives the loss of a zone
      observedGeneration: 1
      reason: SurvivesZone
      status: "True"
      type: FaultTolerant
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The volume of demo-storage-1 is being deleted; the pod keeps it while other copies are incomplete
      observedGeneration: 1
      reason: VolumeDeletionHeld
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
  survives: Zone
  segmentsReady: 6/6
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
