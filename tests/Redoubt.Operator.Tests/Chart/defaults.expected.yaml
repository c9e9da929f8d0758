---
# Source: redoubt/templates/poddisruptionbudget.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: redoubt
  namespace: redoubt-system
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
spec:
  minAvailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: redoubt-operator
      app.kubernetes.io/instance: redoubt
---
# Source: redoubt/templates/serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: redoubt
  namespace: redoubt-system
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
---
# Source: redoubt/templates/rbac.yaml
# What the operator may do to clusters and the objects that it makes for them.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: redoubt-clusters
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
rules:
  # It creates and deletes the scratch clusters of test restores (spec.objectStore.verify).
  - apiGroups: [redoubt.dev]
    resources: [databaseclusters]
    verbs: [get, list, watch, patch, create, delete]
  - apiGroups: [redoubt.dev]
    resources: [databaseclusters/status]
    verbs: [patch]
  - apiGroups: [redoubt.dev]
    resources: [databasesnapshots]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [redoubt.dev]
    resources: [databasebranches, poolclaims]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [redoubt.dev]
    resources: [changestreams, storagepools]
    verbs: [get, list, watch, patch]
  - apiGroups: [redoubt.dev]
    resources: [snapshotschedules]
    verbs: [get, list, watch]
  - apiGroups: [redoubt.dev]
    resources: [changestreams/status, databasebranches/status, databasesnapshots/status, snapshotschedules/status, storagepools/status, poolclaims/status]
    verbs: [patch]
  # Owner references that block deletion need this where the API server enforces it.
  - apiGroups: [redoubt.dev]
    resources: [databaseclusters/finalizers, databasebranches/finalizers, changestreams/finalizers]
    verbs: [update]
  # There, changing the owner of an object also needs delete on it: of Secrets when spec.deletionPolicy changes, and of the rest when
  # a cluster adopts what an earlier one of its name has left.
  - apiGroups: [""]
    resources: [pods, persistentvolumeclaims, services, configmaps, secrets, serviceaccounts]
    verbs: [get, list, watch, create, patch, delete]
  # A change of a compute's CPU needs no new pod.
  - apiGroups: [""]
    resources: [pods/resize]
    verbs: [patch]
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  # Copies in a pool count in their namespace's quota of storage.
  - apiGroups: [""]
    resources: [resourcequotas]
    verbs: [get, list, watch]
  # A copy in a pool keeps the host name of a storage pod.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [monitoring.coreos.com]
    resources: [podmonitors]
    verbs: [get, create, patch, delete]
  - apiGroups: [cert-manager.io]
    resources: [certificates]
    verbs: [get, create, patch, delete]
---
# Source: redoubt/templates/rbac.yaml
# Zones come from nodes; whether volumes can be made and grow, from storage classes; whether a disk can leave its node, from its
# PersistentVolume. Selectors need the labels of namespaces. Helm never upgrades a definition: the operator does.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: redoubt-topology
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
rules:
  - apiGroups: [""]
    resources: [nodes, namespaces, persistentvolumes]
    verbs: [get, list, watch]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get, list, watch]
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames: [databaseclusters.redoubt.dev, databasebranches.redoubt.dev, databasesnapshots.redoubt.dev, snapshotschedules.redoubt.dev, changestreams.redoubt.dev, storagepools.redoubt.dev, poolclaims.redoubt.dev]
    verbs: [get, create, patch]
---
# Source: redoubt/templates/roles.yaml
# What people may do to clusters who have the roles view, edit or admin of Kubernetes.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: redoubt-view
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
    rbac.authorization.k8s.io/aggregate-to-view: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [redoubt.dev]
    resources: [databaseclusters, databaseclusters/status, databasebranches, databasebranches/status, databasesnapshots, databasesnapshots/status, snapshotschedules, snapshotschedules/status, changestreams, changestreams/status, storagepools, storagepools/status, poolclaims, poolclaims/status]
    verbs: [get, list, watch]
---
# Source: redoubt/templates/roles.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: redoubt-edit
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [redoubt.dev]
    resources: [databaseclusters, databasebranches, databasesnapshots, snapshotschedules, changestreams, storagepools, poolclaims]
    verbs: [create, update, patch, delete, deletecollection]
---
# Source: redoubt/templates/roles.yaml
# What kubectl redoubt history, recover, diff and undo need; edit and admin have all of it. Whoever may create a pod may mount every
# Secret of the namespace, so this role amounts to the superuser's password of each cluster there. Nothing is bound to it.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: redoubt-history
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
rules:
  - apiGroups: [redoubt.dev]
    resources: [databaseclusters, databasebranches]
    verbs: [get, list]
  - apiGroups: [redoubt.dev]
    resources: [databasesnapshots]
    verbs: [get, create]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, create, delete]
  - apiGroups: [""]
    resources: [pods/exec]
    verbs: [get, create]
---
# Source: redoubt/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: redoubt-clusters
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: redoubt-clusters
subjects:
  - kind: ServiceAccount
    name: redoubt
    namespace: redoubt-system
---
# Source: redoubt/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: redoubt-topology
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: redoubt-topology
subjects:
  - kind: ServiceAccount
    name: redoubt
    namespace: redoubt-system
---
# Source: redoubt/templates/rbac.yaml
# Leader election.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: redoubt-leader
  namespace: redoubt-system
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [redoubt]
    verbs: [get, update]
---
# Source: redoubt/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: redoubt-leader
  namespace: redoubt-system
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: redoubt-leader
subjects:
  - kind: ServiceAccount
    name: redoubt
    namespace: redoubt-system
---
# Source: redoubt/templates/deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: redoubt
  namespace: redoubt-system
  labels:
    app.kubernetes.io/name: redoubt-operator
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: redoubt-operator
      app.kubernetes.io/instance: redoubt
  template:
    metadata:
      labels:
        app.kubernetes.io/name: redoubt-operator
        app.kubernetes.io/instance: redoubt
        app.kubernetes.io/version: "0.4.0"
        app.kubernetes.io/managed-by: Helm
        helm.sh/chart: redoubt-0.4.0
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: tmp
    spec:
      serviceAccountName: redoubt
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: redoubt-operator
              app.kubernetes.io/instance: redoubt
      containers:
        - name: operator
          image: redoubt:0.4.0
          imagePullPolicy: IfNotPresent
          command: [/redoubt/Redoubt.Operator]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - name: REDOUBT_STORAGE_IMAGE
              value: redoubt:0.4.0
            - name: REDOUBT_COMPUTE_IMAGE_PG17
              value: redoubt-compute:0.4.0-pg17
            - name: REDOUBT_COMPUTE_IMAGE_PG18
              value: redoubt-compute:0.4.0-pg18
            - name: REDOUBT_COMPUTE_IMAGE_PG19
              value: redoubt-compute:0.4.0-pg19
            - name: REDOUBT_HTTP_LISTEN
              value: $(POD_IP):8080
            - name: REDOUBT_LOG_FORMAT
              value: json
            - name: REDOUBT_LEASE_NAME
              value: redoubt
            - name: REDOUBT_RUN_AS_USER
              value: "10001"
            - name: REDOUBT_MAX_CONCURRENT_ROLLOUTS
              value: "1"
            - name: DOTNET_EnableDiagnostics
              value: "0"
          ports:
            - name: http
              containerPort: 8080
              protocol: TCP
          startupProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 1
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 2
          resources:
            limits:
              memory: 256Mi
            requests:
              cpu: 50m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            runAsNonRoot: true
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}
---
# Source: redoubt/templates/uninstall.yaml
# Before the operator goes: clusters that it looks after would wait for it for ever when they are deleted. The Job fails while there are any, and
# with force=true it takes the operator's finalizer off them instead.
apiVersion: batch/v1
kind: Job
metadata:
  name: redoubt-uninstall
  namespace: redoubt-system
  labels:
    app.kubernetes.io/name: redoubt-uninstall
    app.kubernetes.io/instance: redoubt
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: redoubt-0.4.0
  annotations:
    helm.sh/hook: pre-delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 120
  template:
    metadata:
      labels:
        app.kubernetes.io/name: redoubt-uninstall
        app.kubernetes.io/instance: redoubt
        sidecar.istio.io/inject: "false"
    spec:
      serviceAccountName: redoubt
      restartPolicy: Never
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: uninstall
          image: redoubt:0.4.0
          imagePullPolicy: IfNotPresent
          command: [/redoubt/Redoubt.Operator, uninstall]
          env:
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: REDOUBT_LEASE_NAME
              value: redoubt
            - name: DOTNET_EnableDiagnostics
              value: "0"
          resources:
            limits:
              memory: 256Mi
            requests:
              cpu: 50m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            runAsNonRoot: true
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          volumeMounts:
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}
