steps:
  - 'delete PersistentVolumeClaim demo-storage-0: the cluster is deleted with its data'
upkeep: []
events: []
status:
  phase: Deleting
  message: 'Deleting: deleting volumes (1 left)'
  observedGeneration: 1
  conditions:
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'Deleting: deleting volumes (1 left)'
      observedGeneration: 1
      reason: Deleting
      status: "False"
      type: Ready
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: PostgreSQL has not validated the parameters yet
      observedGeneration: 1
      reason: NotJudged
      status: Unknown
      type: ParametersValid
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: group 0 has 0 of the 1 segment that a commit needs
      observedGeneration: 1
      reason: QuorumMissing
      status: "False"
      type: WriteQuorum
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'Not complete: demo-storage-0 (missing)'
      observedGeneration: 1
      reason: SegmentsIncomplete
      status: "False"
      type: StorageHealthy
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'Deleting: deleting volumes (1 left)'
      observedGeneration: 1
      reason: Reconciling
      status: "True"
      type: Progressing
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Nothing is wrong
      observedGeneration: 1
      reason: Sound
      status: "False"
      type: Degraded
  volumeId: 11111111-2222-3333-4444-555555555555
  epoch: 1
  vdl: 0/1F00000
  computeGeneration: 1
  computeImage: redoubt-compute:1-pg17
  storageSize: 10Gi
  copies: 1
  postgresVersion: 17
  service: demo-rw
  replicas: 0
  selector: redoubt.dev/cluster=demo,redoubt.dev/role=replica
  replicasReady: 0/0
  segmentsReady: 0/1
  segments:
    - name: demo-storage-0
      group: 0
      zone: a
      state: missing
