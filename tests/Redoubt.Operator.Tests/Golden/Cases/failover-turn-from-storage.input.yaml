# etcd was restored, and the status has forgotten turns that storage has seen.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {replicas: 0, storage: {copies: 3}}
  status: {observedGeneration: 1, epoch: 1, primary: demo-compute-1, computeGeneration: 1, computeImage: "redoubt-compute:1-pg17", lastGoodComputeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555}
showRouting: true
storage:
  - {index: 0, to: 2, state: complete, writer: "demo-compute-8#9@11111111-2222-3333-4444-555555555555", writerSilentMs: 3000}
compute:
  - {terminating: true}
