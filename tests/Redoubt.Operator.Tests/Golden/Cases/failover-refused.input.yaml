# The label is refused: no generation counts, the status says why, and a new pod is tried instead.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {replicas: 1, storage: {copies: 3}}
  status: {observedGeneration: 1, epoch: 1, primary: demo-compute-1, computeGeneration: 2, computeImage: "redoubt-compute:1-pg17", lastGoodComputeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555}
showRouting: true
storage:
  - {index: 0, to: 2, state: complete, writer: "demo-compute-1", writerSilentMs: 100}
compute:
  - {terminating: true}
  - {generation: 2, replica: true, state: ready, node: w2, replayLsn: 0/2000000, lagMs: 1, takesOrders: true}
refused:
  promotion: "pods \"demo-compute-2\" is forbidden: ValidatingAdmissionPolicy 'team' with binding 'team' denied request: no label team"
