apiVersion: redoubt.dev/v1alpha1
kind: DatabaseCluster
metadata:
  name: shop-redoubt
spec:
  bootstrap:
    import:
      secretName: shop-superuser
    initdb:
      locale: C
  postgres:
    version: 18
    parameters:
      ssl_min_protocol_version: TLSv1.3
      wal_level: logical
      max_replication_slots: "74"
      max_worker_processes: "72"
      max_parallel_workers: "32"
  database:
    name: app
    owner: app
    passwordSecret:
      name: shop-app
  replicas: 0
  storage:
    copies: 3
    size: 5Gi
