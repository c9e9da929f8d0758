# A CRD without the rules has let two shards of six page copies through.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {storage: {copies: 6, pageShards: 2}}
  status: {observedGeneration: 1, epoch: 1, vdl: 0/1F00000, primary: demo-compute-1, computeGeneration: 1, computeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555}
storage:
  - {index: 0, to: 5, state: complete, held: [0, 1]}
compute: [{state: ready}]
