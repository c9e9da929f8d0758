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
    resources: [databaseclusters, databaseclusters/status, databasebranches, databasebranches/status, databasesnapshots, databasesnapshots/status, snapshotschedules, snapshotschedules/status, changestreams, changestreams/status]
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
    resources: [databaseclusters, databasebranches, databasesnapshots, snapshotschedules, changestreams]
    verbs: [create, update, patch, delete, deletecollection]
