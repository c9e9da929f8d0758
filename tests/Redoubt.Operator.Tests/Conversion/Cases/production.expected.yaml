apiVersion: redoubt.dev/v1alpha1
kind: DatabaseCluster
metadata:
  name: shop-redoubt
  namespace: default
  labels:
    team: sales
  annotations:
    helm.sh/resource-policy: keep
    kubernetes.io/description: Orders and customers
spec:
  podMetadata:
    labels:
      cost-centre: "0410"
    annotations:
      example.com/template: '{{ .Data.key }}'
  inheritedMetadata:
    labels:
      cost-centre: "0410"
      app.kubernetes.io/part-of: shop
    annotations:
      example.com/template: '{{ .Data.key }}'
  bootstrap:
    import:
      secretName: shop-redoubt-import
    initdb:
      locale: C
      localeProvider: icu
      providerLocale: de-DE
  superuserSecret:
    name: shop-admin
  postgres:
    version: 17
    image: registry.example.com:5000/postgis:17.5-3.5@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
    parameters:
      max_connections: "300"
      huge_pages: "off"
      pgaudit.log: ddl
      ssl_min_protocol_version: TLSv1.3
      wal_level: logical
      max_replication_slots: "74"
      max_worker_processes: "72"
      max_parallel_workers: "32"
      shared_preload_libraries: pg_cron,pgaudit
    pgHBA:
      - hostssl all analyst all cert
      - hostssl all all 10.244.0.0/16 scram-sha-256
      - host all all all reject
  images:
    pullSecrets:
      - registry
  tls:
    clientCASecretName: shop-ca
    hosts:
      - shop.example.com
  database:
    name: orders
    owner: seller
    passwordSecret:
      name: seller-login
  replicas: 2
  storage:
    copies: 3
    size: 100Gi
    storageClassName: fast
    antiAffinity: Required
  compute:
    resources:
      requests:
        cpu: "2"
        memory: 4Gi
      limits:
        memory: 4Gi
    podTemplate:
      env:
        - name: TZ
          value: Europe/Berlin
      volumes:
        - name: projected
          projected:
            sources:
              - configMap:
                  name: dictionaries
      volumeMounts:
        - name: projected
          mountPath: /projected
    scheduling:
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
  scheduling:
    nodeSelector:
      pool: databases
    tolerations:
      - key: databases
        operator: Exists
        effect: NoExecute
        tolerationSeconds: 60
    priorityClassName: databases
  services:
    - name: shop-outside-redoubt
      selectorType: rw
      type: LoadBalancer
      annotations:
        service.beta.kubernetes.io/aws-load-balancer-scheme: internal
      loadBalancerSourceRanges:
        - 203.0.113.0/24
    - name: readers-redoubt
      selectorType: ro
      type: NodePort
  gateway:
    instances: 3
    pool:
      size: 40
      queueTimeout: 30s
  objectStore:
    url: s3://backups/postgres/shop-redoubt
    region: eu-central-1
    s3Credentials:
      accessKeyId:
        name: backup-keys
        key: id
      secretAccessKey:
        name: backup-keys
        key: secret
    serverSideEncryption: AES256
  retention: 28d
  monitoring:
    podMonitor: true
