# Storage nodes that many clusters share, and a cluster that has no storage pod or volume of its own.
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
  storage:
    pool: shared
    copies: 3
    size: 2Gi
