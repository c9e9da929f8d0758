# The key has changed: Archiving is false at once, and the last window stays.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {storage: {copies: 3}, objectStore: {url: "s3://backups/demo", region: eu-central-1}, retention: 35d}
  status: {observedGeneration: 1, epoch: 1, vdl: 0/1F00000, primary: demo-compute-1, computeGeneration: 1, computeImage: "redoubt-compute:1-pg17", archive: {fromLsn: 0/1000000, lsn: 0/1F00000}, volumeId: 11111111-2222-3333-4444-555555555555}
storage: [{index: 0, state: complete, archive: {mismatch: "the archive cannot be opened (volume is encrypted with another key)"}}, {index: 1, to: 2, state: complete}]
compute: [{state: ready}]
