# The next replica avoids the lost node, which the scheduler still finds ready.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {replicas: 1, storage: {copies: 3}}
  status: {observedGeneration: 1, epoch: 1, primary: demo-compute-2, computeGeneration: 3, computeImage: "redoubt-compute:1-pg17", lastGoodComputeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555}
showRouting: true
storage:
  - {index: 0, state: complete, writer: "demo-compute-2#3@11111111-2222-3333-4444-555555555555", writerSilentMs: 100, silentSeconds: 9}
  - {index: 1, to: 2, state: complete, writer: "demo-compute-2#3@11111111-2222-3333-4444-555555555555", writerSilentMs: 100}
compute:
  - {terminating: true}
  - {generation: 2, turn: 3, promotedSeconds: 1, state: ready, node: w2}
