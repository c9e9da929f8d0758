# A replica's agent answers, and its PostgreSQL is frozen. The agent heals that, so the pod stays.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {replicas: 1, storage: {copies: 3}}
  status: {observedGeneration: 1, epoch: 1, vdl: 0/1F00000, primary: demo-compute-1, computeGeneration: 2, computeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555}
storage: [{index: 0, to: 2, state: complete}]
compute:
  - {state: ready}
  - {generation: 2, replica: true, state: unresponsive, message: "PostgreSQL's postmaster is stopped", node: w2, replayLsn: 0/1F00000}
