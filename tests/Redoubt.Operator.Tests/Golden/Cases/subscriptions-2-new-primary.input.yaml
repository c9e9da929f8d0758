# The next primary is told that the cluster is a copy, and the condition stays until it has looked.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec:
    storage: {copies: 1}
    bootstrap: {restore: {objectStore: {url: "s3://backups/old"}}}
  status:
    observedGeneration: 1
    epoch: 1
    primary: demo-compute-1
    computeGeneration: 1
    volumeId: 11111111-2222-3333-4444-555555555555
    copyId: 11111111-2222-3333-4444-555555555555
    restore: {volumeId: 99999999-2222-3333-4444-555555555555, lsn: 0/2000000, base: 0/1000000, copied: true}
    conditions: [{type: SubscriptionsHeld, status: "True", reason: ClusterIsCopy, message: as it was, lastTransitionTime: "2026-01-01T11:00:00Z"}]
storage: [{index: 0, state: complete}]
compute: []
