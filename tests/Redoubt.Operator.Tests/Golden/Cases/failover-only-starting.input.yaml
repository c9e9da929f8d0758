# A new primary does not listen yet; the silence that storage tells of is its predecessor's.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {replicas: 0, storage: {copies: 3}}
  status: {observedGeneration: 1, epoch: 1, primary: demo-compute-2, computeGeneration: 2, computeImage: "redoubt-compute:1-pg17", lastGoodComputeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555}
showRouting: true
storage:
  - {index: 0, to: 2, state: complete, writer: "demo-compute-1", writerSilentMs: 40000}
compute:
  - {generation: 2, pod: starting, silentSeconds: 20}
