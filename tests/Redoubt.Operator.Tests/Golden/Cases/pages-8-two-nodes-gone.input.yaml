# The nodes of two holders of one shard are gone. Neither waits for the other.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {storage: {copies: 6, pageCopies: 3, pageShards: 2}}
  status: {observedGeneration: 1, epoch: 1, vdl: 0/1F00000, primary: demo-compute-1, computeGeneration: 1, computeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555, pageLayout: {pageCopies: 3, pageShards: 2}}
holders: [[0, 1, 2], [3, 4, 5]]
storage:
  - {index: 0, to: 2, state: complete, held: [0]}
  - {index: 3, state: complete, held: [1]}
  - {index: 4, to: 5, pod: pending, volumeNode: w9, unschedulable: "0/3 nodes are available: 1 node(s) didn't match PersistentVolume's node affinity."}
compute: [{state: ready}]
