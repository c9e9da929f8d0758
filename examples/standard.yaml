# Six copies in three zones. Commits continue after the loss of a zone. No data is lost with a zone and one more copy.
# All six copies hold the WAL, and each holds half of the pages.
apiVersion: redoubt.dev/v1alpha1
kind: DatabaseCluster
metadata:
  name: orders
spec:
  postgres:
    version: 17
    parameters:
      max_connections: 200
      work_mem: 16MB
      shared_preload_libraries: pg_stat_statements
  database:
    name: orders
    owner: orders
    extensions: [pg_trgm]
  databases: # enables the metrics of the top statements of all databases
    - name: postgres
      extensions: [pg_stat_statements]
  roles:
    - name: reporting
      memberOf: [pg_read_all_data]
  compute:
    resources:
      requests: {cpu: "1", memory: 2Gi}
      limits: {memory: 2Gi}
    cacheSize: 20Gi
  storage:
    copies: 6
    pageCopies: 3
    pageShards: 2
    size: 20Gi
    resources:
      requests: {cpu: 250m, memory: 512Mi}
      limits: {memory: 1Gi}
  deletionPolicy: Retain
