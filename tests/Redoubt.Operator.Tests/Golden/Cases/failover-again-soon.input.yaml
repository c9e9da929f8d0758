# A primary that falls silent soon after it took over from a silent one gets twice as long.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {replicas: 1, storage: {copies: 3}}
  status: {observedGeneration: 1, epoch: 1, primary: demo-compute-1, computeGeneration: 2, computeImage: "redoubt-compute:1-pg17", lastGoodComputeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555}
showRouting: true
storage:
  - {index: 0, state: complete, writer: "demo-compute-1", writerSilentMs: 100, silentSeconds: 9}
  - {index: 1, to: 2, state: complete, writer: "demo-compute-1", writerSilentMs: 12000}
compute:
  - {state: ready, silentSeconds: 9, silences: 1, promotedSeconds: 20}
  - {generation: 2, replica: true, state: ready, node: w2, replayLsn: 0/2000000, lagMs: 1, takesOrders: true}
