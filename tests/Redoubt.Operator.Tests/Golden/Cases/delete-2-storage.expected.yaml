steps:
  - 'delete Pod demo-storage-0: the cluster is deleted'
upkeep: []
events: []
status:
  phase: Deleting
  message: 'Deleting: stopping storage (1 pod left)'
  observedGeneration: 1
  conditions:
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'Deleting: stopping storage (1 pod left)'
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
      message: Every group has a write quorum
      observedGeneration: 1
      reason: QuorumReached
      status: "True"
      type: WriteQuorum
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: All segments are complete; there is one copy only
      observedGeneration: 1
      reason: AllComplete
      status: "True"
      type: StorageHealthy
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'Deleting: stopping storage (1 pod left)'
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
  segmentsReady: 1/1
  segments:
    - name: demo-storage-0
      group: 0
      zone: a
      node: w1
      state: complete
      scl: 0/2000000
      appliedLsn: 0/1F00000
