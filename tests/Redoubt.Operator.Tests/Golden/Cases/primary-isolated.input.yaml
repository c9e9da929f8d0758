# The copies answer the operator, and the primary has lost its lease. There is no replica to promote.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {storage: {copies: 3}}
  status: {observedGeneration: 1, epoch: 1, primary: demo-compute-1, computeGeneration: 1, computeImage: "redoubt-compute:1-pg17", lastGoodComputeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555}
storage:
  - {index: 0, to: 2, state: complete, writer: "demo-compute-1", writerSilentMs: 15000}
compute:
  - {state: isolated, message: "waiting for storage: group 0: 0 of 3", pod: starting}
