# The primary is killed. A new pod takes over, and the point-in-time replica stays.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {storage: {copies: 3}, pointInTimeReplicas: [{name: audit, lsn: 0/1800000}]}
  status: {observedGeneration: 1, epoch: 1, vdl: 0/1F00000, primary: demo-compute-1, computeGeneration: 1, computeImage: "redoubt-compute:1-pg17", lastGoodComputeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555}
storage: [{index: 0, to: 2, state: complete}]
compute: [{pod: failed, exitCode: 137}]
pointInTime: [{name: audit, state: ready}]
