# Put before every image name, for example registry.example.com/redoubt/
imagePrefix: ""

image:
  # Operator and storage share one image.
  name: redoubt
  # Empty: the version of the chart's application.
  tag: ""
  pullPolicy: IfNotPresent

computeImage:
  # -pg17 or -pg18 is added to the tag.
  name: redoubt-compute
  tag: ""

imagePullSecrets: []

# One leads, the others wait to take over.
replicas: 2

# The only namespace whose clusters are looked after; all when empty.
watchNamespace: ""

# Namespaces whose clusters are left alone, for example because another operator looks after them.
excludeNamespaces: []

# Only clusters with these labels are looked after, for example shard=a; all when empty. So several operators can share many clusters.
clusterSelector: ""

# User and group id of the operator and of the clusters' pods. null leaves them out, for clusters that choose ids themselves (OpenShift).
runAsUser: 10001

# Whether uninstalling takes the operator's finalizer off all clusters. They go on running, nobody looks after them, and deleting one ends at
# once and leaves its volumes. Without it the chart is not uninstalled while there are clusters. Set it with helm upgrade --reuse-values first.
force: false

serviceAccount:
  # Empty: the name of the release.
  name: ""
  annotations: {}

resources:
  requests: {cpu: 50m, memory: 128Mi}
  limits: {memory: 256Mi}

podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""

# text or json.
logFormat: json

# Where traces go (OTLP), for example http://collector.monitoring:4317; none when empty.
# The operator sends all of its traces. Database pods that start afterwards send one in a hundred; none is restarted for it.
otlpEndpoint: ""

# grpc (when empty) or http/protobuf.
otlpProtocol: ""

monitoring:
  # At most one of the two; both need the Prometheus operator.
  serviceMonitor:
    enabled: false
    interval: 30s
    labels: {}
  podMonitor:
    enabled: false
    interval: 30s
    labels: {}
  # Alerts for clusters and the operator; needs the Prometheus operator.
  rules:
    enabled: false
    labels: {}
    # Where the pages of docs/runbooks are published; ends with a slash.
    runbooks: docs/runbooks/
  # Grafana dashboards as ConfigMaps, which Grafana's sidecar finds by their label.
  dashboards:
    enabled: false
    labels: {grafana_dashboard: "1"}

# Lets nobody reach the operator but the kubelet and scrapers of metrics.
networkPolicy:
  enabled: false
