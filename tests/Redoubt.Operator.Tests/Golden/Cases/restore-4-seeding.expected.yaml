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
  - ConfigMap demo-restore
  - PersistentVolumeClaim demo-storage-0
  - Service demo-rw
  - Service demo-ro
  - Service demo-r
  - PodDisruptionBudget demo-replica
events: []
status:
  phase: Creating (0 of 1)
  message: 'demo-storage-0 is restoring: 25 % of 16 MiB of WAL applied'
  observedGeneration: 1
  conditions:
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'demo-storage-0 is restoring: 25 % of 16 MiB of WAL applied'
      observedGeneration: 1
      reason: Creating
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
      message: Creating storage (0 of 1 pod ready)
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
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'demo-storage-0 is restoring: 25 % of 16 MiB of WAL applied'
      observedGeneration: 1
      reason: Creating
      status: "True"
      type: Reconciling
  volumeId: 11111111-2222-3333-4444-555555555555
  storageImage: redoubt:1
  storageSize: 10Gi
  copies: 1
  restore:
    volumeId: 99999999-2222-3333-4444-555555555555
    lsn: 0/2000000
    base: 0/1000000
    copied: false
  service: demo-rw
  replicas: 0
  selector: redoubt.dev/cluster=demo,redoubt.dev/role=replica
  replicasReady: 0/0
  segmentsReady: 0/1
  segments:
    - name: demo-storage-0
      group: 0
      zone: a
      node: w1
      state: starting
