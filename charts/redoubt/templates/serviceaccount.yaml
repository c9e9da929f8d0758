apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "redoubt.serviceAccount" . }}
  namespace: {{ toYaml .Release.Namespace }}
  labels:
    {{- include "redoubt.labels" . | nindent 4 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations:
    {{- include "redoubt.strings" . | nindent 4 }}
  {{- end }}
