# The check has found an obstacle.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec:
    storage: {copies: 1}
    bootstrap: {import: {secretName: old}}
  status: {observedGeneration: 1, epoch: 1, vdl: 0/2000000, primary: demo-compute-1, computeGeneration: 1, computeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555, import: {id: import//11111111-2222-3333-4444-555555555555, direction: Import, method: Logical, phase: Checking, request: "//Follow/1", answeredRequest: "//Follow/1", secretName: old, volumeId: 11111111-2222-3333-4444-555555555555, since: "2026-01-02T03:04:00Z"}}
storage: [{index: 0, state: complete}]
compute: [{state: ready, import: {id: import//11111111-2222-3333-4444-555555555555, request: "//Follow/1", server: "postgresql://admin@old:5432/postgres", phase: Refused, refusal: The check has failed., findings: [{blocks: true, problem: The source has wal_level = replica., fix: Set it to logical.}]}}]
