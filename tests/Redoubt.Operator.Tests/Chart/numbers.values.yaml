# Numbers, which Helm reads as floats, and names that YAML would read as numbers or booleans.
runAsUser: 1000680000
watchNamespace: "2024"
excludeNamespaces: ["1e3"]
priorityClassName: "1000"
serviceAccount: {name: "no", annotations: {example.com/account: 123456789012}}
podAnnotations: {prometheus.io/port: 8080, prometheus.io/scrape: true, example.com/share: 0.5}
nodeSelector: {example.com/pool: 1000000}
tolerations: [{key: a, operator: Exists, effect: NoExecute, tolerationSeconds: 31536000}]
resources: {limits: {memory: 2147483648}}
otlpProtocol: http/protobuf
monitoring:
  podMonitor: {enabled: true, labels: {shard: 1}}
