steps:
  - 'create Pod demo-compute-2: the compute pod was killed by signal 9 (exit status 137)'
objects:
  - apiVersion: v1
    automountServiceAccountToken: false
    kind: ServiceAccount
    metadata:
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: demo
      name: demo
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: demo
          uid: 11111111-2222-3333-4444-555555555555
  - apiVersion: v1
    data:
      tls.crt: a2VwdA==
      tls.key: a2VwdA==
    kind: Secret
    metadata:
      annotations:
        redoubt.dev/renew-at: 2026-02-03T04:05:06Z
        argocd.argoproj.io/compare-options: IgnoreExtraneous
        argocd.argoproj.io/sync-options: Prune=false,Delete=false
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: demo
      name: demo-ca
      namespace: default
    type: kubernetes.io/tls
  - apiVersion: v1
    data:
      ca.crt: a2VwdA==
      compute.crt: a2VwdA==
      compute.key: a2VwdA==
      server.crt: a2VwdA==
      server.key: a2VwdA==
      storage.crt: a2VwdA==
      storage.key: a2VwdA==
    kind: Secret
    metadata:
      annotations:
        redoubt.dev/signer: 069ff573b4f19e9f
        redoubt.dev/renew-at: 2026-02-03T04:05:06Z
        argocd.argoproj.io/compare-options: IgnoreExtraneous
        argocd.argoproj.io/sync-options: Prune=false,Delete=false
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: demo
      name: demo-tls
      namespace: default
    type: Opaque
  - apiVersion: v1
    data:
      username: cG9zdGdyZXM=
      password: a2VwdA==
      host: ZGVtby1ydy5kZWZhdWx0LnN2Yw==
      port: NTQzMg==
      dbname: cG9zdGdyZXM=
      uri: cG9zdGdyZXNxbDovL3Bvc3RncmVzOmtlcHRAZGVtby1ydy5kZWZhdWx0LnN2Yzo1NDMyL3Bvc3RncmVzP3NzbG1vZGU9cmVxdWlyZQ==
      jdbc-uri: amRiYzpwb3N0Z3Jlc3FsOi8vZGVtby1ydy5kZWZhdWx0LnN2Yzo1NDMyL3Bvc3RncmVzP3VzZXI9cG9zdGdyZXMmcGFzc3dvcmQ9a2VwdCZzc2xtb2RlPXJlcXVpcmU=
      ca.crt: a2VwdA==
    kind: Secret
    metadata:
      annotations:
        argocd.argoproj.io/compare-options: IgnoreExtraneous
        argocd.argoproj.io/sync-options: Prune=false,Delete=false
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: demo
      name: demo-superuser
      namespace: default
    type: kubernetes.io/basic-auth
  - apiVersion: v1
    data:
      username: YXBw
      password: a2VwdA==
      host: ZGVtby1ydy5kZWZhdWx0LnN2Yw==
      port: NTQzMg==
      dbname: YXBw
      uri: cG9zdGdyZXNxbDovL2FwcDprZXB0QGRlbW8tcncuZGVmYXVsdC5zdmM6NTQzMi9hcHA/c3NsbW9kZT1yZXF1aXJl
      jdbc-uri: amRiYzpwb3N0Z3Jlc3FsOi8vZGVtby1ydy5kZWZhdWx0LnN2Yzo1NDMyL2FwcD91c2VyPWFwcCZwYXNzd29yZD1rZXB0JnNzbG1vZGU9cmVxdWlyZQ==
      ca.crt: a2VwdA==
    kind: Secret
    metadata:
      annotations:
        argocd.argoproj.io/compare-options: IgnoreExtraneous
        argocd.argoproj.io/sync-options: Prune=false,Delete=false
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: demo
      name: demo-app
      namespace: default
    type: kubernetes.io/basic-auth
  - apiVersion: v1
    data:
      parameters.conf: >
        password_encryption = 'scram-sha-256'
      cache-size: "10240"
      pg_hba.conf: >
        local all         all               trust

        local replication all               trust

        host  all         all  0.0.0.0/0    scram-sha-256

        host  all         all  ::/0         scram-sha-256
      history-pod.json: '{"metadata":{"annotations":{"redoubt.dev/cache-size":"1024","cluster-autoscaler.kubernetes.io/safe-to-evict":"false","karpenter.sh/do-not-disrupt":"true"},"labels":{"app.kubernetes.io/name":"redoubt","app.kubernetes.io/instance":"demo","app.kubernetes.io/managed-by":"redoubt-operator","redoubt.dev/history-of":"demo","app.kubernetes.io/component":"history","redoubt.dev/role":"history","redoubt.dev/volume":"11111111-2222-3333-4444-555555555555"},"namespace":"default","ownerReferences":[{"apiVersion":"redoubt.dev/v1alpha1","controller":true,"kind":"DatabaseCluster","name":"demo","uid":"11111111-2222-3333-4444-555555555555"}]},"spec":{"activeDeadlineSeconds":86400,"automountServiceAccountToken":false,"containers":[{"command":["/bin/sh","-c","[ -x /redoubt/history.sh ] || exit 5; exec /redoubt/history.sh wait /tmp"],"env":[{"name":"POD_IP","valueFrom":{"fieldRef":{"apiVersion":"v1","fieldPath":"status.podIP"}}},{"name":"REDOUBT_VOLUME","value":"11111111-2222-3333-4444-555555555555"},{"name":"REDOUBT_COPIES","value":"6"},{"name":"REDOUBT_WRITE_QUORUM","value":"4"},{"name":"REDOUBT_READ_QUORUM","value":"3"},{"name":"REDOUBT_GROUPS","value":"1"},{"name":"REDOUBT_PG_VERSION","value":"17"},{"name":"REDOUBT_SEGMENTS","value":"storage-0=https://demo-storage-0.demo-storage.default.svc:7000,storage-1=https://demo-storage-1.demo-storage.default.svc:7000,storage-2=https://demo-storage-2.demo-storage.default.svc:7000,storage-3=https://demo-storage-3.demo-storage.default.svc:7000,storage-4=https://demo-storage-4.demo-storage.default.svc:7000,storage-5=https://demo-storage-5.demo-storage.default.svc:7000"},{"name":"REDOUBT_TLS_DIR","value":"/etc/redoubt/tls"},{"name":"DOTNET_EnableDiagnostics","value":"0"},{"name":"REDOUBT_NAME","valueFrom":{"fieldRef":{"apiVersion":"v1","fieldPath":"metadata.name"}}},{"name":"REDOUBT_HTTP_LISTEN","value":"$(POD_IP):7101"},{"name":"REDOUBT_PG_BIN","value":"/usr/lib/postgresql/17/bin"},{"name":"REDOUBT_SHIM","value":"/redoubt/pgshim.so"},{"name":"REDOUBT_PORT","value":"5432"},{"name":"REDOUBT_LISTEN_ADDRESSES","value":"$(POD_IP),127.0.0.1"},{"name":"REDOUBT_PARAMETERS_FILE","value":"/etc/redoubt/postgres/parameters.conf"},{"name":"REDOUBT_HBA_FILE","value":"/etc/redoubt/postgres/pg_hba.conf"},{"name":"REDOUBT_CACHE_SIZE_MB","value":"64"},{"name":"REDOUBT_DATA_DIR","value":"/var/lib/redoubt"},{"name":"REDOUBT_DISK_SIZE_FILE","value":"/etc/redoubt/pod/cache-size"},{"name":"REDOUBT_HISTORY_LIVE_HOST","value":"demo-rw.default.svc"},{"name":"REDOUBT_HISTORY_LIVE_PORT","value":"5432"},{"name":"REDOUBT_HISTORY_LIVE_PASSWORD_FILE","value":"/etc/redoubt/live/password"},{"name":"REDOUBT_HISTORY_LIVE_TLS_DIR","value":"/etc/redoubt/live"},{"name":"REDOUBT_HISTORY_DATABASE","value":"app"},{"name":"REDOUBT_HISTORY_LIVE_CA_FILE","value":"/etc/redoubt/live/ca.crt"}],"image":"redoubt-compute:1-pg17","imagePullPolicy":"IfNotPresent","name":"compute","resources":{"limits":{"memory":"1Gi","ephemeral-storage":"10Gi"},"requests":{"cpu":"100m","memory":"256Mi","ephemeral-storage":"512Mi"}},"securityContext":{"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true,"runAsNonRoot":true,"seccompProfile":{"type":"RuntimeDefault"}},"terminationMessagePolicy":"FallbackToLogsOnError","volumeMounts":[{"mountPath":"/var/lib/redoubt","name":"cache"},{"mountPath":"/etc/redoubt/postgres","name":"config","readOnly":true},{"mountPath":"/etc/redoubt/tls","name":"tls","readOnly":true},{"mountPath":"/etc/redoubt/pod","name":"pod","readOnly":true},{"mountPath":"/tmp","name":"tmp"},{"mountPath":"/dev/shm","name":"shm"},{"mountPath":"/etc/redoubt/live","name":"history-live","readOnly":true}]}],"enableServiceLinks":false,"restartPolicy":"Never","securityContext":{"fsGroup":10001,"fsGroupChangePolicy":"OnRootMismatch","runAsGroup":10001,"runAsNonRoot":true,"runAsUser":10001,"seccompProfile":{"type":"RuntimeDefault"}},"serviceAccountName":"demo","terminationGracePeriodSeconds":30,"volumes":[{"emptyDir":{},"name":"cache"},{"configMap":{"defaultMode":292,"name":"demo-postgres"},"name":"config"},{"name":"tls","secret":{"defaultMode":288,"items":[{"key":"ca.crt","path":"ca.crt"},{"key":"compute.crt","path":"tls.crt"},{"key":"compute.key","path":"tls.key"}],"secretName":"demo-tls"}},{"downwardAPI":{"defaultMode":292,"items":[{"fieldRef":{"fieldPath":"metadata.annotations[\u0027redoubt.dev/cache-size\u0027]"},"path":"cache-size"}]},"name":"pod"},{"emptyDir":{},"name":"tmp"},{"emptyDir":{"medium":"Memory"},"name":"shm"},{"name":"history-live","secret":{"defaultMode":288,"items":[{"key":"password","path":"password"},{"key":"ca.crt","path":"ca.crt"}],"secretName":"demo-superuser"}}]}}'
    kind: ConfigMap
    metadata:
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: demo
        app.kubernetes.io/component: compute
        redoubt.dev/role: compute
      name: demo-postgres
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: demo
          uid: 11111111-2222-3333-4444-555555555555
  - apiVersion: v1
    kind: Service
    metadata:
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: demo
        app.kubernetes.io/component: storage
        redoubt.dev/role: storage
      name: demo-storage
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: demo
          uid: 11111111-2222-3333-4444-555555555555
    spec:
      clusterIP: None
      ports:
        - appProtocol: tcp
          name: grpc
          port: 7000
          protocol: TCP
          targetPort: grpc
        - name: http
          port: 7001
          protocol: TCP
          targetPort: http
      publishNotReadyAddresses: true
      selector:
        redoubt.dev/cluster: demo
        redoubt.dev/role: storage
      type: ClusterIP
  - apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata:
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: demo
        app.kubernetes.io/component: storage
        redoubt.dev/role: storage
      name: demo-storage
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: demo
          uid: 11111111-2222-3333-4444-555555555555
    spec:
      minAvailable: 5
      selector:
        matchLabels:
          redoubt.dev/cluster: demo
          redoubt.dev/role: storage
      unhealthyPodEvictionPolicy: AlwaysAllow
  - apiVersion: networking.k8s.io/v1
    kind: NetworkPolicy
    metadata:
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: demo
        app.kubernetes.io/component: storage
        redoubt.dev/role: storage
      name: demo-storage
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: demo
          uid: 11111111-2222-3333-4444-555555555555
    spec:
      ingress:
        - from:
            - podSelector:
                matchLabels:
                  redoubt.dev/cluster: demo
            - podSelector:
                matchLabels:
                  redoubt.dev/source: demo
            - namespaceSelector:
                matchLabels:
                  kubernetes.io/metadata.name: redoubt-system
              podSelector:
                matchLabels:
                  app.kubernetes.io/name: redoubt-operator
            - podSelector:
                matchLabels:
                  redoubt.dev/history-of: demo
          ports:
            - port: 7000
              protocol: TCP
        - from:
            - namespaceSelector:
                matchLabels:
                  kubernetes.io/metadata.name: redoubt-system
              podSelector:
                matchLabels:
                  app.kubernetes.io/name: redoubt-operator
          ports:
            - port: 7001
              protocol: TCP
      podSelector:
        matchLabels:
          redoubt.dev/cluster: demo
          app.kubernetes.io/component: storage
      policyTypes:
        - Ingress
  - apiVersion: networking.k8s.io/v1
    kind: NetworkPolicy
    metadata:
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: demo
        app.kubernetes.io/component: compute
        redoubt.dev/role: compute
      name: demo-compute
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: demo
          uid: 11111111-2222-3333-4444-555555555555
    spec:
      ingress:
        - ports:
            - port: 5432
              protocol: TCP
        - from:
            - namespaceSelector:
                matchLabels:
                  kubernetes.io/metadata.name: redoubt-system
              podSelector:
                matchLabels:
                  app.kubernetes.io/name: redoubt-operator
          ports:
            - port: 7101
              protocol: TCP
      podSelector:
        matchLabels:
          redoubt.dev/cluster: demo
          app.kubernetes.io/component: compute
      policyTypes:
        - Ingress
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      annotations:
        argocd.argoproj.io/compare-options: IgnoreExtraneous
        argocd.argoproj.io/sync-options: Prune=false,Delete=false
        redoubt.dev/has-database: yes
        redoubt.dev/origin-v1: none
        redoubt.dev/spec-size: "10737418240"
        redoubt.dev/node: w1
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: demo
        app.kubernetes.io/component: storage
        redoubt.dev/role: storage
        redoubt.dev/index: "0"
        redoubt.dev/volume: 11111111-2222-3333-4444-555555555555
        redoubt.dev/shape: copies-6.groups-1.pg-17
        redoubt.dev/zone: a
      name: demo-storage-0
      namespace: default
    spec:
      accessModes:
        - ReadWriteOnce
      resources:
        requests:
          storage: 10Gi
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      annotations:
        argocd.argoproj.io/compare-options: IgnoreExtraneous
        argocd.argoproj.io/sync-options: Prune=false,Delete=false
        redoubt.dev/has-database: yes
        redoubt.dev/origin-v1: none
        redoubt.dev/spec-size: "10737418240"
        redoubt.dev/node: w2
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: demo
        app.kubernetes.io/component: storage
        redoubt.dev/role: storage
        redoubt.dev/index: "1"
        redoubt.dev/volume: 11111111-2222-3333-4444-555555555555
        redoubt.dev/shape: copies-6.groups-1.pg-17
        redoubt.dev/zone: b
      name: demo-storage-1
      namespace: default
    spec:
      accessModes:
        - ReadWriteOnce
      resources:
        requests:
          storage: 10Gi
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      annotations:
        argocd.argoproj.io/compare-options: IgnoreExtraneous
        argocd.argoproj.io/sync-options: Prune=false,Delete=false
        redoubt.dev/has-database: yes
        redoubt.dev/origin-v1: none
        redoubt.dev/spec-size: "10737418240"
        redoubt.dev/node: w3
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: demo
        app.kubernetes.io/component: storage
        redoubt.dev/role: storage
        redoubt.dev/index: "2"
        redoubt.dev/volume: 11111111-2222-3333-4444-555555555555
        redoubt.dev/shape: copies-6.groups-1.pg-17
        redoubt.dev/zone: c
      name: demo-storage-2
      namespace: default
    spec:
      accessModes:
        - ReadWriteOnce
      resources:
        requests:
          storage: 10Gi
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      annotations:
        argocd.argoproj.io/compare-options: IgnoreExtraneous
        argocd.argoproj.io/sync-options: Prune=false,Delete=false
        redoubt.dev/has-database: yes
        redoubt.dev/origin-v1: none
        redoubt.dev/spec-size: "10737418240"
        redoubt.dev/node: w1
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: demo
        app.kubernetes.io/component: storage
        redoubt.dev/role: storage
        redoubt.dev/index: "3"
        redoubt.dev/volume: 11111111-2222-3333-4444-555555555555
        redoubt.dev/shape: copies-6.groups-1.pg-17
        redoubt.dev/zone: a
      name: demo-storage-3
      namespace: default
    spec:
      accessModes:
        - ReadWriteOnce
      resources:
        requests:
          storage: 10Gi
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      annotations:
        argocd.argoproj.io/compare-options: IgnoreExtraneous
        argocd.argoproj.io/sync-options: Prune=false,Delete=false
        redoubt.dev/has-database: yes
        redoubt.dev/origin-v1: none
        redoubt.dev/spec-size: "10737418240"
        redoubt.dev/node: w2
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: demo
        app.kubernetes.io/component: storage
        redoubt.dev/role: storage
        redoubt.dev/index: "4"
        redoubt.dev/volume: 11111111-2222-3333-4444-555555555555
        redoubt.dev/shape: copies-6.groups-1.pg-17
        redoubt.dev/zone: b
      name: demo-storage-4
      namespace: default
    spec:
      accessModes:
        - ReadWriteOnce
      resources:
        requests:
          storage: 10Gi
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      annotations:
        argocd.argoproj.io/compare-options: IgnoreExtraneous
        argocd.argoproj.io/sync-options: Prune=false,Delete=false
        redoubt.dev/has-database: yes
        redoubt.dev/origin-v1: none
        redoubt.dev/spec-size: "10737418240"
        redoubt.dev/node: w3
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: demo
        app.kubernetes.io/component: storage
        redoubt.dev/role: storage
        redoubt.dev/index: "5"
        redoubt.dev/volume: 11111111-2222-3333-4444-555555555555
        redoubt.dev/shape: copies-6.groups-1.pg-17
        redoubt.dev/zone: c
      name: demo-storage-5
      namespace: default
    spec:
      accessModes:
        - ReadWriteOnce
      resources:
        requests:
          storage: 10Gi
  - apiVersion: v1
    kind: Pod
    metadata:
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict: "true"
        redoubt.dev/spec-hash: 3ceeef6e902dbb4f
        redoubt.dev/turn: "2"
        redoubt.dev/attempt: "0"
        redoubt.dev/silences: "0"
        redoubt.dev/config-hash: b5e148f5950347d2
        redoubt.dev/start-config-hash: b5e148f5950347d2
        redoubt.dev/secrets-hash: bc92c634910359af
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: demo
        app.kubernetes.io/component: compute
        redoubt.dev/role: compute
        redoubt.dev/pod: demo-compute-2
        redoubt.dev/reachable: yes
      name: demo-compute-2
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: demo
          uid: 11111111-2222-3333-4444-555555555555
    spec:
      automountServiceAccountToken: false
      containers:
        - command:
            - /redoubt/Redoubt.Compute
          env:
            - name: POD_IP
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: status.podIP
            - name: REDOUBT_VOLUME
              value: 11111111-2222-3333-4444-555555555555
            - name: REDOUBT_COPIES
              value: "6"
            - name: REDOUBT_WRITE_QUORUM
              value: "4"
            - name: REDOUBT_READ_QUORUM
              value: "3"
            - name: REDOUBT_GROUPS
              value: "1"
            - name: REDOUBT_PG_VERSION
              value: "17"
            - name: REDOUBT_SEGMENTS
              value: storage-0=https://demo-storage-0.demo-storage.default.svc:7000,storage-1=https://demo-storage-1.demo-storage.default.svc:7000,storage-2=https://demo-storage-2.demo-storage.default.svc:7000,storage-3=https://demo-storage-3.demo-storage.default.svc:7000,storage-4=https://demo-storage-4.demo-storage.default.svc:7000,storage-5=https://demo-storage-5.demo-storage.default.svc:7000
            - name: REDOUBT_TLS_DIR
              value: /etc/redoubt/tls
            - name: REDOUBT_LOG_FORMAT
              value: json
            - name: DOTNET_EnableDiagnostics
              value: "0"
            - name: REDOUBT_NAME
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.name
            - name: REDOUBT_ROLE_FILE
              value: /etc/redoubt/pod/role
            - name: REDOUBT_DATA_DIR
              value: /var/lib/redoubt/data
            - name: REDOUBT_HTTP_LISTEN
              value: $(POD_IP):7101
            - name: REDOUBT_PG_BIN
              value: /usr/lib/postgresql/17/bin
            - name: REDOUBT_SHIM
              value: /redoubt/pgshim.so
            - name: REDOUBT_PORT
              value: "5432"
            - name: REDOUBT_LISTEN_ADDRESSES
              value: $(POD_IP),127.0.0.1
            - name: REDOUBT_PARAMETERS_FILE
              value: /etc/redoubt/postgres/parameters.conf
            - name: REDOUBT_HBA_FILE
              value: /etc/redoubt/postgres/pg_hba.conf
            - name: REDOUBT_SERVER_TLS_DIR
              value: /etc/redoubt/server-tls
            - name: REDOUBT_SUPERUSER_PASSWORD_FILE
              value: /etc/redoubt/superuser/password
            - name: REDOUBT_APP_DATABASE
              value: app
            - name: REDOUBT_APP_USER
              value: app
            - name: REDOUBT_APP_PASSWORD_FILE
              value: /etc/redoubt/app/password
            - name: REDOUBT_DECLARED_FILE
              value: /etc/redoubt/postgres/declared.json
            - name: REDOUBT_ROLE_PASSWORDS_DIR
              value: /etc/redoubt/roles
            - name: REDOUBT_CACHE_SIZE_MB
              value: "64"
            - name: REDOUBT_DISK_SIZE_FILE
              value: /etc/redoubt/postgres/cache-size
            - name: REDOUBT_VOLUME_EXISTS
              value: "1"
            - name: REDOUBT_GATEWAY_FILE
              value: /etc/redoubt/postgres/gateway.json
            - name: REDOUBT_TURN_FILE
              value: /etc/redoubt/pod/turn
            - name: REDOUBT_CLUSTER_UID
              value: 11111111-2222-3333-4444-555555555555
            - name: REDOUBT_DISK_KEEP_FREE_PERCENT
              value: "20"
            - name: REDOUBT_NAMESPACE
              value: default
            - name: REDOUBT_POD_NAMESPACE
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.namespace
            - name: REDOUBT_ZONE_FILE
              value: /etc/redoubt/zone/name
          image: redoubt-compute:1-pg17
          imagePullPolicy: IfNotPresent
          livenessProbe:
            failureThreshold: 12
            httpGet:
              path: /healthz
              port: http
              scheme: HTTP
            periodSeconds: 10
            timeoutSeconds: 10
          name: compute
          ports:
            - containerPort: 5432
              name: postgres
              protocol: TCP
            - containerPort: 7101
              name: http
              protocol: TCP
          readinessProbe:
            failureThreshold: 3
            httpGet:
              path: /readyz
              port: http
              scheme: HTTP
            periodSeconds: 1
            timeoutSeconds: 3
          resources:
            requests:
              ephemeral-storage: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
            runAsNonRoot: true
            seccompProfile:
              type: RuntimeDefault
          startupProbe:
            failureThreshold: 300
            httpGet:
              path: /healthz
              port: http
              scheme: HTTP
            periodSeconds: 1
            timeoutSeconds: 2
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - mountPath: /var/lib/redoubt
              name: cache
            - mountPath: /etc/redoubt/postgres
              name: config
              readOnly: true
            - mountPath: /etc/redoubt/tls
              name: tls
              readOnly: true
            - mountPath: /etc/redoubt/server-tls
              name: server-tls
              readOnly: true
            - mountPath: /etc/redoubt/superuser
              name: superuser
              readOnly: true
            - mountPath: /etc/redoubt/app
              name: app
              readOnly: true
            - mountPath: /etc/redoubt/roles
              name: roles
              readOnly: true
            - mountPath: /etc/redoubt/pod
              name: pod
              readOnly: true
            - mountPath: /tmp
              name: tmp
            - mountPath: /dev/shm
              name: shm
            - mountPath: /etc/redoubt/zone
              name: redoubt-zone
              readOnly: true
      enableServiceLinks: false
      restartPolicy: Never
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: demo
      terminationGracePeriodSeconds: 60
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              redoubt.dev/cluster: demo
              app.kubernetes.io/component: compute
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
        - labelSelector:
            matchLabels:
              redoubt.dev/cluster: demo
              app.kubernetes.io/component: compute
          maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
      volumes:
        - emptyDir: {}
          name: cache
        - configMap:
            defaultMode: 292
            name: demo-postgres
          name: config
        - name: tls
          secret:
            defaultMode: 288
            items:
              - key: ca.crt
                path: ca.crt
              - key: compute.crt
                path: tls.crt
              - key: compute.key
                path: tls.key
            secretName: demo-tls
        - name: server-tls
          secret:
            defaultMode: 288
            items:
              - key: ca.crt
                path: ca.crt
              - key: server.crt
                path: tls.crt
              - key: server.key
                path: tls.key
            secretName: demo-tls
        - name: superuser
          secret:
            defaultMode: 288
            items:
              - key: password
                path: password
            secretName: demo-superuser
        - name: app
          secret:
            defaultMode: 288
            items:
              - key: password
                path: password
            secretName: demo-app
        - name: roles
          secret:
            defaultMode: 288
            optional: true
            secretName: demo-roles
        - downwardAPI:
            defaultMode: 292
            items:
              - fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.labels['redoubt.dev/role']
                path: role
              - fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.annotations['redoubt.dev/turn']
                path: turn
          name: pod
        - emptyDir:
            sizeLimit: 1Gi
          name: tmp
        - emptyDir:
            medium: Memory
          name: shm
        - downwardAPI:
            defaultMode: 292
            items:
              - fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.annotations['redoubt.dev/zone']
                path: name
          name: redoubt-zone
  - apiVersion: v1
    kind: Service
    metadata:
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: demo
        app.kubernetes.io/component: compute
        redoubt.dev/role: compute
      name: demo-rw
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: demo
          uid: 11111111-2222-3333-4444-555555555555
    spec:
      ports:
        - appProtocol: tcp
          name: postgres
          port: 5432
          protocol: TCP
          targetPort: postgres
      publishNotReadyAddresses: true
      selector:
        redoubt.dev/cluster: demo
        redoubt.dev/role: compute
        redoubt.dev/pod: demo-compute-2
      type: ClusterIP
  - apiVersion: v1
    kind: Service
    metadata:
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: demo
        app.kubernetes.io/component: compute
        redoubt.dev/role: compute
      name: demo-ro
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: demo
          uid: 11111111-2222-3333-4444-555555555555
    spec:
      ports:
        - appProtocol: tcp
          name: postgres
          port: 5432
          protocol: TCP
          targetPort: postgres
      selector:
        redoubt.dev/cluster: demo
        redoubt.dev/role: replica
        redoubt.dev/fresh: yes
      type: ClusterIP
  - apiVersion: v1
    kind: Service
    metadata:
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: demo
        app.kubernetes.io/component: compute
        redoubt.dev/role: compute
      name: demo-r
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: demo
          uid: 11111111-2222-3333-4444-555555555555
    spec:
      ports:
        - appProtocol: tcp
          name: postgres
          port: 5432
          protocol: TCP
          targetPort: postgres
      selector:
        redoubt.dev/cluster: demo
        app.kubernetes.io/component: compute
        redoubt.dev/reachable: yes
      type: ClusterIP
  - apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata:
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: demo
        app.kubernetes.io/component: replica
        redoubt.dev/role: replica
      name: demo-replica
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: demo
          uid: 11111111-2222-3333-4444-555555555555
    spec:
      minAvailable: 0
      selector:
        matchLabels:
          redoubt.dev/cluster: demo
          app.kubernetes.io/component: compute
      unhealthyPodEvictionPolicy: AlwaysAllow
events: []
status:
  phase: Recovering
  message: Starting PostgreSQL in demo-compute-2
  observedGeneration: 1
  conditions:
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Starting PostgreSQL in demo-compute-2
      observedGeneration: 1
      reason: Recovering
      status: "False"
      type: Ready
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: PostgreSQL has not validated the parameters yet
      observedGeneration: 1
      reason: NotJudged
      status: Unknown
      type: ParametersValid
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Every group has a write quorum
      observedGeneration: 1
      reason: QuorumReached
      status: "True"
      type: WriteQuorum
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: All segments are complete
      observedGeneration: 1
      reason: AllComplete
      status: "True"
      type: StorageHealthy
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Starting PostgreSQL in demo-compute-2
      observedGeneration: 1
      reason: Reconciling
      status: "True"
      type: Progressing
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Starting PostgreSQL in demo-compute-2
      observedGeneration: 1
      reason: NotReady
      status: "True"
      type: Degraded
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The cluster survives the loss of a zone
      observedGeneration: 1
      reason: SurvivesZone
      status: "True"
      type: FaultTolerant
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Starting PostgreSQL in demo-compute-2
      observedGeneration: 1
      reason: Recovering
      status: "True"
      type: Reconciling
  volumeId: 11111111-2222-3333-4444-555555555555
  epoch: 1
  vdl: 0/1F00000
  primary: demo-compute-2
  computeGeneration: 2
  computeImage: redoubt-compute:1-pg17
  lastGoodComputeImage: redoubt-compute:1-pg17
  storageImage: redoubt:1
  storageSize: 10Gi
  copies: 6
  postgresVersion: 17
  service: demo-rw
  replicas: 0
  selector: redoubt.dev/cluster=demo,redoubt.dev/role=replica
  replicasReady: 0/0
  survives: Zone
  segmentsReady: 6/6
  segments:
    - name: demo-storage-0
      group: 0
      zone: a
      node: w1
      state: complete
      scl: 0/2000000
      appliedLsn: 0/1F00000
    - name: demo-storage-1
      group: 0
      zone: b
      node: w2
      state: complete
      scl: 0/2000000
      appliedLsn: 0/1F00000
    - name: demo-storage-2
      group: 0
      zone: c
      node: w3
      state: complete
      scl: 0/2000000
      appliedLsn: 0/1F00000
    - name: demo-storage-3
      group: 0
      zone: a
      node: w1
      state: complete
      scl: 0/2000000
      appliedLsn: 0/1F00000
    - name: demo-storage-4
      group: 0
      zone: b
      node: w2
      state: complete
      scl: 0/2000000
      appliedLsn: 0/1F00000
    - name: demo-storage-5
      group: 0
      zone: c
      node: w3
      state: complete
      scl: 0/2000000
      appliedLsn: 0/1F00000
