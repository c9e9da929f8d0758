# A cluster and a masked branch of it. The branch has no pod until a client connects with the Secret pr-123-app.
# The script expects a table users: create that in the cluster, then reset the branch.
# The branch's data is deleted a week after its creation or last reset. Each new value of spec.reset makes it again.
apiVersion: redoubt.dev/v1alpha1
kind: DatabaseCluster
metadata:
  name: staging
spec:
  gateway: {}
  storage:
    copies: 3
    size: 20Gi
---
apiVersion: redoubt.dev/v1alpha1
kind: DatabaseBranch
metadata:
  name: pr-123
spec:
  cluster: staging
  expiresAfter: 7d
  maxSize: 2Gi
  script:
    sql: |
      UPDATE users SET email = 'user' || id || '@example.com';
  compute:
    resources:
      requests: {cpu: 100m, memory: 512Mi}
      limits: {memory: 512Mi}
