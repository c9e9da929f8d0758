apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: shop}
spec:
  instances: 2
  imageName: registry.example.com/postgresql:18.1
  enableSuperuserAccess: true
  primaryUpdateStrategy: supervised
  storage: {size: 20Gi}
  bootstrap:
    recovery: {source: before, database: web-shop, owner: web-shop}
  postgresql:
    extensions:
      - {name: postgis, image: {reference: "registry.example.com/postgis:18"}, ld_library_path: [system]}
      - {name: from-catalog}
  monitoring:
    customQueriesConfigMap: [{name: shop-queries, key: queries.yaml}]
  managed:
    roles:
      - {name: web-shop, login: true, createdb: true, comment: The shop, passwordSecret: {name: shop-login}}
      - {name: readers, inRoles: [pg_read_all_data]}
      - name: reporting
        login: true
        inherit: false
        connectionLimit: 5
        validUntil: "2030-01-01T00:00:00Z"
        inRoles: [readers, made_by_sql]
        passwordSecret: {name: reporting-login}
      - {name: analyst, login: true, disablePassword: true}
      - {name: password_by_sql, login: true}
      - {name: leaver, ensure: absent}
---
apiVersion: postgresql.cnpg.io/v1
kind: DatabaseRole
metadata: {name: shop-etl}
spec:
  cluster: {name: shop}
  name: etl
  login: true
  replication: true
  password: {mode: generate, duration: 720h}
---
apiVersion: postgresql.cnpg.io/v1
kind: Database
metadata: {name: analytics}
spec:
  cluster: {name: shop}
  name: analytics
  owner: reporting
  connectionLimit: 30
  encoding: UTF8
  databaseReclaimPolicy: delete
  schemas:
    - {name: geo, owner: etl}
    - {name: old, ensure: absent}
  extensions:
    - {name: postgis, schema: geo, version: 3.6.0}
    - {name: pg_trgm}
    - {name: hstore, schema: made_by_sql}
  permissions:
    connect: [{name: public, type: revoke}]
---
apiVersion: postgresql.cnpg.io/v1
kind: Database
metadata: {name: legacy}
spec: {cluster: {name: shop}, name: legacy, owner: password_by_sql}
---
apiVersion: postgresql.cnpg.io/v1
kind: Database
metadata: {name: blueprint}
spec: {cluster: {name: shop}, name: blueprint, owner: postgres, isTemplate: true}
