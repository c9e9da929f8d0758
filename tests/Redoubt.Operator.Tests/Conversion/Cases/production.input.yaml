# Source: shop/templates/empty.yaml
---
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata:
  name: &name shop
  namespace: default
  labels: {team: sales, app.kubernetes.io/managed-by: Helm}
  annotations: {helm.sh/resource-policy: keep, cnpg.io/skipWalArchiving: disabled}
spec:
  description: Orders and customers
  instances: 3
  imageName: registry.example.com:5000/postgis:17.5-3.5@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
  imagePullSecrets: [{name: registry}]
  enableSuperuserAccess: true
  superuserSecret: {name: shop-admin}
  primaryUpdateMethod: switchover
  surprise: {nested: [1, 2]}
  inheritedMetadata:
    labels: {cost-centre: "0410", app.kubernetes.io/part-of: shop, app.kubernetes.io/name: postgres}
    annotations: {example.com/template: "{{ .Data.key }}"}
  bootstrap:
    initdb:
      database: orders
      owner: seller
      secret: {name: seller-login}
      localeProvider: icu
      icuLocale: de-DE
      postInitApplicationSQL: [CREATE TABLE first (id int)]
      postInitTemplateSQL: [CREATE EXTENSION postgis]
  postgresql:
    parameters:
      max_connections: "300"
      huge_pages: "off"
      pgaudit.log: ddl
      wal_log_hints: "on"
    shared_preload_libraries: [pg_cron, pg_failover_slots]
    pg_hba:
      - local all all peer
      - hostssl all analyst all cert
      - hostssl all all 10.244.0.0/16 scram-sha-256
      - host all all all reject
    synchronous: {method: any, number: 1}
  certificates:
    serverAltDNSNames: [shop.example.com]
  storage: &volume {size: 100Gi, storageClass: fast}
  walStorage:
    <<: *volume
    size: 10Gi
  resources:
    requests: {cpu: 2, memory: 4Gi}
    limits: {memory: 4Gi}
  env:
    - {name: TZ, value: Europe/Berlin}
  projectedVolumeTemplate:
    sources: [{configMap: {name: dictionaries}}]
  priorityClassName: databases
  affinity:
    podAntiAffinityType: required
    nodeSelector: {pool: databases}
    tolerations: [{key: databases, operator: Exists, effect: NoExecute, tolerationSeconds: 60}]
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: topology.kubernetes.io/zone
      whenUnsatisfiable: DoNotSchedule
      labelSelector: {matchLabels: {cnpg.io/cluster: *name}}
  managed:
    services:
      additional:
        - selectorType: rw
          serviceTemplate:
            metadata:
              name: shop-outside
              annotations:
                external-dns.alpha.kubernetes.io/hostname: shop.example.com
                service.beta.kubernetes.io/aws-load-balancer-scheme: internal
            spec:
              type: LoadBalancer
              loadBalancerSourceRanges: [203.0.113.0/24]
              ports: [{port: 5432, nodePort: 30432}]
  monitoring: {enablePodMonitor: true}
  plugins:
    - name: barman-cloud.cloudnative-pg.io
      isWALArchiver: true
      parameters: {barmanObjectName: backups}
---
apiVersion: barmancloud.cnpg.io/v1
kind: ObjectStore
metadata: {name: backups}
spec:
  retentionPolicy: 4w
  configuration:
    destinationPath: s3://backups/postgres/
    s3Credentials:
      accessKeyId: {name: backup-keys, key: id}
      secretAccessKey: {name: backup-keys, key: secret}
    wal: {compression: gzip, encryption: AES256}
  instanceSidecarConfiguration:
    env: [{name: AWS_REGION, value: eu-central-1}]
---
apiVersion: postgresql.cnpg.io/v1
kind: ScheduledBackup
metadata: {name: nightly}
spec: {cluster: {name: shop}, schedule: "0 0 3 * * *", method: plugin}
---
apiVersion: postgresql.cnpg.io/v1
kind: Pooler
metadata: {name: writers}
spec:
  cluster: {name: shop}
  instances: 3
  pgbouncer:
    poolMode: transaction
    parameters: {default_pool_size: "40", query_wait_timeout: "30", max_client_conn: "2000", server_lifetime: "600"}
---
apiVersion: postgresql.cnpg.io/v1
kind: Pooler
metadata: {name: readers}
spec:
  cluster: {name: shop}
  type: ro
  pgbouncer: {poolMode: session}
  serviceTemplate:
    spec: {type: NodePort}
---
apiVersion: postgresql.cnpg.io/v1
kind: Database
metadata: {name: stray}
spec: {cluster: {name: elsewhere}, name: stray, owner: app}
---
apiVersion: v1
kind: Secret
metadata: {name: seller-login}
stringData: {password: never-print-this}
