# The followed cluster was restored in place: all is here, and still the promotion does not happen.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec:
    promote: Complete
    storage: {copies: 1}
    bootstrap: {restore: {objectStore: {url: "s3://backups/old", region: eu}, follow: true}}
  status: {observedGeneration: 1, epoch: 1, vdl: 0/2000000, primary: demo-compute-1, computeGeneration: 1, computeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555, restore: {volumeId: 99999999-2222-3333-4444-555555555555, lsn: 0/1000000, base: 0/1000000, copied: true, follows: true, until: 0/2000000}}
storage: [{index: 0, state: complete}]
compute: [{state: ready, promoted: false, superseded: old was restored in place}]
