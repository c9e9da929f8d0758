# Volumes that grow by themselves, and one to five read replicas by their CPU use. It needs metrics-server, and a StorageClass that
# allows expansion. The manifest has no spec.replicas, because each apply would undo the autoscaler's work. An autoscaler leaves a
# cluster without replicas alone, so start it once: kubectl scale dbc catalog --replicas 1
apiVersion: redoubt.dev/v1alpha1
kind: DatabaseCluster
metadata:
  name: catalog
spec:
  compute:
    resources:
      requests: {cpu: 500m, memory: 1Gi} # utilization is a share of this request
      limits: {memory: 1Gi}
  storage:
    copies: 3
    size: 10Gi
    autoGrow: {limit: 500Gi, step: 25%}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: catalog
spec:
  scaleTargetRef: {apiVersion: redoubt.dev/v1alpha1, kind: DatabaseCluster, name: catalog}
  minReplicas: 1
  maxReplicas: 5
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: {type: Utilization, averageUtilization: 70}
  behavior:
    scaleDown:
      stabilizationWindowSeconds: 600 # a new replica begins with a cold cache
