# A database that sleeps when it is idle. Connect through the Service preview-gateway, to which the Secret preview-app leads.
# After five idle minutes PostgreSQL stops, and an hour later its pod goes. Sessions stay open, and their next statement wakes it.
apiVersion: redoubt.dev/v1alpha1
kind: DatabaseCluster
metadata:
  name: preview
spec:
  sleepAfter: 5m
  gateway:
    releasePodAfter: 1h
  storage:
    copies: 1
    size: 1Gi
