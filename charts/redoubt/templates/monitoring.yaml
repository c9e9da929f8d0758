{{- if .Values.monitoring.serviceMonitor.enabled }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "redoubt.name" . }}-metrics
  namespace: {{ toYaml .Release.Namespace }}
  labels:
    {{- include "redoubt.labels" . | nindent 4 }}
spec:
  clusterIP: None
  selector:
    {{- include "redoubt.selector" . | nindent 4 }}
  ports:
    - name: http
      port: 8080
      targetPort: http
      protocol: TCP
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "redoubt.name" . }}
  namespace: {{ toYaml .Release.Namespace }}
  labels:
    {{- include "redoubt.labels" . | nindent 4 }}
    {{- with .Values.monitoring.serviceMonitor.labels }}
    {{- include "redoubt.strings" . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "redoubt.selector" . | nindent 6 }}
  endpoints:
    - port: http
      path: /metrics
      honorLabels: true # the label namespace is that of the cluster
      interval: {{ .Values.monitoring.serviceMonitor.interval }}
{{- end }}
{{- if .Values.monitoring.podMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "redoubt.name" . }}
  namespace: {{ toYaml .Release.Namespace }}
  labels:
    {{- include "redoubt.labels" . | nindent 4 }}
    {{- with .Values.monitoring.podMonitor.labels }}
    {{- include "redoubt.strings" . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "redoubt.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: http
      path: /metrics
      honorLabels: true # the label namespace is that of the cluster
      interval: {{ .Values.monitoring.podMonitor.interval }}
{{- end }}
{{- if .Values.monitoring.rules.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "redoubt.name" . }}
  namespace: {{ toYaml .Release.Namespace }}
  labels:
    {{- include "redoubt.labels" . | nindent 4 }}
    {{- with .Values.monitoring.rules.labels }}
    {{- include "redoubt.strings" . | nindent 4 }}
    {{- end }}
spec:
  {{- .Files.Get "monitoring/rules.yaml" | replace "RUNBOOKS/" .Values.monitoring.rules.runbooks | fromYaml | toYaml | nindent 2 }}
{{- end }}
{{- if .Values.monitoring.dashboards.enabled }}
{{- range $path, $_ := .Files.Glob "monitoring/dashboards/*.json" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "redoubt.name" $ }}-dashboard-{{ base $path | trimSuffix ".json" }}
  namespace: {{ toYaml $.Release.Namespace }}
  labels:
    {{- include "redoubt.labels" $ | nindent 4 }}
    {{- include "redoubt.strings" $.Values.monitoring.dashboards.labels | nindent 4 }}
data:
  redoubt-{{ base $path }}: |-
    {{- $.Files.Get $path | nindent 4 }}
{{- end }}
{{- end }}
