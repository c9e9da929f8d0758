steps:
  - add finalizer
  - 'create Secret demo-ca: demo-ca is missing'
  - 'create Secret demo-tls: demo-tls is missing'
  - 'create Secret demo-superuser: demo-superuser is missing'
  - 'create Secret demo-app: demo-app is missing'
  - 'create PersistentVolumeClaim demo-storage-0: demo-storage-0 needs a volume'
  - 'create Pod demo-storage-0: copy 0 needs a pod'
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
      tls.crt: YXV0aG9yaXR5IGRlbW8=
      tls.key: a2V5
    kind: Secret
    metadata:
      annotations:
        redoubt.dev/renew-at: 2034-12-31T03:04:05Z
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
      ca.crt: YXV0aG9yaXR5IGRlbW8=
      storage.crt: c3RvcmFnZSBvZiAxMTExMTExMS0yMjIyLTMzMzMtNDQ0NC01NTU1NTU1NTU1NTUsIGJ5IGF1dGhvcml0eSBkZW1v
      storage.key: a2V5
      compute.crt: Y29tcHV0ZSBvZiAxMTExMTExMS0yMjIyLTMzMzMtNDQ0NC01NTU1NTU1NTU1NTUsIGJ5IGF1dGhvcml0eSBkZW1v
      compute.key: a2V5
      server.crt: ZGVtby1ydy5kZWZhdWx0LnN2YyBkZW1vLXJ3IGRlbW8tcncuZGVmYXVsdCBkZW1vLXJ3LmRlZmF1bHQuc3ZjLmNsdXN0ZXIubG9jYWwgZGVtby1yby5kZWZhdWx0LnN2YyBkZW1vLXJvIGRlbW8tcm8uZGVmYXVsdCBkZW1vLXJvLmRlZmF1bHQuc3ZjLmNsdXN0ZXIubG9jYWwgZGVtby1yLmRlZmF1bHQuc3ZjIGRlbW8tciBkZW1vLXIuZGVmYXVsdCBkZW1vLXIuZGVmYXVsdC5zdmMuY2x1c3Rlci5sb2NhbCBsb2NhbGhvc3QgMTI3LjAuMC4xIDo6MSwgYnkgYXV0aG9yaXR5IGRlbW8=
      server.key: a2V5
    kind: Secret
    metadata:
      annotations:
        redoubt.dev/signer: ccf8f7c0c36127f5
        redoubt.dev/renew-at: 2026-03-03T03:04:05Z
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
      password: Z2VuZXJhdGVk
      host: ZGVtby1ydy5kZWZhdWx0LnN2Yw==
      port: NTQzMg==
      dbname: cG9zdGdyZXM=
      uri: cG9zdGdyZXNxbDovL3Bvc3RncmVzOmdlbmVyYXRlZEBkZW1vLXJ3LmRlZmF1bHQuc3ZjOjU0MzIvcG9zdGdyZXM/c3NsbW9kZT1yZXF1aXJl
      jdbc-uri: amRiYzpwb3N0Z3Jlc3FsOi8vZGVtby1ydy5kZWZhdWx0LnN2Yzo1NDMyL3Bvc3RncmVzP3VzZXI9cG9zdGdyZXMmcGFzc3dvcmQ9Z2VuZXJhdGVkJnNzbG1vZGU9cmVxdWlyZQ==
      ca.crt: YXV0aG9yaXR5IGRlbW8=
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
      password: Z2VuZXJhdGVk
      host: ZGVtby1ydy5kZWZhdWx0LnN2Yw==
      port: NTQzMg==
      dbname: YXBw
      uri: cG9zdGdyZXNxbDovL2FwcDpnZW5lcmF0ZWRAZGVtby1ydy5kZWZhdWx0LnN2Yzo1NDMyL2FwcD9zc2xtb2RlPXJlcXVpcmU=
      jdbc-uri: amRiYzpwb3N0Z3Jlc3FsOi8vZGVtby1ydy5kZWZhdWx0LnN2Yzo1NDMyL2FwcD91c2VyPWFwcCZwYXNzd29yZD1nZW5lcmF0ZWQmc3NsbW9kZT1yZXF1aXJl
      ca.crt: YXV0aG9yaXR5IGRlbW8=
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
      history-pod.json: '{"metadata":{"annotations":{"redoubt.dev/cache-size":"1024","cluster-autoscaler.kubernetes.io/safe-to-evict":"false","karpenter.sh/do-not-disrupt":"true"},"labels":{"app.kubernetes.io/name":"redoubt","app.kubernetes.io/instance":"demo","app.kubernetes.io/managed-by":"redoubt-operator","redoubt.dev/history-of":"demo","app.kubernetes.io/component":"history","redoubt.dev/role":"history","redoubt.dev/volume":"11111111-2222-3333-4444-555555555555"},"namespace":"default","ownerReferences":[{"apiVersion":"redoubt.dev/v1alpha1","controller":true,"kind":"DatabaseCluster","name":"demo","uid":"11111111-2222-3333-4444-555555555555"}]},"spec":{"activeDeadlineSeconds":86400,"automountServiceAccountToken":false,"containers":[{"command":["/bin/sh","-c","[ -x /redoubt/history.sh ] || exit 5; exec /redoubt/history.sh wait /tmp"],"env":[{"name":"POD_IP","valueFrom":{"fieldRef":{"apiVersion":"v1","fieldPath":"status.podIP"}}},{"name":"REDOUBT_VOLUME","value":"11111111-2222-3333-4444-555555555555"},{"name":"REDOUBT_COPIES","value":"1"},{"name":"REDOUBT_WRITE_QUORUM","value":"1"},{"name":"REDOUBT_READ_QUORUM","value":"1"},{"name":"REDOUBT_GROUPS","value":"1"},{"name":"REDOUBT_PG_VERSION","value":"17"},{"name":"REDOUBT_SEGMENTS","value":"storage-0=https://demo-storage-0.demo-storage.default.svc:7000"},{"name":"REDOUBT_TLS_DIR","value":"/etc/redoubt/tls"},{"name":"DOTNET_EnableDiagnostics","value":"0"},{"name":"REDOUBT_NAME","valueFrom":{"fieldRef":{"apiVersion":"v1","fieldPath":"metadata.name"}}},{"name":"REDOUBT_HTTP_LISTEN","value":"$(POD_IP):7101"},{"name":"REDOUBT_PG_BIN","value":"/usr/lib/postgresql/17/bin"},{"name":"REDOUBT_SHIM","value":"/redoubt/pgshim.so"},{"name":"REDOUBT_PORT","value":"5432"},{"name":"REDOUBT_LISTEN_ADDRESSES","value":"$(POD_IP),127.0.0.1"},{"name":"REDOUBT_PARAMETERS_FILE","value":"/etc/redoubt/postgres/parameters.conf"},{"name":"REDOUBT_HBA_FILE","value":"/etc/redoubt/postgres/pg_hba.conf"},{"name":"REDOUBT_CACHE_SIZE_MB","value":"64"},{"name":"REDOUBT_DATA_DIR","value":"/var/lib/redoubt"},{"name":"REDOUBT_DISK_SIZE_FILE","value":"/etc/redoubt/pod/cache-size"},{"name":"REDOUBT_HISTORY_LIVE_HOST","value":"demo-rw.default.svc"},{"name":"REDOUBT_HISTORY_LIVE_PORT","value":"5432"},{"name":"REDOUBT_HISTORY_LIVE_PASSWORD_FILE","value":"/etc/redoubt/live/password"},{"name":"REDOUBT_HISTORY_LIVE_TLS_DIR","value":"/etc/redoubt/live"},{"name":"REDOUBT_HISTORY_DATABASE","value":"app"},{"name":"REDOUBT_HISTORY_LIVE_CA_FILE","value":"/etc/redoubt/live/ca.crt"}],"image":"redoubt-compute:1-pg17","imagePullPolicy":"IfNotPresent","name":"compute","resources":{"limits":{"memory":"1Gi","ephemeral-storage":"10Gi"},"requests":{"cpu":"100m","memory":"256Mi","ephemeral-storage":"512Mi"}},"securityContext":{"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true,"runAsNonRoot":true,"seccompProfile":{"type":"RuntimeDefault"}},"terminationMessagePolicy":"FallbackToLogsOnError","volumeMounts":[{"mountPath":"/var/lib/redoubt","name":"cache"},{"mountPath":"/etc/redoubt/postgres","name":"config","readOnly":true},{"mountPath":"/etc/redoubt/tls","name":"tls","readOnly":true},{"mountPath":"/etc/redoubt/pod","name":"pod","readOnly":true},{"mountPath":"/tmp","name":"tmp"},{"mountPath":"/dev/shm","name":"shm"},{"mountPath":"/etc/redoubt/live","name":"history-live","readOnly":true}]}],"enableServiceLinks":false,"restartPolicy":"Never","securityContext":{"fsGroup":10001,"fsGroupChangePolicy":"OnRootMismatch","runAsGroup":10001,"runAsNonRoot":true,"runAsUser":10001,"seccompProfile":{"type":"RuntimeDefault"}},"serviceAccountName":"demo","terminationGracePeriodSeconds":30,"volumes":[{"emptyDir":{},"name":"cache"},{"configMap":{"defaultMode":292,"name":"demo-postgres"},"name":"config"},{"name":"tls","secret":{"defaultMode":288,"items":[{"key":"ca.crt","path":"ca.crt"},{"key":"compute.crt","path":"tls.crt"},{"key":"compute.key","path":"tls.key"}],"secretName":"demo-tls"}},{"downwardAPI":{"defaultMode":292,"items":[{"fieldRef":{"fieldPath":"metadata.annotations[\u0027redoubt.dev/cache-size\u0027]"},"path":"cache-size"}]},"name":"pod"},{"emptyDir":{},"name":"tmp"},{"emptyDir":{"medium":"Memory"},"name":"shm"},{"name":"history-live","secret":{"defaultMode":288,"items":[{"key":"password","path":"password"},{"key":"ca.crt","path":"ca.crt"}],"secretName":"demo-superuser"}}]}}'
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
      minAvailable: 0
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
        redoubt.dev/default-history: "true"
        redoubt.dev/origin-v1: none
        redoubt.dev/spec-size: "1073741824"
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: demo
        app.kubernetes.io/component: storage
        redoubt.dev/role: storage
        redoubt.dev/index: "0"
        redoubt.dev/volume: 11111111-2222-3333-4444-555555555555
        redoubt.dev/shape: copies-1.groups-1.pg-17
        redoubt.dev/zone: a
      name: demo-storage-0
      namespace: default
    spec:
      accessModes:
        - ReadWriteOnce
      resources:
        requests:
          storage: 1Gi
  - apiVersion: v1
    kind: Pod
    metadata:
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict: "false"
        karpenter.sh/do-not-disrupt: "true"
        redoubt.dev/spec-hash: 37251ab5b3498022
      labels:
        app.kubernetes.io/name: redoubt
        app.kubernetes.io/instance: demo
        app.kubernetes.io/managed-by: redoubt-operator
        redoubt.dev/cluster: demo
        app.kubernetes.io/component: storage
        redoubt.dev/role: storage
        redoubt.dev/index: "0"
        redoubt.dev/zone: a
      name: demo-storage-0
      namespace: default
      ownerReferences:
        - apiVersion: redoubt.dev/v1alpha1
          blockOwnerDeletion: true
          controller: true
          kind: DatabaseCluster
          name: demo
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
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - podAffinityTerm:
                labelSelector:
                  matchLabels:
                    redoubt.dev/cluster: demo
                    redoubt.dev/role: storage
                topologyKey: kubernetes.io/hostname
              weight: 100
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
              value: storage-0=https://demo-storage-0.demo-storage.default.svc:7000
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
              value: "268435456"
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
      hostname: demo-storage-0
      restartPolicy: Always
      securityContext:
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: demo
      subdomain: demo-storage
      terminationGracePeriodSeconds: 30
      volumes:
        - name: data
          persistentVolumeClaim:
            claimName: demo-storage-0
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
            secretName: demo-tls
        - emptyDir:
            sizeLimit: 256Mi
          name: tmp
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
        redoubt.dev/pod: none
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
      message: 'Not complete: demo-storage-0 (starting)'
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
  service: demo-rw
  replicas: 0
  selector: redoubt.dev/cluster=demo,redoubt.dev/role=replica
  replicasReady: 0/0
  segmentsReady: 0/1
  segments:
    - name: demo-storage-0
      group: 0
      zone: a
      state: starting
  history:
    window: 1d
    message: too few storage copies report the history window
