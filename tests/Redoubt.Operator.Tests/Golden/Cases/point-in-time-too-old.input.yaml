# Storage no longer has the point.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {storage: {copies: 3}, pointInTimeReplicas: [{name: audit, lsn: 0/1800000}]}
  status: {observedGeneration: 1, epoch: 1, vdl: 0/1F00000, primary: demo-compute-1, computeGeneration: 1, computeImage: "redoubt-compute:1-pg17", lastGoodComputeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555}
storage: [{index: 0, to: 2, state: complete}]
compute: [{state: ready}]
pointInTime: [{name: audit, pod: starting, state: failed, message: "storage keeps page versions from 0/1E00000 on"}]
