steps: []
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
      uri: cG9zdGdyZXNxbDovL3Bvc3RncmVzOmtlcHRAZGVtby1ydy5kZWZhdWx0LnN2Yzo1NDMyL3Bvc3RncmVz
      jdbc-uri: amRiYzpwb3N0Z3Jlc3FsOi8vZGVtby1ydy5kZWZhdWx0LnN2Yzo1NDMyL3Bvc3RncmVzP3VzZXI9cG9zdGdyZXMmcGFzc3dvcmQ9a2VwdA==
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
      uri: cG9zdGdyZXNxbDovL2FwcDprZXB0QGRlbW8tcncuZGVmYXVsdC5zdmM6NTQzMi9hcHA=
      jdbc-uri: amRiYzpwb3N0Z3Jlc3FsOi8vZGVtby1ydy5kZWZhdWx0LnN2Yzo1NDMyL2FwcD91c2VyPWFwcCZwYXNzd29yZD1rZXB0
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
          redoubt.dev/role: storage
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
        redoubt.dev/shape: copies-1.groups-1.pg-17
        redoubt.dev/zone: a
      name: demo-storage-0
      namespace: default
    spec:
      accessModes:
        - ReadWriteOnce
      resources:
        requests:
          storage: 20Gi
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
        redoubt.dev/pod: demo-compute-1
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
events: []
status:
  phase: Ready
  message: Ready
  observedGeneration: 1
  conditions:
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: PostgreSQL 17 in demo-compute-1 accepts connections and commits
      observedGeneration: 1
      reason: AcceptingConnections
      status: "True"
      type: Ready
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: PostgreSQL accepts all parameters
      observedGeneration: 1
      reason: Accepted
      status: "True"
      type: ParametersValid
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Every group has a write quorum
      observedGeneration: 1
      reason: QuorumReached
      status: "True"
      type: WriteQuorum
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: All segments are complete; there is one copy only
      observedGeneration: 1
      reason: AllComplete
      status: "True"
      type: StorageHealthy
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: The cluster matches its spec
      observedGeneration: 1
      reason: UpToDate
      status: "False"
      type: Progressing
    - lastTransitionTime: 2026-01-02T03:04:05Z
      message: Nothing is wrong
      observedGeneration: 1
      reason: Sound
      status: "False"
      type: Degraded
  volumeId: 11111111-2222-3333-4444-555555555555
  epoch: 1
  vdl: 0/2000000
  primary: demo-compute-1
  computeGeneration: 1
  computeImage: redoubt-compute:1-pg17
  lastGoodComputeImage: redoubt-compute:1-pg17
  storageSize: 10Gi
  postgresVersion: 17
  service: demo-rw
  replicas: 0
  selector: redoubt.dev/cluster=demo,redoubt.dev/role=replica
  replicasReady: 0/0
  segmentsReady: 1/1
  segments:
    - name: demo-storage-0
      group: 0
      zone: a
      node: w1
      state: complete
      scl: 0/2000000
      appliedLsn: 0/1F00000
