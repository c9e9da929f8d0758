# One point can be shown. The others name a missing snapshot, a time to come and a day that does not exist.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {storage: {copies: 3}, pointInTimeReplicas: [{name: audit, lsn: 0/1800000}, {name: b, snapshot: none}, {name: c, time: "2027-01-01T00:00:00Z"}, {name: d, time: "2025-02-30T00:00:00Z"}]}
  status: {observedGeneration: 1, epoch: 1, vdl: 0/1F00000, primary: demo-compute-1, computeGeneration: 1, computeImage: "redoubt-compute:1-pg17", lastGoodComputeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555}
storage: [{index: 0, to: 2, state: complete}]
compute: [{state: ready}]
