{{- $name := include "redoubt.name" . }}
{{- $namespaced := ne .Values.watchNamespace "" }}
# What the operator may do to clusters and the objects that it makes for them.
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ if $namespaced }}Role{{ else }}ClusterRole{{ end }}
metadata:
  name: {{ $name }}-clusters
  {{- if $namespaced }}
  namespace: {{ toYaml .Values.watchNamespace }}
  {{- end }}
  labels:
    {{- include "redoubt.labels" . | nindent 4 }}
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
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ if $namespaced }}RoleBinding{{ else }}ClusterRoleBinding{{ end }}
metadata:
  name: {{ $name }}-clusters
  {{- if $namespaced }}
  namespace: {{ toYaml .Values.watchNamespace }}
  {{- end }}
  labels:
    {{- include "redoubt.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: {{ if $namespaced }}Role{{ else }}ClusterRole{{ end }}
  name: {{ $name }}-clusters
subjects:
  - kind: ServiceAccount
    name: {{ include "redoubt.serviceAccount" . }}
    namespace: {{ toYaml .Release.Namespace }}
---
# Zones come from nodes; whether volumes can be made and grow, from storage classes; whether a disk can leave its node, from its
# PersistentVolume. Selectors need the labels of namespaces. Helm never upgrades a definition: the operator does.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-topology
  labels:
    {{- include "redoubt.labels" . | nindent 4 }}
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
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}-topology
  labels:
    {{- include "redoubt.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}-topology
subjects:
  - kind: ServiceAccount
    name: {{ include "redoubt.serviceAccount" . }}
    namespace: {{ toYaml .Release.Namespace }}
---
# Leader election.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-leader
  namespace: {{ toYaml .Release.Namespace }}
  labels:
    {{- include "redoubt.labels" . | nindent 4 }}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [{{ $name }}]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-leader
  namespace: {{ toYaml .Release.Namespace }}
  labels:
    {{- include "redoubt.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-leader
subjects:
  - kind: ServiceAccount
    name: {{ include "redoubt.serviceAccount" . }}
    namespace: {{ toYaml .Release.Namespace }}
