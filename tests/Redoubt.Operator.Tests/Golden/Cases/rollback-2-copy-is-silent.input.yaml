# The condition stays while a copy that may have reported it does not answer.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {storage: {copies: 3}}
  status:
    observedGeneration: 1
    epoch: 1
    primary: demo-compute-1
    computeGeneration: 1
    volumeId: 11111111-2222-3333-4444-555555555555
    conditions: [{type: StorageRolledBack, status: "True", reason: DiskPutBack, message: as it was, lastTransitionTime: "2026-01-01T11:00:00Z"}]
storage: [{index: 0, to: 1, state: complete}]
compute: [{state: ready}]
