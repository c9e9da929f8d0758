steps: []
upkeep: []
events:
  - 'Warning RetainedVolumesDiffer: Volume demo-storage-0 was left by a cluster of shape copies-6.groups-1.pg-17, and this one is copies-1.groups-1.pg-17: create a cluster of that shape to reuse the data, or delete the old volumes'
status:
  phase: 'Waiting: old volumes'
  message: 'Volume demo-storage-0 was left by a cluster of shape copies-6.groups-1.pg-17, and this one is copies-1.groups-1.pg-17: create a cluster of that shape to reuse the data, or delete the old volumes'
  observedGeneration: 1
  conditions:
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'Volume demo-storage-0 was left by a cluster of shape copies-6.groups-1.pg-17, and this one is copies-1.groups-1.pg-17: create a cluster of that shape to reuse the data, or delete the old volumes'
      observedGeneration: 1
      reason: RetainedVolumesDiffer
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
      message: 'Not complete: demo-storage-0 (starting)'
      observedGeneration: 1
      reason: SegmentsIncomplete
      status: "False"
      type: StorageHealthy
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'Volume demo-storage-0 was left by a cluster of shape copies-6.groups-1.pg-17, and this one is copies-1.groups-1.pg-17: create a cluster of that shape to reuse the data, or delete the old volumes'
      observedGeneration: 1
      reason: Hindered
      status: "False"
      type: Progressing
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'Volume demo-storage-0 was left by a cluster of shape copies-6.groups-1.pg-17, and this one is copies-1.groups-1.pg-17: create a cluster of that shape to reuse the data, or delete the old volumes'
      observedGeneration: 1
      reason: RetainedVolumesDiffer
      status: "True"
      type: Degraded
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'Volume demo-storage-0 was left by a cluster of shape copies-6.groups-1.pg-17, and this one is copies-1.groups-1.pg-17: create a cluster of that shape to reuse the data, or delete the old volumes'
      observedGeneration: 1
      reason: RetainedVolumesDiffer
      status: "True"
      type: Stalled
  volumeId: 11111111-2222-3333-4444-555555555555
  storageSize: 10Gi
  service: demo-rw
  replicas: 0
  selector: redoubt.dev/cluster=demo,redoubt.dev/role=replica
  replicasReady: 0/0
  segmentsReady: 0/1
  segments:
    - name: demo-storage-0
      group: 0
      zone: a
      state: starting
