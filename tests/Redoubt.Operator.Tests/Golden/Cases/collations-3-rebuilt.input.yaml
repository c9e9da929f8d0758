# The versions are refreshed: the condition goes.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec:
    storage: {copies: 1}
  status:
    observedGeneration: 1
    epoch: 1
    primary: demo-compute-1
    computeGeneration: 1
    volumeId: 11111111-2222-3333-4444-555555555555
    conditions: [{type: CollationMismatch, status: "True", reason: ReindexRequired, message: as it was, lastTransitionTime: "2026-01-01T11:00:00Z"}]
storage: [{index: 0, state: complete}]
compute: [{state: ready, reindex: []}]
