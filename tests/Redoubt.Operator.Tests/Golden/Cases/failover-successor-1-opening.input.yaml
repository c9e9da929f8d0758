# The promoted replica has not opened the volume. The silence before its promotion does not count against it.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {replicas: 2, storage: {copies: 3}}
  status: {observedGeneration: 1, epoch: 1, primary: demo-compute-2, computeGeneration: 4, computeImage: "redoubt-compute:1-pg17", lastGoodComputeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555}
showRouting: true
storage:
  - {index: 0, to: 2, state: complete, writer: "demo-compute-1", writerSilentMs: 45000}
compute:
  - {generation: 2, turn: 4, promoted: false, promotedSeconds: 20, promotion: promoting, takesOrders: true, state: recovering, node: w2}
  - {generation: 3, replica: true, state: ready, node: w3, replayLsn: 0/2000000, lagMs: 1, takesOrders: true}
