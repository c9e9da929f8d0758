# A parameter that is taken and does not have its usual effect.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {storage: {copies: 6}, postgres: {parameters: {archive_timeout: 60}}}
  status: {observedGeneration: 1, epoch: 1, vdl: 0/1F00000, primary: demo-compute-1, computeGeneration: 1, computeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555}
storage: [{index: 0, to: 5, state: complete}]
compute: [{state: ready, warnings: ["archive_timeout = 60: it has no effect on the WAL archive"]}]
