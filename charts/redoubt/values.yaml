# Prefix of every image name, such as registry.example.com/redoubt/
imagePrefix: ""

image:
  # Image of the operator and the storage pods.
  name: redoubt
  # Tag of that image. Defaults to the chart's appVersion.
  tag: ""
  # Pull policy of the operator's pods: Always, IfNotPresent or Never.
  pullPolicy: IfNotPresent

computeImage:
  # Image of the compute pods.
  name: redoubt-compute
  # Tag of that image, to which -pg17, -pg18 or -pg19 is appended. Defaults to the chart's appVersion.
  tag: ""

# Registry credentials of the operator's pods, as a list of {name: SECRET}. Clusters use spec.images.pullSecrets.
imagePullSecrets: []

# Number of operator pods, from 1 to 5. One is the leader and the others stand by.
replicas: 2

podDisruptionBudget:
  # With two or more replicas, keep one operator running while nodes are drained. Turn it off to drain the only node.
  enabled: true

# Manage only clusters in this namespace. Empty means all namespaces.
watchNamespace: ""

# Namespaces to ignore, such as those that another operator manages.
excludeNamespaces: []

# Manage only clusters that match this label selector, such as shard=a. Empty means all clusters.
clusterSelector: ""

# How many clusters and pools an upgrade of the operator restarts at once. 0 means all.
maxConcurrentRollouts: 1

# User and group ID of the operator and of the clusters' pods. null lets the platform assign them, as OpenShift does.
runAsUser: 10001

# Allow uninstalling while clusters exist, and remove the operator's finalizer from them. They keep running unmanaged, and deleting one
# leaves its volumes. Set it with helm upgrade --reuse-values before uninstalling.
force: false

serviceAccount:
  # Name of the operator's ServiceAccount. Defaults to the name of its Deployment.
  name: ""
  # Annotations of the operator's ServiceAccount.
  annotations: {}

# CPU and memory of the operator's container.
resources:
  requests: {cpu: 50m, memory: 128Mi}
  limits: {memory: 256Mi}

# Annotations of the operator's pods.
podAnnotations: {}
# Node selector of the operator's pods.
nodeSelector: {}
# Tolerations of the operator's pods.
tolerations: []
# Affinity of the operator's pods.
affinity: {}
# PriorityClass of the operator's pods.
priorityClassName: ""

# Format of the operator's log: text or json.
logFormat: json

# OTLP endpoint for traces, such as http://collector.monitoring:4317. Empty disables tracing.
# The operator sends all of its traces. Database pods that start afterwards send 1%, and none is restarted for it.
otlpEndpoint: ""

# OTLP protocol: grpc (when empty) or http/protobuf.
otlpProtocol: ""

monitoring:
  serviceMonitor:
    # Create a ServiceMonitor for the operator. Requires the Prometheus operator. Enable this or podMonitor, not both.
    enabled: false
    # Scrape interval.
    interval: 30s
    # Labels by which Prometheus selects the ServiceMonitor.
    labels: {}
  podMonitor:
    # Create a PodMonitor for the operator. Requires the Prometheus operator.
    enabled: false
    # Scrape interval.
    interval: 30s
    # Labels by which Prometheus selects the PodMonitor.
    labels: {}
  rules:
    # Create a PrometheusRule with alerts for the clusters and the operator. Requires the Prometheus operator.
    enabled: false
    # Labels by which Prometheus selects the PrometheusRule.
    labels: {}
    # URL at which the pages of docs/runbooks are published, with a trailing slash.
    runbooks: docs/runbooks/
  dashboards:
    # Create the Grafana dashboards as ConfigMaps.
    enabled: false
    # Labels by which Grafana's sidecar selects the ConfigMaps.
    labels: {grafana_dashboard: "1"}

networkPolicy:
  # Create a NetworkPolicy that denies ingress to the operator. The metrics port stays open if serviceMonitor or podMonitor is enabled.
  enabled: false
