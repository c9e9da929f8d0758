steps:
  - 'create Secret orders-ca: orders-ca is missing'
  - 'create Secret orders-tls: orders-tls is missing'
  - 'create Secret orders-superuser: orders-superuser is missing'
  - 'create Secret orders-app: orders-app is missing'
  - 'create PersistentVolumeClaim orders-storage-0: orders-storage-0 needs a volume'
  - 'create Pod orders-storage-0: copy 0 needs a pod'
  - 'create PersistentVolumeClaim orders-storage-1: orders-storage-1 needs a volume'
  - 'create Pod orders-storage-1: copy 1 needs a pod'
  - 'create PersistentVolumeClaim orders-storage-2: orders-storage-2 needs a volume'
  - 'create Pod orders-storage-2: copy 2 needs a pod'
  - 'create PersistentVolumeClaim orders-storage-3: orders-storage-3 needs a volume'
  - 'create Pod orders-storage-3: copy 3 needs a pod'
  - 'create PersistentVolumeClaim orders-storage-4: orders-storage-4 needs a volume'
  - 'create Pod orders-storage-4: copy 4 needs a pod'
  - 'create PersistentVolumeClaim orders-storage-5: orders-storage-5 needs a volume'
  - 'create Pod orders-storage-5: copy 5 needs a pod'
objects:
  - apiVersion: v1
    automountServiceAccountToken: false
    kind: ServiceAccount
    metadata:
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
      name: orders
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: orders
          uid: 11111111-2222-3333-4444-555555555555
  - apiVersion: v1
    data:
      tls.crt: YXV0aG9yaXR5IG9yZGVycw==
      tls.key: a2V5
    kind: Secret
    metadata:
      annotations:
        redoubt.dev/renew-at: 2034-12-31T03:04:05Z
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
      name: orders-ca
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: orders
          uid: 11111111-2222-3333-4444-555555555555
    type: kubernetes.io/tls
  - apiVersion: v1
    data:
      ca.crt: YXV0aG9yaXR5IG9yZGVycw==
      storage.crt: c3RvcmFnZSBvZiAxMTExMTExMS0yMjIyLTMzMzMtNDQ0NC01NTU1NTU1NTU1NTUsIGJ5IGF1dGhvcml0eSBvcmRlcnM=
      storage.key: a2V5
      compute.crt: Y29tcHV0ZSBvZiAxMTExMTExMS0yMjIyLTMzMzMtNDQ0NC01NTU1NTU1NTU1NTUsIGJ5IGF1dGhvcml0eSBvcmRlcnM=
      compute.key: a2V5
      server.crt: b3JkZXJzLXJ3LmRlZmF1bHQuc3ZjIG9yZGVycy1ydyBvcmRlcnMtcncuZGVmYXVsdCBvcmRlcnMtcncuZGVmYXVsdC5zdmMuY2x1c3Rlci5sb2NhbCBvcmRlcnMtcm8uZGVmYXVsdC5zdmMgb3JkZXJzLXJvIG9yZGVycy1yby5kZWZhdWx0IG9yZGVycy1yby5kZWZhdWx0LnN2Yy5jbHVzdGVyLmxvY2FsIG9yZGVycy1yLmRlZmF1bHQuc3ZjIG9yZGVycy1yIG9yZGVycy1yLmRlZmF1bHQgb3JkZXJzLXIuZGVmYXVsdC5zdmMuY2x1c3Rlci5sb2NhbCBsb2NhbGhvc3QgMTI3LjAuMC4xIDo6MSwgYnkgYXV0aG9yaXR5IG9yZGVycw==
      server.key: a2V5
    kind: Secret
    metadata:
      annotations:
        redoubt.dev/signer: 39bf0bf49251287c
        redoubt.dev/renew-at: 2026-03-03T03:04:05Z
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
      name: orders-tls
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: orders
          uid: 11111111-2222-3333-4444-555555555555
    type: Opaque
  - apiVersion: v1
    data:
      username: cG9zdGdyZXM=
      password: Z2VuZXJhdGVk
      host: b3JkZXJzLXJ3LmRlZmF1bHQuc3Zj
      port: NTQzMg==
      dbname: cG9zdGdyZXM=
      uri: cG9zdGdyZXNxbDovL3Bvc3RncmVzOmdlbmVyYXRlZEBvcmRlcnMtcncuZGVmYXVsdC5zdmM6NTQzMi9wb3N0Z3Jlcz9zc2xtb2RlPXJlcXVpcmU=
      jdbc-uri: amRiYzpwb3N0Z3Jlc3FsOi8vb3JkZXJzLXJ3LmRlZmF1bHQuc3ZjOjU0MzIvcG9zdGdyZXM/dXNlcj1wb3N0Z3JlcyZwYXNzd29yZD1nZW5lcmF0ZWQmc3NsbW9kZT1yZXF1aXJl
      ca.crt: YXV0aG9yaXR5IG9yZGVycw==
    kind: Secret
    metadata:
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
      name: orders-superuser
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: orders
          uid: 11111111-2222-3333-4444-555555555555
    type: kubernetes.io/basic-auth
  - apiVersion: v1
    data:
      username: Y2xlcms=
      password: Z2VuZXJhdGVk
      host: b3JkZXJzLXJ3LmRlZmF1bHQuc3Zj
      port: NTQzMg==
      dbname: c2hvcA==
      uri: cG9zdGdyZXNxbDovL2NsZXJrOmdlbmVyYXRlZEBvcmRlcnMtcncuZGVmYXVsdC5zdmM6NTQzMi9zaG9wP3NzbG1vZGU9cmVxdWlyZQ==
      jdbc-uri: amRiYzpwb3N0Z3Jlc3FsOi8vb3JkZXJzLXJ3LmRlZmF1bHQuc3ZjOjU0MzIvc2hvcD91c2VyPWNsZXJrJnBhc3N3b3JkPWdlbmVyYXRlZCZzc2xtb2RlPXJlcXVpcmU=
      ca.crt: YXV0aG9yaXR5IG9yZGVycw==
    kind: Secret
    metadata:
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
      name: orders-app
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: orders
          uid: 11111111-2222-3333-4444-555555555555
    type: kubernetes.io/basic-auth
  - apiVersion: v1
    data:
      parameters.conf: >
        effective_cache_size = '1536MB'

        log_line_prefix = 'it''s %m'

        password_encryption = 'scram-sha-256'

        shared_buffers = '512MB'

        work_mem = '16MB'
      cache-size: "20480"
      pg_hba.conf: >
        local all         all               trust

        local replication all               trust

        host  all         all  0.0.0.0/0    scram-sha-256

        host  all         all  ::/0         scram-sha-256
      history-pod.json: '{"metadata":{"annotations":{"redoubt.dev/cache-size":"1024","cluster-autoscaler.kubernetes.io/safe-to-evict":"false","karpenter.sh/do-not-disrupt":"true"},"labels":{"app.kubernetes.io/name":"redoubt","app.kubernetes.io/instance":"orders","app.kubernetes.io/managed-by":"redoubt-operator","redoubt.dev/history-of":"orders","app.kubernetes.io/component":"history","redoubt.dev/role":"history","redoubt.dev/volume":"11111111-2222-3333-4444-555555555555"},"namespace":"default","ownerReferences":[{"apiVersion":"redoubt.dev/v1alpha1","controller":true,"kind":"DatabaseCluster","name":"orders","uid":"11111111-2222-3333-4444-555555555555"}]},"spec":{"activeDeadlineSeconds":86400,"affinity":{"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":{"nodeSelectorTerms":[{"matchExpressions":[{"key":"arch","operator":"In","values":["amd64"]}]}]}}},"automountServiceAccountToken":false,"containers":[{"command":["/bin/sh","-c","[ -x /redoubt/history.sh ] || exit 5; exec /redoubt/history.sh wait /tmp"],"env":[{"name":"POD_IP","valueFrom":{"fieldRef":{"apiVersion":"v1","fieldPath":"status.podIP"}}},{"name":"REDOUBT_VOLUME","value":"11111111-2222-3333-4444-555555555555"},{"name":"REDOUBT_COPIES","value":"6"},{"name":"REDOUBT_WRITE_QUORUM","value":"4"},{"name":"REDOUBT_READ_QUORUM","value":"3"},{"name":"REDOUBT_GROUPS","value":"2"},{"name":"REDOUBT_PG_VERSION","value":"18"},{"name":"REDOUBT_SEGMENTS","value":"storage-0=https://orders-storage-0.orders-storage.default.svc:7000,storage-1=https://orders-storage-1.orders-storage.default.svc:7000,storage-2=https://orders-storage-2.orders-storage.default.svc:7000,storage-3=https://orders-storage-3.orders-storage.default.svc:7000,storage-4=https://orders-storage-4.orders-storage.default.svc:7000,storage-5=https://orders-storage-5.orders-storage.default.svc:7000"},{"name":"REDOUBT_TLS_DIR","value":"/etc/redoubt/tls"},{"name":"DOTNET_EnableDiagnostics","value":"0"},{"name":"REDOUBT_NAME","valueFrom":{"fieldRef":{"apiVersion":"v1","fieldPath":"metadata.name"}}},{"name":"REDOUBT_HTTP_LISTEN","value":"$(POD_IP):7101"},{"name":"REDOUBT_PG_BIN","value":"/usr/lib/postgresql/18/bin"},{"name":"REDOUBT_SHIM","value":"/redoubt/pgshim.so"},{"name":"REDOUBT_PORT","value":"5432"},{"name":"REDOUBT_LISTEN_ADDRESSES","value":"$(POD_IP),127.0.0.1"},{"name":"REDOUBT_PARAMETERS_FILE","value":"/etc/redoubt/postgres/parameters.conf"},{"name":"REDOUBT_HBA_FILE","value":"/etc/redoubt/postgres/pg_hba.conf"},{"name":"REDOUBT_CACHE_SIZE_MB","value":"128"},{"name":"REDOUBT_DATA_DIR","value":"/var/lib/redoubt"},{"name":"REDOUBT_DISK_SIZE_FILE","value":"/etc/redoubt/pod/cache-size"},{"name":"REDOUBT_HISTORY_LIVE_HOST","value":"orders-rw.default.svc"},{"name":"REDOUBT_HISTORY_LIVE_PORT","value":"5432"},{"name":"REDOUBT_HISTORY_LIVE_PASSWORD_FILE","value":"/etc/redoubt/live/password"},{"name":"REDOUBT_HISTORY_LIVE_TLS_DIR","value":"/etc/redoubt/live"},{"name":"REDOUBT_HISTORY_DATABASE","value":"shop"},{"name":"REDOUBT_HISTORY_LIVE_CA_FILE","value":"/etc/redoubt/live/ca.crt"}],"image":"redoubt-compute:1-pg18","imagePullPolicy":"Always","name":"compute","resources":{"limits":{"memory":"1Gi","ephemeral-storage":"10Gi"},"requests":{"cpu":"100m","memory":"256Mi","ephemeral-storage":"512Mi"}},"securityContext":{"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true,"runAsNonRoot":true,"seccompProfile":{"type":"RuntimeDefault"}},"terminationMessagePolicy":"FallbackToLogsOnError","volumeMounts":[{"mountPath":"/var/lib/redoubt","name":"cache"},{"mountPath":"/etc/redoubt/postgres","name":"config","readOnly":true},{"mountPath":"/etc/redoubt/tls","name":"tls","readOnly":true},{"mountPath":"/etc/redoubt/pod","name":"pod","readOnly":true},{"mountPath":"/tmp","name":"tmp"},{"mountPath":"/dev/shm","name":"shm"},{"mountPath":"/etc/redoubt/live","name":"history-live","readOnly":true}]}],"enableServiceLinks":false,"imagePullSecrets":[{"name":"registry"}],"nodeSelector":{"disk":"nvme"},"restartPolicy":"Never","securityContext":{"fsGroup":10001,"fsGroupChangePolicy":"OnRootMismatch","runAsGroup":10001,"runAsNonRoot":true,"runAsUser":10001,"seccompProfile":{"type":"RuntimeDefault"}},"serviceAccountName":"orders","terminationGracePeriodSeconds":30,"tolerations":[{"effect":"NoSchedule","key":"databases","operator":"Exists"}],"volumes":[{"emptyDir":{},"name":"cache"},{"configMap":{"defaultMode":292,"name":"orders-postgres"},"name":"config"},{"name":"tls","secret":{"defaultMode":288,"items":[{"key":"ca.crt","path":"ca.crt"},{"key":"compute.crt","path":"tls.crt"},{"key":"compute.key","path":"tls.key"}],"secretName":"orders-tls"}},{"downwardAPI":{"defaultMode":292,"items":[{"fieldRef":{"fieldPath":"metadata.annotations[\u0027redoubt.dev/cache-size\u0027]"},"path":"cache-size"}]},"name":"pod"},{"emptyDir":{},"name":"tmp"},{"emptyDir":{"medium":"Memory"},"name":"shm"},{"name":"history-live","secret":{"defaultMode":288,"items":[{"key":"password","path":"password"},{"key":"ca.crt","path":"ca.crt"}],"secretName":"orders-superuser"}}]}}'
    kind: ConfigMap
    metadata:
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
        app.kubernetes.io/component: compute
        redoubt.dev/role: compute
      name: orders-postgres
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: orders
          uid: 11111111-2222-3333-4444-555555555555
  - apiVersion: v1
    kind: Service
    metadata:
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
        app.kubernetes.io/component: storage
        redoubt.dev/role: storage
      name: orders-storage
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: orders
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
        redoubt.dev/cluster: orders
        redoubt.dev/role: storage
      type: ClusterIP
  - apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata:
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
        app.kubernetes.io/component: storage
        redoubt.dev/role: storage
      name: orders-storage
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: orders
          uid: 11111111-2222-3333-4444-555555555555
    spec:
      minAvailable: 5
      selector:
        matchLabels:
          redoubt.dev/cluster: orders
          redoubt.dev/role: storage
      unhealthyPodEvictionPolicy: AlwaysAllow
  - apiVersion: networking.k8s.io/v1
    kind: NetworkPolicy
    metadata:
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
        app.kubernetes.io/component: storage
        redoubt.dev/role: storage
      name: orders-storage
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: orders
          uid: 11111111-2222-3333-4444-555555555555
    spec:
      ingress:
        - from:
            - podSelector:
                matchLabels:
                  redoubt.dev/cluster: orders
            - podSelector:
                matchLabels:
                  redoubt.dev/source: orders
            - namespaceSelector:
                matchLabels:
                  kubernetes.io/metadata.name: redoubt-system
              podSelector:
                matchLabels:
                  app.kubernetes.io/name: redoubt-operator
            - podSelector:
                matchLabels:
                  redoubt.dev/history-of: orders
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
            - namespaceSelector: {}
          ports:
            - port: 7001
              protocol: TCP
      podSelector:
        matchLabels:
          redoubt.dev/cluster: orders
          app.kubernetes.io/component: storage
      policyTypes:
        - Ingress
  - apiVersion: networking.k8s.io/v1
    kind: NetworkPolicy
    metadata:
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
        app.kubernetes.io/component: compute
        redoubt.dev/role: compute
      name: orders-compute
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: orders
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
            - namespaceSelector: {}
          ports:
            - port: 7101
              protocol: TCP
      podSelector:
        matchLabels:
          redoubt.dev/cluster: orders
          app.kubernetes.io/component: compute
      policyTypes:
        - Ingress
  - apiVersion: monitoring.coreos.com/v1
    kind: PodMonitor
    metadata:
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
      name: orders
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: orders
          uid: 11111111-2222-3333-4444-555555555555
    spec:
      selector:
        matchLabels:
          redoubt.dev/cluster: orders
      podMetricsEndpoints:
        - port: http
          path: /metrics
          relabelings:
            - targetLabel: redoubt_cluster
              replacement: orders
            - targetLabel: cluster
              replacement: orders
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      annotations:
        argocd.argoproj.io/compare-options: IgnoreExtraneous
        argocd.argoproj.io/sync-options: Prune=false,Delete=false
        redoubt.dev/default-history: "true"
        redoubt.dev/origin-v1: none
        redoubt.dev/spec-size: "21474836480"
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
        app.kubernetes.io/component: storage
        redoubt.dev/role: storage
        redoubt.dev/index: "0"
        redoubt.dev/volume: 11111111-2222-3333-4444-555555555555
        redoubt.dev/shape: copies-6.groups-2.pg-18
        redoubt.dev/zone: a
      name: orders-storage-0
      namespace: default
    spec:
      accessModes:
        - ReadWriteOnce
      resources:
        requests:
          storage: 20Gi
      storageClassName: fast
  - apiVersion: v1
    kind: Pod
    metadata:
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict: "true"
        redoubt.dev/spec-hash: de019dfc555897e8
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
        app.kubernetes.io/component: storage
        redoubt.dev/role: storage
        redoubt.dev/index: "0"
        redoubt.dev/zone: a
      name: orders-storage-0
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: orders
          uid: 11111111-2222-3333-4444-555555555555
    spec:
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - key: arch
                    operator: In
                    values:
                      - amd64
                  - key: topology.kubernetes.io/zone
                    operator: In
                    values:
                      - a
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - labelSelector:
                matchLabels:
                  redoubt.dev/cluster: orders
                  redoubt.dev/role: storage
              topologyKey: kubernetes.io/hostname
      automountServiceAccountToken: false
      containers:
        - command:
            - /redoubt/Redoubt.Storage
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
              value: "2"
            - name: REDOUBT_PG_VERSION
              value: "18"
            - name: REDOUBT_SEGMENTS
              value: storage-0=https://orders-storage-0.orders-storage.default.svc:7000,storage-1=https://orders-storage-1.orders-storage.default.svc:7000,storage-2=https://orders-storage-2.orders-storage.default.svc:7000,storage-3=https://orders-storage-3.orders-storage.default.svc:7000,storage-4=https://orders-storage-4.orders-storage.default.svc:7000,storage-5=https://orders-storage-5.orders-storage.default.svc:7000
            - name: REDOUBT_TLS_DIR
              value: /etc/redoubt/tls
            - name: REDOUBT_LOG_FORMAT
              value: json
            - name: DOTNET_EnableDiagnostics
              value: "0"
            - name: REDOUBT_NAME
              value: storage-0
            - name: REDOUBT_INDEX
              value: "0"
            - name: REDOUBT_ZONE
              value: a
            - name: REDOUBT_DATA_DIR
              value: /var/lib/redoubt/data
            - name: REDOUBT_LISTEN
              value: $(POD_IP):7000
            - name: REDOUBT_HTTP_LISTEN
              value: $(POD_IP):7001
            - name: REDOUBT_HISTORY_WINDOW_MS
              value: "86400000"
            - name: REDOUBT_HISTORY_CEILING_BYTES
              value: "5368709120"
          image: redoubt:1
          imagePullPolicy: Always
          livenessProbe:
            failureThreshold: 12
            httpGet:
              path: /healthz
              port: http
              scheme: HTTP
            periodSeconds: 10
            timeoutSeconds: 10
          name: storage
          ports:
            - containerPort: 7000
              name: grpc
              protocol: TCP
            - containerPort: 7001
              name: http
              protocol: TCP
          readinessProbe:
            failureThreshold: 3
            httpGet:
              path: /readyz
              port: http
              scheme: HTTP
            periodSeconds: 2
            timeoutSeconds: 3
          resources:
            limits:
              memory: 1Gi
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
              name: data
            - mountPath: /etc/redoubt/tls
              name: tls
              readOnly: true
            - mountPath: /tmp
              name: tmp
      enableServiceLinks: false
      hostname: orders-storage-0
      imagePullSecrets:
        - name: registry
      nodeSelector:
        disk: nvme
      priorityClassName: databases
      restartPolicy: Always
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: orders
      subdomain: orders-storage
      terminationGracePeriodSeconds: 30
      tolerations:
        - effect: NoSchedule
          key: databases
          operator: Exists
      volumes:
        - name: data
          persistentVolumeClaim:
            claimName: orders-storage-0
        - name: tls
          secret:
            defaultMode: 288
            items:
              - key: ca.crt
                path: ca.crt
              - key: storage.crt
                path: tls.crt
              - key: storage.key
                path: tls.key
            secretName: orders-tls
        - emptyDir:
            sizeLimit: 256Mi
          name: tmp
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      annotations:
        argocd.argoproj.io/compare-options: IgnoreExtraneous
        argocd.argoproj.io/sync-options: Prune=false,Delete=false
        redoubt.dev/default-history: "true"
        redoubt.dev/origin-v1: none
        redoubt.dev/spec-size: "21474836480"
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
        app.kubernetes.io/component: storage
        redoubt.dev/role: storage
        redoubt.dev/index: "1"
        redoubt.dev/volume: 11111111-2222-3333-4444-555555555555
        redoubt.dev/shape: copies-6.groups-2.pg-18
        redoubt.dev/zone: b
      name: orders-storage-1
      namespace: default
    spec:
      accessModes:
        - ReadWriteOnce
      resources:
        requests:
          storage: 20Gi
      storageClassName: fast
  - apiVersion: v1
    kind: Pod
    metadata:
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict: "true"
        redoubt.dev/spec-hash: a68f8bf9ba0182be
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
        app.kubernetes.io/component: storage
        redoubt.dev/role: storage
        redoubt.dev/index: "1"
        redoubt.dev/zone: b
      name: orders-storage-1
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: orders
          uid: 11111111-2222-3333-4444-555555555555
    spec:
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - key: arch
                    operator: In
                    values:
                      - amd64
                  - key: topology.kubernetes.io/zone
                    operator: In
                    values:
                      - b
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - labelSelector:
                matchLabels:
                  redoubt.dev/cluster: orders
                  redoubt.dev/role: storage
              topologyKey: kubernetes.io/hostname
      automountServiceAccountToken: false
      containers:
        - command:
            - /redoubt/Redoubt.Storage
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
              value: "2"
            - name: REDOUBT_PG_VERSION
              value: "18"
            - name: REDOUBT_SEGMENTS
              value: storage-0=https://orders-storage-0.orders-storage.default.svc:7000,storage-1=https://orders-storage-1.orders-storage.default.svc:7000,storage-2=https://orders-storage-2.orders-storage.default.svc:7000,storage-3=https://orders-storage-3.orders-storage.default.svc:7000,storage-4=https://orders-storage-4.orders-storage.default.svc:7000,storage-5=https://orders-storage-5.orders-storage.default.svc:7000
            - name: REDOUBT_TLS_DIR
              value: /etc/redoubt/tls
            - name: REDOUBT_LOG_FORMAT
              value: json
            - name: DOTNET_EnableDiagnostics
              value: "0"
            - name: REDOUBT_NAME
              value: storage-1
            - name: REDOUBT_INDEX
              value: "1"
            - name: REDOUBT_ZONE
              value: b
            - name: REDOUBT_DATA_DIR
              value: /var/lib/redoubt/data
            - name: REDOUBT_LISTEN
              value: $(POD_IP):7000
            - name: REDOUBT_HTTP_LISTEN
              value: $(POD_IP):7001
            - name: REDOUBT_HISTORY_WINDOW_MS
              value: "86400000"
            - name: REDOUBT_HISTORY_CEILING_BYTES
              value: "5368709120"
          image: redoubt:1
          imagePullPolicy: Always
          livenessProbe:
            failureThreshold: 12
            httpGet:
              path: /healthz
              port: http
              scheme: HTTP
            periodSeconds: 10
            timeoutSeconds: 10
          name: storage
          ports:
            - containerPort: 7000
              name: grpc
              protocol: TCP
            - containerPort: 7001
              name: http
              protocol: TCP
          readinessProbe:
            failureThreshold: 3
            httpGet:
              path: /readyz
              port: http
              scheme: HTTP
            periodSeconds: 2
            timeoutSeconds: 3
          resources:
            limits:
              memory: 1Gi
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
              name: data
            - mountPath: /etc/redoubt/tls
              name: tls
              readOnly: true
            - mountPath: /tmp
              name: tmp
      enableServiceLinks: false
      hostname: orders-storage-1
      imagePullSecrets:
        - name: registry
      nodeSelector:
        disk: nvme
      priorityClassName: databases
      restartPolicy: Always
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: orders
      subdomain: orders-storage
      terminationGracePeriodSeconds: 30
      tolerations:
        - effect: NoSchedule
          key: databases
          operator: Exists
      volumes:
        - name: data
          persistentVolumeClaim:
            claimName: orders-storage-1
        - name: tls
          secret:
            defaultMode: 288
            items:
              - key: ca.crt
                path: ca.crt
              - key: storage.crt
                path: tls.crt
              - key: storage.key
                path: tls.key
            secretName: orders-tls
        - emptyDir:
            sizeLimit: 256Mi
          name: tmp
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      annotations:
        argocd.argoproj.io/compare-options: IgnoreExtraneous
        argocd.argoproj.io/sync-options: Prune=false,Delete=false
        redoubt.dev/default-history: "true"
        redoubt.dev/origin-v1: none
        redoubt.dev/spec-size: "21474836480"
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
        app.kubernetes.io/component: storage
        redoubt.dev/role: storage
        redoubt.dev/index: "2"
        redoubt.dev/volume: 11111111-2222-3333-4444-555555555555
        redoubt.dev/shape: copies-6.groups-2.pg-18
        redoubt.dev/zone: c
      name: orders-storage-2
      namespace: default
    spec:
      accessModes:
        - ReadWriteOnce
      resources:
        requests:
          storage: 20Gi
      storageClassName: fast
  - apiVersion: v1
    kind: Pod
    metadata:
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict: "true"
        redoubt.dev/spec-hash: 12e674d9f0958df3
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
        app.kubernetes.io/component: storage
        redoubt.dev/role: storage
        redoubt.dev/index: "2"
        redoubt.dev/zone: c
      name: orders-storage-2
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: orders
          uid: 11111111-2222-3333-4444-555555555555
    spec:
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - key: arch
                    operator: In
                    values:
                      - amd64
                  - key: topology.kubernetes.io/zone
                    operator: In
                    values:
                      - c
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - labelSelector:
                matchLabels:
                  redoubt.dev/cluster: orders
                  redoubt.dev/role: storage
              topologyKey: kubernetes.io/hostname
      automountServiceAccountToken: false
      containers:
        - command:
            - /redoubt/Redoubt.Storage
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
              value: "2"
            - name: REDOUBT_PG_VERSION
              value: "18"
            - name: REDOUBT_SEGMENTS
              value: storage-0=https://orders-storage-0.orders-storage.default.svc:7000,storage-1=https://orders-storage-1.orders-storage.default.svc:7000,storage-2=https://orders-storage-2.orders-storage.default.svc:7000,storage-3=https://orders-storage-3.orders-storage.default.svc:7000,storage-4=https://orders-storage-4.orders-storage.default.svc:7000,storage-5=https://orders-storage-5.orders-storage.default.svc:7000
            - name: REDOUBT_TLS_DIR
              value: /etc/redoubt/tls
            - name: REDOUBT_LOG_FORMAT
              value: json
            - name: DOTNET_EnableDiagnostics
              value: "0"
            - name: REDOUBT_NAME
              value: storage-2
            - name: REDOUBT_INDEX
              value: "2"
            - name: REDOUBT_ZONE
              value: c
            - name: REDOUBT_DATA_DIR
              value: /var/lib/redoubt/data
            - name: REDOUBT_LISTEN
              value: $(POD_IP):7000
            - name: REDOUBT_HTTP_LISTEN
              value: $(POD_IP):7001
            - name: REDOUBT_HISTORY_WINDOW_MS
              value: "86400000"
            - name: REDOUBT_HISTORY_CEILING_BYTES
              value: "5368709120"
          image: redoubt:1
          imagePullPolicy: Always
          livenessProbe:
            failureThreshold: 12
            httpGet:
              path: /healthz
              port: http
              scheme: HTTP
            periodSeconds: 10
            timeoutSeconds: 10
          name: storage
          ports:
            - containerPort: 7000
              name: grpc
              protocol: TCP
            - containerPort: 7001
              name: http
              protocol: TCP
          readinessProbe:
            failureThreshold: 3
            httpGet:
              path: /readyz
              port: http
              scheme: HTTP
            periodSeconds: 2
            timeoutSeconds: 3
          resources:
            limits:
              memory: 1Gi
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
              name: data
            - mountPath: /etc/redoubt/tls
              name: tls
              readOnly: true
            - mountPath: /tmp
              name: tmp
      enableServiceLinks: false
      hostname: orders-storage-2
      imagePullSecrets:
        - name: registry
      nodeSelector:
        disk: nvme
      priorityClassName: databases
      restartPolicy: Always
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: orders
      subdomain: orders-storage
      terminationGracePeriodSeconds: 30
      tolerations:
        - effect: NoSchedule
          key: databases
          operator: Exists
      volumes:
        - name: data
          persistentVolumeClaim:
            claimName: orders-storage-2
        - name: tls
          secret:
            defaultMode: 288
            items:
              - key: ca.crt
                path: ca.crt
              - key: storage.crt
                path: tls.crt
              - key: storage.key
                path: tls.key
            secretName: orders-tls
        - emptyDir:
            sizeLimit: 256Mi
          name: tmp
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      annotations:
        argocd.argoproj.io/compare-options: IgnoreExtraneous
        argocd.argoproj.io/sync-options: Prune=false,Delete=false
        redoubt.dev/default-history: "true"
        redoubt.dev/origin-v1: none
        redoubt.dev/spec-size: "21474836480"
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
        app.kubernetes.io/component: storage
        redoubt.dev/role: storage
        redoubt.dev/index: "3"
        redoubt.dev/volume: 11111111-2222-3333-4444-555555555555
        redoubt.dev/shape: copies-6.groups-2.pg-18
        redoubt.dev/zone: a
      name: orders-storage-3
      namespace: default
    spec:
      accessModes:
        - ReadWriteOnce
      resources:
        requests:
          storage: 20Gi
      storageClassName: fast
  - apiVersion: v1
    kind: Pod
    metadata:
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict: "true"
        redoubt.dev/spec-hash: df382c2ee3927e01
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
        app.kubernetes.io/component: storage
        redoubt.dev/role: storage
        redoubt.dev/index: "3"
        redoubt.dev/zone: a
      name: orders-storage-3
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: orders
          uid: 11111111-2222-3333-4444-555555555555
    spec:
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - key: arch
                    operator: In
                    values:
                      - amd64
                  - key: topology.kubernetes.io/zone
                    operator: In
                    values:
                      - a
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - labelSelector:
                matchLabels:
                  redoubt.dev/cluster: orders
                  redoubt.dev/role: storage
              topologyKey: kubernetes.io/hostname
      automountServiceAccountToken: false
      containers:
        - command:
            - /redoubt/Redoubt.Storage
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
              value: "2"
            - name: REDOUBT_PG_VERSION
              value: "18"
            - name: REDOUBT_SEGMENTS
              value: storage-0=https://orders-storage-0.orders-storage.default.svc:7000,storage-1=https://orders-storage-1.orders-storage.default.svc:7000,storage-2=https://orders-storage-2.orders-storage.default.svc:7000,storage-3=https://orders-storage-3.orders-storage.default.svc:7000,storage-4=https://orders-storage-4.orders-storage.default.svc:7000,storage-5=https://orders-storage-5.orders-storage.default.svc:7000
            - name: REDOUBT_TLS_DIR
              value: /etc/redoubt/tls
            - name: REDOUBT_LOG_FORMAT
              value: json
            - name: DOTNET_EnableDiagnostics
              value: "0"
            - name: REDOUBT_NAME
              value: storage-3
            - name: REDOUBT_INDEX
              value: "3"
            - name: REDOUBT_ZONE
              value: a
            - name: REDOUBT_DATA_DIR
              value: /var/lib/redoubt/data
            - name: REDOUBT_LISTEN
              value: $(POD_IP):7000
            - name: REDOUBT_HTTP_LISTEN
              value: $(POD_IP):7001
            - name: REDOUBT_HISTORY_WINDOW_MS
              value: "86400000"
            - name: REDOUBT_HISTORY_CEILING_BYTES
              value: "5368709120"
          image: redoubt:1
          imagePullPolicy: Always
          livenessProbe:
            failureThreshold: 12
            httpGet:
              path: /healthz
              port: http
              scheme: HTTP
            periodSeconds: 10
            timeoutSeconds: 10
          name: storage
          ports:
            - containerPort: 7000
              name: grpc
              protocol: TCP
            - containerPort: 7001
              name: http
              protocol: TCP
          readinessProbe:
            failureThreshold: 3
            httpGet:
              path: /readyz
              port: http
              scheme: HTTP
            periodSeconds: 2
            timeoutSeconds: 3
          resources:
            limits:
              memory: 1Gi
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
              name: data
            - mountPath: /etc/redoubt/tls
              name: tls
              readOnly: true
            - mountPath: /tmp
              name: tmp
      enableServiceLinks: false
      hostname: orders-storage-3
      imagePullSecrets:
        - name: registry
      nodeSelector:
        disk: nvme
      priorityClassName: databases
      restartPolicy: Always
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: orders
      subdomain: orders-storage
      terminationGracePeriodSeconds: 30
      tolerations:
        - effect: NoSchedule
          key: databases
          operator: Exists
      volumes:
        - name: data
          persistentVolumeClaim:
            claimName: orders-storage-3
        - name: tls
          secret:
            defaultMode: 288
            items:
              - key: ca.crt
                path: ca.crt
              - key: storage.crt
                path: tls.crt
              - key: storage.key
                path: tls.key
            secretName: orders-tls
        - emptyDir:
            sizeLimit: 256Mi
          name: tmp
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      annotations:
        argocd.argoproj.io/compare-options: IgnoreExtraneous
        argocd.argoproj.io/sync-options: Prune=false,Delete=false
        redoubt.dev/default-history: "true"
        redoubt.dev/origin-v1: none
        redoubt.dev/spec-size: "21474836480"
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
        app.kubernetes.io/component: storage
        redoubt.dev/role: storage
        redoubt.dev/index: "4"
        redoubt.dev/volume: 11111111-2222-3333-4444-555555555555
        redoubt.dev/shape: copies-6.groups-2.pg-18
        redoubt.dev/zone: b
      name: orders-storage-4
      namespace: default
    spec:
      accessModes:
        - ReadWriteOnce
      resources:
        requests:
          storage: 20Gi
      storageClassName: fast
  - apiVersion: v1
    kind: Pod
    metadata:
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict: "true"
        redoubt.dev/spec-hash: c0d8d3f07d50a874
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
        app.kubernetes.io/component: storage
        redoubt.dev/role: storage
        redoubt.dev/index: "4"
        redoubt.dev/zone: b
      name: orders-storage-4
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: orders
          uid: 11111111-2222-3333-4444-555555555555
    spec:
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - key: arch
                    operator: In
                    values:
                      - amd64
                  - key: topology.kubernetes.io/zone
                    operator: In
                    values:
                      - b
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - labelSelector:
                matchLabels:
                  redoubt.dev/cluster: orders
                  redoubt.dev/role: storage
              topologyKey: kubernetes.io/hostname
      automountServiceAccountToken: false
      containers:
        - command:
            - /redoubt/Redoubt.Storage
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
              value: "2"
            - name: REDOUBT_PG_VERSION
              value: "18"
            - name: REDOUBT_SEGMENTS
              value: storage-0=https://orders-storage-0.orders-storage.default.svc:7000,storage-1=https://orders-storage-1.orders-storage.default.svc:7000,storage-2=https://orders-storage-2.orders-storage.default.svc:7000,storage-3=https://orders-storage-3.orders-storage.default.svc:7000,storage-4=https://orders-storage-4.orders-storage.default.svc:7000,storage-5=https://orders-storage-5.orders-storage.default.svc:7000
            - name: REDOUBT_TLS_DIR
              value: /etc/redoubt/tls
            - name: REDOUBT_LOG_FORMAT
              value: json
            - name: DOTNET_EnableDiagnostics
              value: "0"
            - name: REDOUBT_NAME
              value: storage-4
            - name: REDOUBT_INDEX
              value: "4"
            - name: REDOUBT_ZONE
              value: b
            - name: REDOUBT_DATA_DIR
              value: /var/lib/redoubt/data
            - name: REDOUBT_LISTEN
              value: $(POD_IP):7000
            - name: REDOUBT_HTTP_LISTEN
              value: $(POD_IP):7001
            - name: REDOUBT_HISTORY_WINDOW_MS
              value: "86400000"
            - name: REDOUBT_HISTORY_CEILING_BYTES
              value: "5368709120"
          image: redoubt:1
          imagePullPolicy: Always
          livenessProbe:
            failureThreshold: 12
            httpGet:
              path: /healthz
              port: http
              scheme: HTTP
            periodSeconds: 10
            timeoutSeconds: 10
          name: storage
          ports:
            - containerPort: 7000
              name: grpc
              protocol: TCP
            - containerPort: 7001
              name: http
              protocol: TCP
          readinessProbe:
            failureThreshold: 3
            httpGet:
              path: /readyz
              port: http
              scheme: HTTP
            periodSeconds: 2
            timeoutSeconds: 3
          resources:
            limits:
              memory: 1Gi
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
              name: data
            - mountPath: /etc/redoubt/tls
              name: tls
              readOnly: true
            - mountPath: /tmp
              name: tmp
      enableServiceLinks: false
      hostname: orders-storage-4
      imagePullSecrets:
        - name: registry
      nodeSelector:
        disk: nvme
      priorityClassName: databases
      restartPolicy: Always
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: orders
      subdomain: orders-storage
      terminationGracePeriodSeconds: 30
      tolerations:
        - effect: NoSchedule
          key: databases
          operator: Exists
      volumes:
        - name: data
          persistentVolumeClaim:
            claimName: orders-storage-4
        - name: tls
          secret:
            defaultMode: 288
            items:
              - key: ca.crt
                path: ca.crt
              - key: storage.crt
                path: tls.crt
              - key: storage.key
                path: tls.key
            secretName: orders-tls
        - emptyDir:
            sizeLimit: 256Mi
          name: tmp
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      annotations:
        argocd.argoproj.io/compare-options: IgnoreExtraneous
        argocd.argoproj.io/sync-options: Prune=false,Delete=false
        redoubt.dev/default-history: "true"
        redoubt.dev/origin-v1: none
        redoubt.dev/spec-size: "21474836480"
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
        app.kubernetes.io/component: storage
        redoubt.dev/role: storage
        redoubt.dev/index: "5"
        redoubt.dev/volume: 11111111-2222-3333-4444-555555555555
        redoubt.dev/shape: copies-6.groups-2.pg-18
        redoubt.dev/zone: c
      name: orders-storage-5
      namespace: default
    spec:
      accessModes:
        - ReadWriteOnce
      resources:
        requests:
          storage: 20Gi
      storageClassName: fast
  - apiVersion: v1
    kind: Pod
    metadata:
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict: "true"
        redoubt.dev/spec-hash: 59efa937f7e21970
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
        app.kubernetes.io/component: storage
        redoubt.dev/role: storage
        redoubt.dev/index: "5"
        redoubt.dev/zone: c
      name: orders-storage-5
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: orders
          uid: 11111111-2222-3333-4444-555555555555
    spec:
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions:
                  - key: arch
                    operator: In
                    values:
                      - amd64
                  - key: topology.kubernetes.io/zone
                    operator: In
                    values:
                      - c
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - labelSelector:
                matchLabels:
                  redoubt.dev/cluster: orders
                  redoubt.dev/role: storage
              topologyKey: kubernetes.io/hostname
      automountServiceAccountToken: false
      containers:
        - command:
            - /redoubt/Redoubt.Storage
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
              value: "2"
            - name: REDOUBT_PG_VERSION
              value: "18"
            - name: REDOUBT_SEGMENTS
              value: storage-0=https://orders-storage-0.orders-storage.default.svc:7000,storage-1=https://orders-storage-1.orders-storage.default.svc:7000,storage-2=https://orders-storage-2.orders-storage.default.svc:7000,storage-3=https://orders-storage-3.orders-storage.default.svc:7000,storage-4=https://orders-storage-4.orders-storage.default.svc:7000,storage-5=https://orders-storage-5.orders-storage.default.svc:7000
            - name: REDOUBT_TLS_DIR
              value: /etc/redoubt/tls
            - name: REDOUBT_LOG_FORMAT
              value: json
            - name: DOTNET_EnableDiagnostics
              value: "0"
            - name: REDOUBT_NAME
              value: storage-5
            - name: REDOUBT_INDEX
              value: "5"
            - name: REDOUBT_ZONE
              value: c
            - name: REDOUBT_DATA_DIR
              value: /var/lib/redoubt/data
            - name: REDOUBT_LISTEN
              value: $(POD_IP):7000
            - name: REDOUBT_HTTP_LISTEN
              value: $(POD_IP):7001
            - name: REDOUBT_HISTORY_WINDOW_MS
              value: "86400000"
            - name: REDOUBT_HISTORY_CEILING_BYTES
              value: "5368709120"
          image: redoubt:1
          imagePullPolicy: Always
          livenessProbe:
            failureThreshold: 12
            httpGet:
              path: /healthz
              port: http
              scheme: HTTP
            periodSeconds: 10
            timeoutSeconds: 10
          name: storage
          ports:
            - containerPort: 7000
              name: grpc
              protocol: TCP
            - containerPort: 7001
              name: http
              protocol: TCP
          readinessProbe:
            failureThreshold: 3
            httpGet:
              path: /readyz
              port: http
              scheme: HTTP
            periodSeconds: 2
            timeoutSeconds: 3
          resources:
            limits:
              memory: 1Gi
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
              name: data
            - mountPath: /etc/redoubt/tls
              name: tls
              readOnly: true
            - mountPath: /tmp
              name: tmp
      enableServiceLinks: false
      hostname: orders-storage-5
      imagePullSecrets:
        - name: registry
      nodeSelector:
        disk: nvme
      priorityClassName: databases
      restartPolicy: Always
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: orders
      subdomain: orders-storage
      terminationGracePeriodSeconds: 30
      tolerations:
        - effect: NoSchedule
          key: databases
          operator: Exists
      volumes:
        - name: data
          persistentVolumeClaim:
            claimName: orders-storage-5
        - name: tls
          secret:
            defaultMode: 288
            items:
              - key: ca.crt
                path: ca.crt
              - key: storage.crt
                path: tls.crt
              - key: storage.key
                path: tls.key
            secretName: orders-tls
        - emptyDir:
            sizeLimit: 256Mi
          name: tmp
  - apiVersion: v1
    kind: Service
    metadata:
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
        app.kubernetes.io/component: compute
        redoubt.dev/role: compute
      name: orders-rw
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: orders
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
        redoubt.dev/cluster: orders
        redoubt.dev/role: compute
        redoubt.dev/pod: none
      type: ClusterIP
  - apiVersion: v1
    kind: Service
    metadata:
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
        app.kubernetes.io/component: compute
        redoubt.dev/role: compute
      name: orders-ro
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: orders
          uid: 11111111-2222-3333-4444-555555555555
    spec:
      ports:
        - appProtocol: tcp
          name: postgres
          port: 5432
          protocol: TCP
          targetPort: postgres
      selector:
        redoubt.dev/cluster: orders
        redoubt.dev/role: replica
        redoubt.dev/fresh: yes
      type: ClusterIP
  - apiVersion: v1
    kind: Service
    metadata:
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
        app.kubernetes.io/component: compute
        redoubt.dev/role: compute
      name: orders-r
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: orders
          uid: 11111111-2222-3333-4444-555555555555
    spec:
      ports:
        - appProtocol: tcp
          name: postgres
          port: 5432
          protocol: TCP
          targetPort: postgres
      selector:
        redoubt.dev/cluster: orders
        app.kubernetes.io/component: compute
        redoubt.dev/reachable: yes
      type: ClusterIP
  - apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata:
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
        app.kubernetes.io/component: replica
        redoubt.dev/role: replica
      name: orders-replica
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: orders
          uid: 11111111-2222-3333-4444-555555555555
    spec:
      minAvailable: 0
      selector:
        matchLabels:
          redoubt.dev/cluster: orders
          app.kubernetes.io/component: compute
      unhealthyPodEvictionPolicy: AlwaysAllow
events: []
status:
  phase: Creating (0 of 6)
  message: Creating storage (0 of 6 pods ready)
  observedGeneration: 1
  conditions:
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Creating storage (0 of 6 pods ready)
      observedGeneration: 1
      reason: Creating
      status: "False"
      type: Ready
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: PostgreSQL has not validated the parameters yet
      observedGeneration: 1
      reason: NotJudged
      status: Unknown
      type: ParametersValid
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: group 0 has 0 of the 4 segments that a commit needs; group 1 has 0 of the 4 segments that a commit needs
      observedGeneration: 1
      reason: QuorumMissing
      status: "False"
      type: WriteQuorum
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'Not complete: orders-storage-0 group 0 (starting), orders-storage-0 group 1 (starting), orders-storage-1 group 0 (starting), orders-storage-1 group 1 (starting), orders-storage-2 group 0 (starting), orders-storage-2 group 1 (starting), orders-storage-3 group 0 (starting), orders-storage-3 group 1 (starting), orders-storage-4 group 0 (starting), orders-storage-4 group 1 (starting), orders-storage-5 group 0 (starting), orders-storage-5 group 1 (starting)'
      observedGeneration: 1
      reason: SegmentsIncomplete
      status: "False"
      type: StorageHealthy
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Creating storage (0 of 6 pods ready)
      observedGeneration: 1
      reason: Reconciling
      status: "True"
      type: Progressing
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Nothing is wrong
      observedGeneration: 1
      reason: Sound
      status: "False"
      type: Degraded
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Too few storage copies report the history window
      observedGeneration: 1
      reason: TooFewCopies
      status: Unknown
      type: HistoryWindow
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Creating storage (0 of 6 pods ready)
      observedGeneration: 1
      reason: Creating
      status: "True"
      type: Reconciling
  volumeId: 11111111-2222-3333-4444-555555555555
  storageImage: redoubt:1
  service: orders-rw
  replicas: 0
  selector: redoubt.dev/cluster=orders,redoubt.dev/role=replica
  replicasReady: 0/0
  segmentsReady: 0/12
  segments:
    - name: orders-storage-0
      group: 0
      zone: a
      state: starting
    - name: orders-storage-0
      group: 1
      zone: a
      state: starting
    - name: orders-storage-1
      group: 0
      zone: b
      state: starting
    - name: orders-storage-1
      group: 1
      zone: b
      state: starting
    - name: orders-storage-2
      group: 0
      zone: c
      state: starting
    - name: orders-storage-2
      group: 1
      zone: c
      state: starting
    - name: orders-storage-3
      group: 0
      zone: a
      state: starting
    - name: orders-storage-3
      group: 1
      zone: a
      state: starting
    - name: orders-storage-4
      group: 0
      zone: b
      state: starting
    - name: orders-storage-4
      group: 1
      zone: b
      state: starting
    - name: orders-storage-5
      group: 0
      zone: c
      state: starting
    - name: orders-storage-5
      group: 1
      zone: c
      state: starting
  history:
    window: 1d
    message: too few storage copies report the history window
