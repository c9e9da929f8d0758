steps:
  - lead writers to demo-compute-1
events:
  - 'Warning NodeNotReady: Kubernetes reports that node w1 is not ready, node w2 is not ready, node w3 is not ready; the pods there answer and are left running: check the kubelet and its connection to the API server'
status:
  phase: 'Degraded: node'
  message: 'Kubernetes reports that node w1 is not ready, node w2 is not ready, node w3 is not ready; the pods there answer and are left running: check the kubelet and its connection to the API server'
  observedGeneration: 1
  conditions:
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: PostgreSQL 17 in demo-compute-1 accepts connections and commits
      observedGeneration: 1
      reason: AcceptingConnections
      status: "True"
      type: Ready
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: PostgreSQL accepts all parameters
      observedGeneration: 1
      reason: Accepted
      status: "True"
      type: ParametersValid
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Every group has a write quorum
      observedGeneration: 1
      reason: QuorumReached
      status: "True"
      type: WriteQuorum
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: All segments are complete
      observedGeneration: 1
      reason: AllComplete
      status: "True"
      type: StorageHealthy
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Upgrading storage (0 of 3 pods done); Waiting for storage before the compute pod is replaced
      observedGeneration: 1
      reason: Reconciling
      status: "True"
      type: Progressing
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'Kubernetes reports that node w1 is not ready, node w2 is not ready, node w3 is not ready; the pods there answer and are left running: check the kubelet and its connection to the API server'
      observedGeneration: 1
      reason: NodeNotReady
      status: "True"
      type: Degraded
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The cluster survives the loss of a zone
      observedGeneration: 1
      reason: SurvivesZone
      status: "True"
      type: FaultTolerant
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Upgrading storage (0 of 3 pods done); Waiting for storage before the compute pod is replaced
      observedGeneration: 1
      reason: Progressing
      status: "True"
      type: Reconciling
  volumeId: 11111111-2222-3333-4444-555555555555
  epoch: 1
  vdl: 0/2000000
  primary: demo-compute-1
  computeGeneration: 2
  computeImage: redoubt-compute:0
  lastGoodComputeImage: redoubt-compute:0
  storageImage: redoubt:1
  rollout:
    id: r-231a1ff6
    phase: Rolling
    message: The rolling update (storage image redoubt:1) is under way
    changes:
      - storage image redoubt:1
    pods:
      - demo-compute-1
      - demo-compute-2
      - demo-storage-0
      - demo-storage-1
      - demo-storage-2
    since: 2026-01-02T03:04:05Z
    operatorUpgrade: true
    target: 93ab9298b7282ce4002db769
  storageSize: 10Gi
  copies: 3
  postgresVersion: 17
  service: demo-rw
  replicas: 1
  selector: redoubt.dev/cluster=demo,redoubt.dev/role=replica
  replicasReady: 1/1
  replicaPods:
    - name: demo-compute-2
      node: w2
      state: ready
      replayLsn: 0/2000000
      lagBytes: 0
      lagMs: 1
  survives: Zone
  segmentsReady: 3/3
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
      node: w2
      state: complete
      scl: 0/2000000
      appliedLsn: 0/1F00000
    - name: demo-storage-2
      group: 0
      zone: c
      node: w3
      state: complete
      scl: 0/2000000
      appliedLsn: 0/1F00000
