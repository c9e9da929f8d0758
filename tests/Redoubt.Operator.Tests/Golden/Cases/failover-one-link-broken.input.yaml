# The link between the primary's node and the operator's is broken. The primary commits on its own node's copy and another, so it stays.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {replicas: 1, storage: {copies: 3}}
  status: {observedGeneration: 1, epoch: 1, primary: demo-compute-1, computeGeneration: 2, computeImage: "redoubt-compute:1-pg17", lastGoodComputeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555}
showRouting: true
storage:
  - {index: 0, state: complete, writer: "demo-compute-1", writerSilentMs: 100, silentSeconds: 300}
  - {index: 1, state: complete, writer: "demo-compute-1", writerSilentMs: 100}
  - {index: 2, state: complete, writer: "demo-compute-1", writerSilentMs: 300000}
compute:
  - {state: ready, silentSeconds: 300}
  - {generation: 2, replica: true, state: ready, node: w2, replayLsn: 0/2000000, lagMs: 1, takesOrders: true}
