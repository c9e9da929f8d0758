# The replica has taken the order and refuses clients with 57P03: writers are led to it, and the old primary is deleted.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {replicas: 1, storage: {copies: 3}}
  status: {observedGeneration: 1, epoch: 1, primary: demo-compute-2, computeGeneration: 3, computeImage: "redoubt-compute:1-pg17", lastGoodComputeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555}
showRouting: true
storage:
  - {index: 0, state: complete, writer: "demo-compute-1", writerSilentMs: 100, silentSeconds: 9}
  - {index: 1, to: 2, state: complete, writer: "demo-compute-1", writerSilentMs: 10100}
compute:
  - {state: ready, silentSeconds: 9}
  - {generation: 2, turn: 3, promoted: false, promotedSeconds: 0, promotion: promoting, takesOrders: true, state: recovering, node: w2}
