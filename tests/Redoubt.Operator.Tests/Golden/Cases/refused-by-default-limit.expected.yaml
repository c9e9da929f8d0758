steps:
  - 'create PersistentVolumeClaim demo-storage-0: demo-storage-0 needs a volume'
  - 'create Pod demo-storage-0: copy 0 needs a pod'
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
  - "Warning LimitRange: Pod \"demo-storage-0\" is invalid: spec.containers[0].resources.requests: Invalid value: \"1Gi\": must be less than or equal to memory limit of 256Mi: that limit is the default of the namespace's LimitRange (kubectl describe limitrange); set a limit of at least the request in spec.compute.resources and spec.storage.resources"
status:
  phase: 'Waiting: limits'
  message: "Pod \"demo-storage-0\" is invalid: spec.containers[0].resources.requests: Invalid value: \"1Gi\": must be less than or equal to memory limit of 256Mi: that limit is the default of the namespace's LimitRange (kubectl describe limitrange); set a limit of at least the request in spec.compute.resources and spec.storage.resources"
  observedGeneration: 1
  conditions:
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: "Pod \"demo-storage-0\" is invalid: spec.containers[0].resources.requests: Invalid value: \"1Gi\": must be less than or equal to memory limit of 256Mi: that limit is the default of the namespace's LimitRange (kubectl describe limitrange); set a limit of at least the request in spec.compute.resources and spec.storage.resources"
      observedGeneration: 1
      reason: LimitRange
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
      message: "Pod \"demo-storage-0\" is invalid: spec.containers[0].resources.requests: Invalid value: \"1Gi\": must be less than or equal to memory limit of 256Mi: that limit is the default of the namespace's LimitRange (kubectl describe limitrange); set a limit of at least the request in spec.compute.resources and spec.storage.resources"
      observedGeneration: 1
      reason: Hindered
      status: "False"
      type: Progressing
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: "Pod \"demo-storage-0\" is invalid: spec.containers[0].resources.requests: Invalid value: \"1Gi\": must be less than or equal to memory limit of 256Mi: that limit is the default of the namespace's LimitRange (kubectl describe limitrange); set a limit of at least the request in spec.compute.resources and spec.storage.resources"
      observedGeneration: 1
      reason: LimitRange
      status: "True"
      type: Degraded
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Too few storage copies report the history window
      observedGeneration: 1
      reason: TooFewCopies
      status: Unknown
      type: HistoryWindow
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: "Pod \"demo-storage-0\" is invalid: spec.containers[0].resources.requests: Invalid value: \"1Gi\": must be less than or equal to memory limit of 256Mi: that limit is the default of the namespace's LimitRange (kubectl describe limitrange); set a limit of at least the request in spec.compute.resources and spec.storage.resources"
      observedGeneration: 1
      reason: LimitRange
      status: "True"
      type: Stalled
  volumeId: 11111111-2222-3333-4444-555555555555
  storageImage: redoubt:1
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
  history:
    window: 1d
    message: too few storage copies report the history window
