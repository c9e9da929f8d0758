# The first compute pod is ready, and its last report is from before that: the cluster is still starting.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {storage: {copies: 3}}
  status:
    {observedGeneration: 1, epoch: 1, primary: demo-compute-1, computeGeneration: 1, computeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555,
     lastGoodComputeImage: "redoubt-compute:1-pg17",
     conditions: [{type: Ready, status: "False", reason: Creating, message: Starting, lastTransitionTime: "2026-01-02T03:04:00Z"}]}
storage: [{index: 0, to: 2, state: complete}]
compute: [{state: starting}]
