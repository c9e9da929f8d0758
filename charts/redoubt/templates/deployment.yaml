apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "redoubt.name" . }}
  namespace: {{ toYaml .Release.Namespace }}
  labels:
    {{- include "redoubt.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas | int }}
  selector:
    matchLabels:
      {{- include "redoubt.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "redoubt.labels" . | nindent 8 }}
      annotations:
        {{- $defaults := dict "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes" "tmp" }}
        {{- include "redoubt.strings" (mergeOverwrite $defaults (.Values.podAnnotations | default dict)) | nindent 8 }}
    spec:
      serviceAccountName: {{ include "redoubt.serviceAccount" . }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ toYaml . }}
      {{- end }}
      securityContext:
        {{- include "redoubt.podSecurity" . | nindent 8 }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "redoubt.selector" . | nindent 14 }}
      containers:
        - name: operator
          image: {{ include "redoubt.image" . }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [/redoubt/Redoubt.Operator]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - name: REDOUBT_STORAGE_IMAGE
              value: {{ include "redoubt.image" . }}
            - name: REDOUBT_COMPUTE_IMAGE_PG17
              value: {{ include "redoubt.computeImage" . }}-pg17
            - name: REDOUBT_COMPUTE_IMAGE_PG18
              value: {{ include "redoubt.computeImage" . }}-pg18
            - name: REDOUBT_COMPUTE_IMAGE_PG19
              value: {{ include "redoubt.computeImage" . }}-pg19
            - name: REDOUBT_HTTP_LISTEN
              value: $(POD_IP):8080
            - name: REDOUBT_LOG_FORMAT
              value: {{ .Values.logFormat }}
            - name: REDOUBT_LEASE_NAME
              value: {{ include "redoubt.name" . }}
            - name: REDOUBT_RUN_AS_USER
              value: {{ with .Values.runAsUser }}{{ . | int64 | quote }}{{ else }}"none"{{ end }}
            {{- /* helm upgrade --reuse-values from an earlier chart lacks the value, and the operator then uses its default. */}}
            {{- if hasKey .Values "maxConcurrentRollouts" }}
            - name: REDOUBT_MAX_CONCURRENT_ROLLOUTS
              value: {{ .Values.maxConcurrentRollouts | int64 | quote }}
            {{- end }}
            {{- with .Values.excludeNamespaces }}
            - name: REDOUBT_EXCLUDE_NAMESPACES
              value: {{ join "," . | toYaml }}
            {{- end }}
            {{- with .Values.clusterSelector }}
            - name: REDOUBT_CLUSTER_SELECTOR
              value: {{ . | quote }}
            {{- end }}
            {{- with .Values.watchNamespace }}
            - name: REDOUBT_WATCH_NAMESPACE
              value: {{ toYaml . }}
            {{- end }}
            {{- with .Values.otlpEndpoint }}
            - name: OTEL_EXPORTER_OTLP_ENDPOINT
              value: {{ toYaml . }}
            {{- end }}
            {{- with .Values.otlpProtocol }}
            - name: OTEL_EXPORTER_OTLP_PROTOCOL
              value: {{ . }}
            {{- end }}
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
            {{- toYaml .Values.resources | nindent 12 }}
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
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- include "redoubt.strings" . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
