{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "redoubt.name" . }}
  namespace: {{ toYaml .Release.Namespace }}
  labels:
    {{- include "redoubt.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "redoubt.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    {{- if or .Values.monitoring.serviceMonitor.enabled .Values.monitoring.podMonitor.enabled }}
    - from:
        - namespaceSelector: {}
      ports:
        - port: 8080
          protocol: TCP
    {{- else }}
    []
    {{- end }}
{{- end }}
