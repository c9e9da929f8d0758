# A primary that lacks the Secret is replaced.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec:
    storage: {copies: 1}
    export: {secretName: new}
  status: {observedGeneration: 1, epoch: 1, vdl: 0/2000000, primary: demo-compute-1, computeGeneration: 1, computeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555}
storage: [{index: 0, state: complete}]
compute: [{state: ready}]
