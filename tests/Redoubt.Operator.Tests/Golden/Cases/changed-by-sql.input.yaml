# An administrator has locked a declared role out.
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
storage: [{index: 0, state: complete}]
compute: [{state: ready, changedBySql: ["role 'leaver' is NOLOGIN"]}]
