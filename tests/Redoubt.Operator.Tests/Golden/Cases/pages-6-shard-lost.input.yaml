# All holders of a shard have new disks, and there is no archive.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {storage: {copies: 6, pageCopies: 3, pageShards: 2}}
  status: {observedGeneration: 1, epoch: 1, vdl: 0/1F00000, primary: demo-compute-1, computeGeneration: 1, computeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555}
holders: [[0, 1, 2], [3, 4, 5]]
storage:
  - {index: 0, to: 2, state: repairing, held: [], message: "no copy has shard 0, and no archive is known"}
  - {index: 3, to: 5, state: complete, held: [1]}
compute: [{state: ready}]
