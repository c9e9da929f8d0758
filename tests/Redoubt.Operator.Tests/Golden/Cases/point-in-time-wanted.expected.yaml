steps:
  - 'create Pod demo-at-audit: the spec has this point-in-time replica'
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
  - NetworkPolicy demo-point-in-time
  - Service demo-at-audit
  - Service demo-at-b
  - Service demo-at-c
  - Service demo-at-d
events:
  - 'Warning PointInTimeFailed: Point-in-time replica b cannot show none: the cluster has no DatabaseSnapshot of that name. Change or remove it in spec.pointInTimeReplicas'
checkAgainAfterMs: 5000
status:
  phase: 'Degraded: replica'
  message: 'Point-in-time replica b cannot show none: the cluster has no DatabaseSnapshot of that name. Change or remove it in spec.pointInTimeReplicas; Point-in-time replica c cannot show 2027-01-01T00:00:00Z: that time is in the future. Change or remove it in spec.pointInTimeReplicas; Point-in-time replica d cannot show 2025-02-30T00:00:00Z: that is not a valid date. Change or remove it in spec.pointInTimeReplicas'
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
      message: Waiting for point-in-time replica audit
      observedGeneration: 1
      reason: Reconciling
      status: "True"
      type: Progressing
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'Point-in-time replica b cannot show none: the cluster has no DatabaseSnapshot of that name. Change or remove it in spec.pointInTimeReplicas; Point-in-time replica c cannot show 2027-01-01T00:00:00Z: that time is in the future. Change or remove it in spec.pointInTimeReplicas; Point-in-time replica d cannot show 2025-02-30T00:00:00Z: that is not a valid date. Change or remove it in spec.pointInTimeReplicas'
      observedGeneration: 1
      reason: PointInTimeFailed
      status: "True"
      type: Degraded
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The cluster survives the loss of a zone
      observedGeneration: 1
      reason: SurvivesZone
      status: "True"
      type: FaultTolerant
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'Point-in-time replica b cannot show none: the cluster has no DatabaseSnapshot of that name. Change or remove it in spec.pointInTimeReplicas'
      observedGeneration: 1
      reason: PointInTimeFailed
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
  pointInTimeReplicas:
    - name: audit
      state: starting
      service: demo-at-audit
      point: 0/1800000
      volumeId: 11111111-2222-3333-4444-555555555555
    - name: b
      state: failed
      message: the cluster has no DatabaseSnapshot of that name
      service: demo-at-b
      point: none
      volumeId: 11111111-2222-3333-4444-555555555555
    - name: c
      state: failed
      message: that time is in the future
      service: demo-at-c
      point: 2027-01-01T00:00:00Z
      volumeId: 11111111-2222-3333-4444-555555555555
    - name: d
      state: failed
      message: that is not a valid date
      service: demo-at-d
      point: 2025-02-30T00:00:00Z
      volumeId: 11111111-2222-3333-4444-555555555555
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
