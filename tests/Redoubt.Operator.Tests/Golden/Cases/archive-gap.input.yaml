# Log is uploaded beyond a gap: the status ends at the gap.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {storage: {copies: 3}, objectStore: {url: "s3://backups/demo", region: eu-central-1}, retention: 35d}
  status: {observedGeneration: 1, epoch: 1, vdl: 0/1F00000, primary: demo-compute-1, computeGeneration: 1, computeImage: "redoubt-compute:1-pg17", archive: {fromLsn: 0/1000000, lsn: 0/1F00000}, volumeId: 11111111-2222-3333-4444-555555555555}
storage: [{index: 0, state: complete, archive: {to: 0/1800000, problem: "the archive lacks the WAL of group 0 from 0/1800000 to 0/1900000"}}, {index: 1, to: 2, state: complete}]
compute: [{state: ready}]
