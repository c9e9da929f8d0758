# The class binds at once, and has put a volume into another zone than its copy's.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {storage: {copies: 3}}
storageClasses: [{name: standard, default: true, binding: Immediate}]
storage:
  - {index: 0, state: complete}
  - {index: 1, to: 2, pod: pending, unschedulable: "0/3 nodes are available: 1 node(s) didn't match PersistentVolume's node affinity, 2 node(s) didn't match Pod's node affinity/selector."}
