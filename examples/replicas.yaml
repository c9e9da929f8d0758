# High availability with two read replicas, spread over the zones. Write through the Service shop-rw and read through shop-ro.
# If the primary fails, a replica is promoted and a new replica starts. To scale: kubectl scale dbc shop --replicas 3
apiVersion: redoubt.dev/v1alpha1
kind: DatabaseCluster
metadata:
  name: shop
spec:
  replicas: 2
  compute:
    resources:
      requests: {cpu: 500m, memory: 1Gi}
      limits: {memory: 1Gi}
  storage:
    copies: 3
    size: 10Gi
    resources:
      requests: {cpu: 250m, memory: 512Mi}
