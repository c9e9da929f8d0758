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
  - 'Warning VolumeNotMade: The volume of demo-storage-0 has not been provisioned for minutes: check that the provisioner of its StorageClass is running (test), and see kubectl describe pvc demo-storage-0'
status:
  phase: 'Waiting: volume'
  message: 'The volume of demo-storage-0 has not been provisioned for minutes: check that the provisioner of its StorageClass is running (test), and see kubectl describe pvc demo-storage-0'
  observedGeneration: 1
  conditions:
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'The volume of demo-storage-0 has not been provisioned for minutes: check that the provisioner of its StorageClass is running (test), and see kubectl describe pvc demo-storage-0'
      observedGeneration: 1
      reason: VolumeNotMade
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
      message: 'Not complete: demo-storage-0 (starting), demo-storage-1 (starting), demo-storage-2 (starting)'
      observedGeneration: 1
      reason: SegmentsIncomplete
      status: "False"
      type: StorageHealthy
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'The volume of demo-storage-0 has not been provisioned for minutes: check that the provisioner of its StorageClass is running (test), and see kubectl describe pvc demo-storage-0'
      observedGeneration: 1
      reason: Hindered
      status: "False"
      type: Progressing
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'The volume of demo-storage-0 has not been provisioned for minutes: check that the provisioner of its StorageClass is running (test), and see kubectl describe pvc demo-storage-0; The volume of demo-storage-1 has not been provisioned for minutes: check that the provisioner of its StorageClass is running (test), and see kubectl describe pvc demo-storage-1; The volume of demo-storage-2 has not been provisioned for minutes: check that the provisioner of its StorageClass is running (test), and see kubectl describe pvc demo-storage-2'
      observedGeneration: 1
      reason: VolumeNotMade
      status: "True"
      type: Degraded
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'The volume of demo-storage-0 has not been provisioned for minutes: check that the provisioner of its StorageClass is running (test), and see kubectl describe pvc demo-storage-0'
      observedGeneration: 1
      reason: VolumeNotMade
      status: "True"
      type: Stalled
  volumeId: 11111111-2222-3333-4444-555555555555
  storageImage: redoubt:1
  service: demo-rw
  replicas: 0
  selector: redoubt.dev/cluster=demo,redoubt.dev/role=replica
  replicasReady: 0/0
  segmentsReady: 0/3
  segments:
    - name: demo-storage-0
      group: 0
      zone: a
      state: starting
    - name: demo-storage-1
      group: 0
      zone: b
      state: starting
    - name: demo-storage-2
      group: 0
      zone: c
      state: starting
