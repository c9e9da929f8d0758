# The same for an operator that has just started, with pods that are to be upgraded.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {replicas: 1, storage: {copies: 3}}
  status: {observedGeneration: 1, epoch: 1, primary: demo-compute-1, computeGeneration: 2, computeImage: "redoubt-compute:1-pg17", lastGoodComputeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555,
    conditions: [{type: Ready, status: "True", reason: AcceptingConnections, message: ready, lastTransitionTime: "2026-01-01T00:00:00Z"}],
    segments: [{name: demo-storage-0, group: 0, state: complete}, {name: demo-storage-1, group: 0, state: complete}, {name: demo-storage-2, group: 0, state: complete}]}
showRouting: true
nodes: [{name: w1, zone: a, ready: false}, {name: w2, zone: b, ready: false}, {name: w3, zone: c, ready: false}]
storage:
  - {index: 0, to: 2, pod: starting, image: "redoubt:0"}
compute:
  - {pod: starting, image: "redoubt-compute:0"}
  - {generation: 2, replica: true, node: w2, pod: starting, image: "redoubt-compute:0"}
