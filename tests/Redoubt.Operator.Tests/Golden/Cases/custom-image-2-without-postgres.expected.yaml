steps:
  - "create Pod demo-compute-3: the compute pod exited with status 4; termination message: spec.postgres.image: this image has no glibc; write one that is built on Debian, Ubuntu or Red Hat's, not on Alpine"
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
  - Service demo-rw
  - Service demo-ro
  - Service demo-r
  - PodDisruptionBudget demo-replica
events:
  - 'Warning ImagePullFailed: The compute image postgres:17-alpine could not be pulled or started, so PostgreSQL keeps running on postgres:17: set spec.postgres.image to the old image, or to one that the nodes can pull and that has PostgreSQL 17'
status:
  phase: Recovering
  message: Starting PostgreSQL in demo-compute-3
  observedGeneration: 2
  conditions:
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Starting PostgreSQL in demo-compute-3
      observedGeneration: 2
      reason: Recovering
      status: "False"
      type: Ready
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: PostgreSQL has not validated the parameters yet
      observedGeneration: 2
      reason: NotJudged
      status: Unknown
      type: ParametersValid
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Every group has a write quorum
      observedGeneration: 2
      reason: QuorumReached
      status: "True"
      type: WriteQuorum
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: All segments are complete; there is one copy only
      observedGeneration: 2
      reason: AllComplete
      status: "True"
      type: StorageHealthy
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Starting PostgreSQL in demo-compute-3
      observedGeneration: 2
      reason: Reconciling
      status: "True"
      type: Progressing
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'The compute image postgres:17-alpine could not be pulled or started, so PostgreSQL keeps running on postgres:17: set spec.postgres.image to the old image, or to one that the nodes can pull and that has PostgreSQL 17'
      observedGeneration: 2
      reason: ImagePullFailed
      status: "True"
      type: Degraded
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'The compute image postgres:17-alpine could not be pulled or started, so PostgreSQL keeps running on postgres:17: set spec.postgres.image to the old image, or to one that the nodes can pull and that has PostgreSQL 17'
      observedGeneration: 2
      reason: ImagePullFailed
      status: "True"
      type: Stalled
  volumeId: 11111111-2222-3333-4444-555555555555
  epoch: 1
  vdl: 0/1F00000
  primary: demo-compute-3
  computeGeneration: 3
  computeImage: postgres:17
  agentImage: redoubt-compute:1-pg17
  lastGoodComputeImage: postgres:17
  lastGoodAgentImage: redoubt-compute:1-pg17
  failedComputeImage: postgres:17-alpine
  storageImage: redoubt:1
  rollout:
    id: r-211b7c78
    phase: Rolling
    message: The rolling update (compute image postgres:17) is under way
    changes:
      - compute image postgres:17
    since: 2026-01-02T03:04:05Z
    target: 16db4db5620c2ce4002db769
  storageSize: 10Gi
  copies: 1
  postgresVersion: 17
  service: demo-rw
  replicas: 0
  selector: redoubt.dev/cluster=demo,redoubt.dev/role=replica
  replicasReady: 0/0
  survives: Nothing
  segmentsReady: 1/1
  segments:
    - name: demo-storage-0
      group: 0
      zone: a
      node: w1
      state: complete
      scl: 0/2000000
      appliedLsn: 0/1F00000
