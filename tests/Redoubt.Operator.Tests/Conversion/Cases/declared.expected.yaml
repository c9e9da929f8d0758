apiVersion: redoubt.dev/v1alpha1
kind: DatabaseCluster
metadata:
  name: shop-redoubt
spec:
  bootstrap:
    import:
      secretName: shop-superuser
  superuserSecret:
    name: shop-superuser
  postgres:
    version: 18
    image: registry.example.com/postgresql:18.1
    extensions:
      - name: postgis
        image:
          reference: registry.example.com/postgis:18
        ld_library_path:
          - system
    parameters:
      ssl_min_protocol_version: TLSv1.3
      wal_level: logical
      max_replication_slots: "74"
      max_worker_processes: "72"
      max_parallel_workers: "32"
  database:
    name: web-shop
    owner: web-shop
    passwordSecret:
      name: shop-login
  roles:
    - name: web-shop
      login: true
      createdb: true
    - name: readers
      login: false
      memberOf:
        - pg_read_all_data
    - name: reporting
      login: true
      inherit: false
      connectionLimit: 5
      validUntil: "2030-01-01T00:00:00Z"
      passwordSecret:
        name: reporting-login
      memberOf:
        - readers
    - name: analyst
      login: true
      disablePassword: true
    - name: etl
      login: true
      replication: true
      passwordSecret:
        name: shop-etl-password
  databases:
    - name: analytics
      owner: reporting
      connectionLimit: 30
      schemas:
        - name: geo
          owner: etl
      extensions:
        - name: postgis
          schema: geo
        - pg_trgm
    - name: legacy
  replicas: 1
  storage:
    copies: 3
    size: 20Gi
  monitoring:
    customQueriesConfigMap:
      - name: shop-queries
        key: queries.yaml
  maintenance:
    approval: Required
