# Storage nodes that many clusters share, and a cluster that has no volume of its own, and no pod while it sleeps.
# A cluster in one of the listed namespaces writes the pool as NAMESPACE/shared.
apiVersion: redoubt.dev/v1alpha1
kind: StoragePool
metadata:
  name: shared
spec:
  nodes: 3
  size: 20Gi
  namespaces: [team-a]
  resources:
    requests: {cpu: 100m, memory: 512Mi}
---
apiVersion: redoubt.dev/v1alpha1
kind: DatabaseCluster
metadata:
  name: tenant
spec:
  compute:
    resources:
      requests: {cpu: 200m, memory: 256Mi}
  sleepAfter: 5m
  gateway:
    shared: true
    releasePodAfter: 10m
  storage:
    pool: shared
    copies: 3
    size: 2Gi
