# The kubelet gives its reason when the successor serves already.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {storage: {copies: 6}}
  status: {observedGeneration: 1, epoch: 1, vdl: 0/1F00000, primary: demo-compute-2, computeGeneration: 2, computeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555}
storage: [{index: 0, to: 5, state: complete}]
compute: [{pod: failed, exitCode: 0, evicted: 'The node was low on resource: memory. '}, {generation: 2, state: ready}]
