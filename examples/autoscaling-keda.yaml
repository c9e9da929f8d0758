# One to five read replicas, one for every eight sessions that run a statement. It needs KEDA, and the Prometheus operator for the
# PodMonitor. The manifest has no spec.replicas, because each apply would undo the autoscaler's work.
apiVersion: redoubt.dev/v1alpha1
kind: DatabaseCluster
metadata:
  name: reports
spec:
  monitoring: {podMonitor: true}
  storage:
    copies: 3
    size: 10Gi
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: reports
spec:
  scaleTargetRef: {apiVersion: redoubt.dev/v1alpha1, kind: DatabaseCluster, name: reports}
  minReplicaCount: 1 # without a replica, reports-ro refuses clients, and nothing would ask for one
  maxReplicaCount: 5
  triggers:
    - type: prometheus
      metadata:
        serverAddress: http://prometheus-operated.monitoring.svc:9090
        threshold: "8"
        # The sum over the replicas: only a primary has redoubt_ready 1. Write your namespace.
        query: |
          sum(avg_over_time(redoubt_active_sessions{namespace="default", redoubt_cluster="reports"}[2m])
            and on (namespace, pod) redoubt_ready == 0)
