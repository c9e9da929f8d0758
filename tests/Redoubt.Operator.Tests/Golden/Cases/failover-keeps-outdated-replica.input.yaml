# The primary is silent, so the only replica is not replaced for its old image.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {replicas: 1, storage: {copies: 3}}
  status: {observedGeneration: 1, epoch: 1, primary: demo-compute-1, computeGeneration: 2, computeImage: "redoubt-compute:1-pg17", lastGoodComputeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555}
showRouting: true
storage:
  - {index: 0, state: complete, writer: "demo-compute-1", writerSilentMs: 6000}
  - {index: 1, to: 2, state: complete, writer: "demo-compute-1", writerSilentMs: 6000}
compute:
  - {state: ready, silentSeconds: 5}
  - {generation: 2, replica: true, state: ready, node: w2, replayLsn: 0/2000000, lagMs: 1, takesOrders: true, image: "redoubt-compute:0-pg17"}
