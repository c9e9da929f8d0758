# The primary's agent answers, and its PostgreSQL is frozen. The agent heals that, so the pod stays.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {storage: {copies: 3}}
  status: {observedGeneration: 1, epoch: 1, primary: demo-compute-1, computeGeneration: 1, computeImage: "redoubt-compute:1-pg17", lastGoodComputeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555}
storage:
  - {index: 0, to: 2, state: complete}
compute:
  - {state: unresponsive, message: "PostgreSQL's postmaster is stopped"}
