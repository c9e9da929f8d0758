# More groups wait until every copy holds all pages: the new claims are no larger than the old ones.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {storage: {copies: 6, groups: 2}}
  status: {observedGeneration: 1, epoch: 1, vdl: 0/1F00000, primary: demo-compute-1, computeGeneration: 1, computeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555, pageLayout: {pageCopies: 3, pageShards: 2}}
holders: [[0, 1, 2], [3, 4, 5]]
storage:
  - {index: 0, to: 2, state: complete, shape: copies-6.groups-1.pg-17, held: [0]}
  - {index: 3, to: 5, state: complete, shape: copies-6.groups-1.pg-17, held: [1]}
compute: [{state: ready}]
