# An agent that takes no orders waits for its kubelet; the old primary serves meanwhile.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster], annotations: {redoubt.dev/primary: demo-compute-2}}
  spec: {replicas: 1, storage: {copies: 3}}
  status: {observedGeneration: 1, epoch: 1, primary: demo-compute-2, computeGeneration: 3, computeImage: "redoubt-compute:1-pg17", lastGoodComputeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555}
showRouting: true
storage:
  - {index: 0, to: 2, state: complete, writer: "demo-compute-1", writerSilentMs: 100}
compute:
  - {state: ready}
  - {generation: 2, turn: 3, promoted: false, promotedSeconds: 1, state: ready, node: w2}
