# This operator has never reached the promoted pod, and storage has it as the writer: -rw leads to it.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {replicas: 0, storage: {copies: 3}}
  status: {observedGeneration: 1, epoch: 1, primary: demo-compute-2, computeGeneration: 3, computeImage: "redoubt-compute:1-pg17", lastGoodComputeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555}
showRouting: true
storage:
  - {index: 0, to: 2, state: complete, writer: "demo-compute-2#3@11111111-2222-3333-4444-555555555555", writerSilentMs: 100}
compute:
  - {generation: 2, turn: 3, promotedSeconds: 20, silentSeconds: 15, node: w2}
