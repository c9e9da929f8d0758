steps:
  - 'create Secret orders-ca: orders-ca is missing'
  - 'create Secret orders-tls: orders-tls is missing'
  - 'create Secret orders-superuser: orders-superuser is missing'
  - 'create Secret orders-app: orders-app is missing'
  - 'create PersistentVolumeClaim orders-storage-0: orders-storage-0 needs a volume'
  - 'create Pod orders-storage-0: copy 0 needs a pod'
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
        argocd.argoproj.io/compare-options: IgnoreExtraneous
        argocd.argoproj.io/sync-options: Prune=false,Delete=false
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
      name: orders-ca
      namespace: default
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
        argocd.argoproj.io/compare-options: IgnoreExtraneous
        argocd.argoproj.io/sync-options: Prune=false,Delete=false
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
      name: orders-tls
      namespace: default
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
      annotations:
        argocd.argoproj.io/compare-options: IgnoreExtraneous
        argocd.argoproj.io/sync-options: Prune=false,Delete=false
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
      name: orders-superuser
      namespace: default
    type: kubernetes.io/basic-auth
  - apiVersion: v1
    data:
      username: YXBw
      password: Z2VuZXJhdGVk
      host: b3JkZXJzLXJ3LmRlZmF1bHQuc3Zj
      port: NTQzMg==
      dbname: YXBw
      uri: cG9zdGdyZXNxbDovL2FwcDpnZW5lcmF0ZWRAb3JkZXJzLXJ3LmRlZmF1bHQuc3ZjOjU0MzIvYXBwP3NzbG1vZGU9cmVxdWlyZQ==
      jdbc-uri: amRiYzpwb3N0Z3Jlc3FsOi8vb3JkZXJzLXJ3LmRlZmF1bHQuc3ZjOjU0MzIvYXBwP3VzZXI9YXBwJnBhc3N3b3JkPWdlbmVyYXRlZCZzc2xtb2RlPXJlcXVpcmU=
      ca.crt: YXV0aG9yaXR5IG9yZGVycw==
    kind: Secret
    metadata:
      annotations:
        argocd.argoproj.io/compare-options: IgnoreExtraneous
        argocd.argoproj.io/sync-options: Prune=false,Delete=false
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
      name: orders-app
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
      history-pod.json: '{"metadata":{"annotations":{"redoubt.dev/cache-size":"1024","cluster-autoscaler.kubernetes.io/safe-to-evict":"false","karpenter.sh/do-not-disrupt":"true"},"labels":{"app.kubernetes.io/name":"redoubt","app.kubernetes.io/instance":"orders","app.kubernetes.io/managed-by":"redoubt-operator","redoubt.dev/history-of":"orders","app.kubernetes.io/component":"history","redoubt.dev/role":"history","redoubt.dev/volume":"11111111-2222-3333-4444-555555555555"},"namespace":"default","ownerReferences":[{"apiVersion":"redoubt.dev/v1alpha1","controller":true,"kind":"DatabaseCluster","name":"orders","uid":"11111111-2222-3333-4444-555555555555"}]},"spec":{"activeDeadlineSeconds":86400,"automountServiceAccountToken":false,"containers":[{"command":["/bin/sh","-c","[ -x /redoubt/history.sh ] || exit 5; exec /redoubt/history.sh wait /tmp"],"env":[{"name":"POD_IP","valueFrom":{"fieldRef":{"apiVersion":"v1","fieldPath":"status.podIP"}}},{"name":"REDOUBT_VOLUME","value":"11111111-2222-3333-4444-555555555555"},{"name":"REDOUBT_COPIES","value":"1"},{"name":"REDOUBT_WRITE_QUORUM","value":"1"},{"name":"REDOUBT_READ_QUORUM","value":"1"},{"name":"REDOUBT_GROUPS","value":"1"},{"name":"REDOUBT_PG_VERSION","value":"17"},{"name":"REDOUBT_SEGMENTS","value":"storage-0=https://orders-storage-0.orders-storage.default.svc:7000"},{"name":"REDOUBT_TLS_DIR","value":"/etc/redoubt/tls"},{"name":"DOTNET_EnableDiagnostics","value":"0"},{"name":"REDOUBT_NAME","valueFrom":{"fieldRef":{"apiVersion":"v1","fieldPath":"metadata.name"}}},{"name":"REDOUBT_HTTP_LISTEN","value":"$(POD_IP):7101"},{"name":"REDOUBT_PG_BIN","value":"/usr/lib/postgresql/17/bin"},{"name":"REDOUBT_SHIM","value":"/redoubt/pgshim.so"},{"name":"REDOUBT_PORT","value":"5432"},{"name":"REDOUBT_LISTEN_ADDRESSES","value":"$(POD_IP),127.0.0.1"},{"name":"REDOUBT_PARAMETERS_FILE","value":"/etc/redoubt/postgres/parameters.conf"},{"name":"REDOUBT_HBA_FILE","value":"/etc/redoubt/postgres/pg_hba.conf"},{"name":"REDOUBT_CACHE_SIZE_MB","value":"64"},{"name":"REDOUBT_DATA_DIR","value":"/var/lib/redoubt"},{"name":"REDOUBT_DISK_SIZE_FILE","value":"/etc/redoubt/pod/cache-size"},{"name":"REDOUBT_HISTORY_LIVE_HOST","value":"orders-rw.default.svc"},{"name":"REDOUBT_HISTORY_LIVE_PORT","value":"5432"},{"name":"REDOUBT_HISTORY_LIVE_PASSWORD_FILE","value":"/etc/redoubt/live/password"},{"name":"REDOUBT_HISTORY_LIVE_TLS_DIR","value":"/etc/redoubt/live"},{"name":"REDOUBT_HISTORY_DATABASE","value":"app"},{"name":"REDOUBT_HISTORY_LIVE_CA_FILE","value":"/etc/redoubt/live/ca.crt"}],"image":"redoubt-compute:1-pg17","imagePullPolicy":"IfNotPresent","name":"compute","resources":{"limits":{"memory":"1Gi","ephemeral-storage":"10Gi"},"requests":{"cpu":"100m","memory":"256Mi","ephemeral-storage":"512Mi"}},"securityContext":{"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true,"runAsNonRoot":true,"seccompProfile":{"type":"RuntimeDefault"}},"terminationMessagePolicy":"FallbackToLogsOnError","volumeMounts":[{"mountPath":"/var/lib/redoubt","name":"cache"},{"mountPath":"/etc/redoubt/postgres","name":"config","readOnly":true},{"mountPath":"/etc/redoubt/tls","name":"tls","readOnly":true},{"mountPath":"/etc/redoubt/pod","name":"pod","readOnly":true},{"mountPath":"/tmp","name":"tmp"},{"mountPath":"/dev/shm","name":"shm"},{"mountPath":"/etc/redoubt/live","name":"history-live","readOnly":true}]}],"enableServiceLinks":false,"restartPolicy":"Never","securityContext":{"fsGroup":10001,"fsGroupChangePolicy":"OnRootMismatch","runAsGroup":10001,"runAsNonRoot":true,"runAsUser":10001,"seccompProfile":{"type":"RuntimeDefault"}},"serviceAccountName":"orders","terminationGracePeriodSeconds":30,"volumes":[{"emptyDir":{},"name":"cache"},{"configMap":{"defaultMode":292,"name":"orders-postgres"},"name":"config"},{"name":"tls","secret":{"defaultMode":288,"items":[{"key":"ca.crt","path":"ca.crt"},{"key":"compute.crt","path":"tls.crt"},{"key":"compute.key","path":"tls.key"}],"secretName":"orders-tls"}},{"downwardAPI":{"defaultMode":292,"items":[{"fieldRef":{"fieldPath":"metadata.annotations[\u0027redoubt.dev/cache-size\u0027]"},"path":"cache-size"}]},"name":"pod"},{"emptyDir":{},"name":"tmp"},{"emptyDir":{"medium":"Memory"},"name":"shm"},{"name":"history-live","secret":{"defaultMode":288,"items":[{"key":"password","path":"password"},{"key":"ca.crt","path":"ca.crt"}],"secretName":"orders-superuser"}}]}}'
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
      minAvailable: 0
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
          ports:
            - port: 7101
              protocol: TCP
      podSelector:
        matchLabels:
          redoubt.dev/cluster: orders
          app.kubernetes.io/component: compute
      policyTypes:
        - Ingress
  - apiVersion: v1
    kind: PersistentVolumeClaim
    metadata:
      annotations:
        argocd.argoproj.io/compare-options: IgnoreExtraneous
        argocd.argoproj.io/sync-options: Prune=false,Delete=false
        redoubt.dev/default-history: "true"
        redoubt.dev/origin-v1: none
        redoubt.dev/spec-size: "10737418240"
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: orders
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: orders
        app.kubernetes.io/component: storage
        redoubt.dev/role: storage
        redoubt.dev/index: "0"
        redoubt.dev/volume: 11111111-2222-3333-4444-555555555555
        redoubt.dev/shape: copies-1.groups-1.pg-17
        redoubt.dev/zone: a
      name: orders-storage-0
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
        cluster-autoscaler.kubernetes.io/safe-to-evict: "false"
        karpenter.sh/do-not-disrupt: "true"
        redoubt.dev/spec-hash: 818b4f3d4e1306ed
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
                  - key: topology.kubernetes.io/zone
                    operator: In
                    values:
                      - a
        podAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - podAffinityTerm:
                labelSelector:
                  matchLabels:
                    app: shop
                topologyKey: topology.kubernetes.io/zone
              weight: 50
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - podAffinityTerm:
                labelSelector:
                  matchLabels:
                    redoubt.dev/cluster: orders
                    redoubt.dev/role: storage
                topologyKey: kubernetes.io/hostname
              weight: 100
          requiredDuringSchedulingIgnoredDuringExecution:
            - labelSelector:
                matchExpressions:
                  - key: app
                    operator: In
                    values:
                      - batch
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
              value: "1"
            - name: REDOUBT_WRITE_QUORUM
              value: "1"
            - name: REDOUBT_READ_QUORUM
              value: "1"
            - name: REDOUBT_GROUPS
              value: "1"
            - name: REDOUBT_PG_VERSION
              value: "17"
            - name: REDOUBT_SEGMENTS
              value: storage-0=https://orders-storage-0.orders-storage.default.svc:7000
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
              value: "2684354560"
          image: redoubt:1
          imagePullPolicy: IfNotPresent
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
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              redoubt.dev/cluster: orders
              redoubt.dev/role: storage
          matchLabelKeys:
            - team
          maxSkew: 2
          topologyKey: rack
          whenUnsatisfiable: ScheduleAnyway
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
  phase: Creating (0 of 1)
  message: Creating storage (0 of 1 pod ready)
  observedGeneration: 1
  conditions:
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Creating storage (0 of 1 pod ready)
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
      message: group 0 has 0 of the 1 segment that a commit needs
      observedGeneration: 1
      reason: QuorumMissing
      status: "False"
      type: WriteQuorum
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: 'Not complete: orders-storage-0 (starting)'
      observedGeneration: 1
      reason: SegmentsIncomplete
      status: "False"
      type: StorageHealthy
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Creating storage (0 of 1 pod ready)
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
      message: Creating storage (0 of 1 pod ready)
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
  segmentsReady: 0/1
  segments:
    - name: orders-storage-0
      group: 0
      zone: a
      state: starting
  history:
    window: 1d
    message: too few storage copies report the history window
