# What people may do to clusters who have the roles view, edit or admin of Kubernetes.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "redoubt.name" . }}-view
  labels:
    {{- include "redoubt.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-view: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [redoubt.dev]
    resources: [databaseclusters, databaseclusters/status, databasebranches, databasebranches/status, databasesnapshots, databasesnapshots/status, snapshotschedules, snapshotschedules/status, changestreams, changestreams/status, storagepools, storagepools/status, poolclaims, poolclaims/status]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "redoubt.name" . }}-edit
  labels:
    {{- include "redoubt.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [redoubt.dev]
    resources: [databaseclusters, databasebranches, databasesnapshots, snapshotschedules, changestreams, storagepools, poolclaims]
    verbs: [create, update, patch, delete, deletecollection]
---
# What kubectl redoubt history, recover, diff and undo need; edit and admin have all of it. Whoever may create a pod may mount every
# Secret of the namespace, so this role amounts to the superuser's password of each cluster there. Nothing is bound to it.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "redoubt.name" . }}-history
  labels:
    {{- include "redoubt.labels" . | nindent 4 }}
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
