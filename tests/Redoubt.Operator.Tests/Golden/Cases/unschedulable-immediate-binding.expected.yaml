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
  - "Warning Unschedulable: Pod demo-storage-1 cannot be scheduled: 0/3 nodes are available: 1 node(s) didn't match PersistentVolume's node affinity, 2 node(s) didn't match Pod's node affinity/selector. StorageClass standard has volumeBindingMode: Immediate, so the volume was bound without regard to the copy's zone (b): recreate the class with WaitForFirstConsumer, then kubectl delete pvc demo-storage-1"
status:
  phase: 'Waiting: scheduling'
  message: "Pod demo-storage-1 cannot be scheduled: 0/3 nodes are available: 1 node(s) didn't match PersistentVolume's node affinity, 2 node(s) didn't match Pod's node affinity/selector. StorageClass standard has volumeBindingMode: Immediate, so the volume was bound without regard to the copy's zone (b): recreate the class with WaitForFirstConsumer, then kubectl delete pvc demo-storage-1"
  observedGeneration: 1
  conditions:
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: "Pod demo-storage-1 cannot be scheduled: 0/3 nodes are available: 1 node(s) didn't match PersistentVolume's node affinity, 2 node(s) didn't match Pod's node affinity/selector. StorageClass standard has volumeBindingMode: Immediate, so the volume was bound without regard to the copy's zone (b): recreate the class with WaitForFirstConsumer, then kubectl delete pvc demo-storage-1"
      observedGeneration: 1
      reason: Unschedulable
      status: "False"
      type: Ready
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: PostgreSQL has not validated the parameters yet
      observedGeneration: 1
      reason: NotJudged
      status: Unknown
      type: ParametersValid
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: group 0 has 1 of the 2 segments that a commit needs
      observedGeneration: 1
      reason: QuorumMissing
      status: "False"
      type: WriteQuorum
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'Not complete: demo-storage-1 (starting), demo-storage-2 (starting)'
      observedGeneration: 1
      reason: SegmentsIncomplete
      status: "False"
      type: StorageHealthy
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: "Pod demo-storage-1 cannot be scheduled: 0/3 nodes are available: 1 node(s) didn't match PersistentVolume's node affinity, 2 node(s) didn't match Pod's node affinity/selector. StorageClass standard has volumeBindingMode: Immediate, so the volume was bound without regard to the copy's zone (b): recreate the class with WaitForFirstConsumer, then kubectl delete pvc demo-storage-1"
      observedGeneration: 1
      reason: Hindered
      status: "False"
      type: Progressing
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: "Pod demo-storage-1 cannot be scheduled: 0/3 nodes are available: 1 node(s) didn't match PersistentVolume's node affinity, 2 node(s) didn't match Pod's node affinity/selector. StorageClass standard has volumeBindingMode: Immediate, so the volume was bound without regard to the copy's zone (b): recreate the class with WaitForFirstConsumer, then kubectl delete pvc demo-storage-1; Pod demo-storage-2 cannot be scheduled: 0/3 nodes are available: 1 node(s) didn't match PersistentVolume's node affinity, 2 node(s) didn't match Pod's node affinity/selector. StorageClass standard has volumeBindingMode: Immediate, so the volume was bound without regard to the copy's zone (c): recreate the class with WaitForFirstConsumer, then kubectl delete pvc demo-storage-2"
      observedGeneration: 1
      reason: Unschedulable
      status: "True"
      type: Degraded
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: "Pod demo-storage-1 cannot be scheduled: 0/3 nodes are available: 1 node(s) didn't match PersistentVolume's node affinity, 2 node(s) didn't match Pod's node affinity/selector. StorageClass standard has volumeBindingMode: Immediate, so the volume was bound without regard to the copy's zone (b): recreate the class with WaitForFirstConsumer, then kubectl delete pvc demo-storage-1"
      observedGeneration: 1
      reason: Unschedulable
      status: "True"
      type: Reconciling
  volumeId: 11111111-2222-3333-4444-555555555555
  storageImage: redoubt:1
  storageSize: 10Gi
  copies: 3
  service: demo-rw
  replicas: 0
  selector: redoubt.dev/cluster=demo,redoubt.dev/role=replica
  replicasReady: 0/0
  segmentsReady: 1/3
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
      state: starting
    - name: demo-storage-2
      group: 0
      zone: c
      state: starting
