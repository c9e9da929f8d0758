# A LimitRange has given the pods a default limit below their request. The server's sentence does not say where the limit is from.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec: {storage: {copies: 1, resources: {requests: {memory: 1Gi}}}}
refused:
  Pod storage: 'Pod "demo-storage-0" is invalid: spec.containers[0].resources.requests: Invalid value: "1Gi": must be less than or equal to memory limit of 256Mi'
