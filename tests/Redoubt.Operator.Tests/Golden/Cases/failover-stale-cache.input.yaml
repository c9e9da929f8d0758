# The operator does not see the label of a replica that is being promoted. It must not promote another one.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {replicas: 2, storage: {copies: 3}}
  status: {observedGeneration: 1, epoch: 1, primary: demo-compute-1, computeGeneration: 3, computeImage: "redoubt-compute:1-pg17", lastGoodComputeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555}
showRouting: true
storage:
  - {index: 0, state: complete, writer: "demo-compute-1", writerSilentMs: 100, silentSeconds: 9}
  - {index: 1, to: 2, state: complete, writer: "demo-compute-1", writerSilentMs: 10010}
compute:
  - {state: ready, silentSeconds: 9}
  - {generation: 2, replica: true, promotion: promoting, state: recovering, node: w2, replayLsn: 0/2000000, lagMs: 1, takesOrders: true}
  - {generation: 3, replica: true, state: ready, node: w3, replayLsn: 0/2000000, lagMs: 1, takesOrders: true}
