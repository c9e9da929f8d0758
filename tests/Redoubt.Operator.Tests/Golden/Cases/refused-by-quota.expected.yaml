steps:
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
  - PersistentVolumeClaim demo-storage-0
  - Service demo-rw
  - Service demo-ro
  - Service demo-r
  - PodDisruptionBudget demo-replica
events:
  - 'Warning QuotaExceeded: pods "demo-storage-0" is forbidden: exceeded quota: q, requested: pods=1, used: pods=1, limited: pods=1: raise the quota, or set requests and limits that fit it in spec.compute.resources and spec.storage.resources'
status:
  phase: 'Waiting: quota'
  message: 'pods "demo-storage-0" is forbidden: exceeded quota: q, requested: pods=1, used: pods=1, limited: pods=1: raise the quota, or set requests and limits that fit it in spec.compute.resources and spec.storage.resources'
  observedGeneration: 1
  conditions:
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'pods "demo-storage-0" is forbidden: exceeded quota: q, requested: pods=1, used: pods=1, limited: pods=1: raise the quota, or set requests and limits that fit it in spec.compute.resources and spec.storage.resources'
      observedGeneration: 1
      reason: QuotaExceeded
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
      message: 'pods "demo-storage-0" is forbidden: exceeded quota: q, requested: pods=1, used: pods=1, limited: pods=1: raise the quota, or set requests and limits that fit it in spec.compute.resources and spec.storage.resources'
      observedGeneration: 1
      reason: Hindered
      status: "False"
      type: Progressing
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'pods "demo-storage-0" is forbidden: exceeded quota: q, requested: pods=1, used: pods=1, limited: pods=1: raise the quota, or set requests and limits that fit it in spec.compute.resources and spec.storage.resources'
      observedGeneration: 1
      reason: QuotaExceeded
      status: "True"
      type: Degraded
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'pods "demo-storage-0" is forbidden: exceeded quota: q, requested: pods=1, used: pods=1, limited: pods=1: raise the quota, or set requests and limits that fit it in spec.compute.resources and spec.storage.resources'
      observedGeneration: 1
      reason: QuotaExceeded
      status: "True"
      type: Stalled
  volumeId: 11111111-2222-3333-4444-555555555555
  storageImage: redoubt:1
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
