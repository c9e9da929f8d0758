# What the copies say of disks that were put back becomes one condition and one event, and the epoch goes back.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {storage: {copies: 3}}
  status:
    observedGeneration: 1
    epoch: 7
    primary: demo-compute-1
    computeGeneration: 1
    volumeId: 11111111-2222-3333-4444-555555555555
storage: [{index: 0, to: 2, state: complete, rollback: the storage disks were put back}]
compute: [{state: ready}]
