# A disk was lost while copies of release 33c64ee run. It becomes a member only after they are upgraded, so they do not wait for it.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {storage: {copies: 6}, images: {storage: "redoubt:2", compute: "redoubt-compute:2"}}
  status: {observedGeneration: 1, epoch: 1, vdl: 0/1F00000, primary: demo-compute-1, computeGeneration: 1, computeImage: "redoubt-compute:1-pg17", volumeId: 11111111-2222-3333-4444-555555555555}
storage: [{index: 0, state: repairing, membership: learner}, {index: 1, to: 5, state: complete, image: "redoubt:1"}]
compute: [{state: ready, image: "redoubt-compute:1-pg17"}]
