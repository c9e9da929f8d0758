# The same holder fails while both other holders are complete: it gets another volume.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {storage: {copies: 6, pageCopies: 3, pageShards: 2}}
  status: {observedGeneration: 1, epoch: 1, vdl: 0/1F00000, primary: demo-compute-1, computeGeneration: 1, computeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555}
holders: [[0, 1, 2], [3, 4, 5]]
storage:
  - {index: 0, pod: starting, state: failed, quarantined: true, held: [0], message: quarantined}
  - {index: 1, to: 2, state: complete, held: [0]}
  - {index: 3, to: 5, state: complete, held: [1]}
compute: [{state: ready}]
