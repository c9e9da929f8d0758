steps:
  - 'create Pod demo-compute-2: there is no compute pod'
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
  - 'Warning AllVolumesLost: The volumes of all copies are gone, and no empty ones are created in their place; restore the PersistentVolumeClaims, or restore a new cluster from the archive with spec.bootstrap.restore'
status:
  phase: 'Unavailable: volumes lost'
  message: The volumes of all copies are gone, and no empty ones are created in their place; restore the PersistentVolumeClaims, or restore a new cluster from the archive with spec.bootstrap.restore
  observedGeneration: 1
  conditions:
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The volumes of all copies are gone, and no empty ones are created in their place; restore the PersistentVolumeClaims, or restore a new cluster from the archive with spec.bootstrap.restore
      observedGeneration: 1
      reason: AllVolumesLost
      status: "False"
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
      message: 'Not complete: demo-storage-0 (missing), demo-storage-1 (missing), demo-storage-2 (missing)'
      observedGeneration: 1
      reason: SegmentsIncomplete
      status: "False"
      type: StorageHealthy
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The volumes of all copies are gone, and no empty ones are created in their place; restore the PersistentVolumeClaims, or restore a new cluster from the archive with spec.bootstrap.restore
      observedGeneration: 1
      reason: Hindered
      status: "False"
      type: Progressing
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The volumes of all copies are gone, and no empty ones are created in their place; restore the PersistentVolumeClaims, or restore a new cluster from the archive with spec.bootstrap.restore
      observedGeneration: 1
      reason: AllVolumesLost
      status: "True"
      type: Degraded
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The cluster survives no loss of storage; it has no write quorum
      observedGeneration: 1
      reason: SurvivesNothing
      status: "False"
      type: FaultTolerant
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The volumes of all copies are gone, and no empty ones are created in their place; restore the PersistentVolumeClaims, or restore a new cluster from the archive with spec.bootstrap.restore
      observedGeneration: 1
      reason: AllVolumesLost
      status: "True"
      type: Stalled
  volumeId: 11111111-2222-3333-4444-555555555555
  epoch: 1
  vdl: 0/1F00000
  primary: demo-compute-2
  computeGeneration: 2
  computeImage: redoubt-compute:1-pg17
  lastGoodComputeImage: redoubt-compute:1-pg17
  storageImage: redoubt:1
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
      state: missing
    - name: demo-storage-1
      group: 0
      zone: b
      state: missing
    - name: demo-storage-2
      group: 0
      zone: c
      state: missing
