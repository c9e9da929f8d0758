# Scrapes the namespace default, with the labels that the PodMonitors of the chart and the operator give.
global: {scrape_interval: 10s, evaluation_interval: 10s}
rule_files: [rules.yaml]
scrape_configs:
  - job_name: redoubt
    kubernetes_sd_configs: &pods [{role: pod, namespaces: {names: [default]}}]
    relabel_configs:
      - &port {action: keep, source_labels: [__meta_kubernetes_pod_container_port_name], regex: http}
      - &ended {action: drop, source_labels: [__meta_kubernetes_pod_phase], regex: Failed|Succeeded}
      - &namespace {target_label: namespace, source_labels: [__meta_kubernetes_namespace]}
      - &pod {target_label: pod, source_labels: [__meta_kubernetes_pod_name]}
      - {target_label: container, source_labels: [__meta_kubernetes_pod_container_name]}
      - {target_label: stream, source_labels: [__meta_kubernetes_pod_label_redoubt_dev_stream]}
      - {target_label: redoubt_cluster, source_labels: [__meta_kubernetes_pod_label_redoubt_dev_cluster]}
      - {target_label: redoubt_cluster, source_labels: [__meta_kubernetes_pod_label_redoubt_dev_stream_of], regex: (.+)}
      - {action: keep, source_labels: [redoubt_cluster], regex: .+}
      - {target_label: cluster, source_labels: [redoubt_cluster]}
  - job_name: redoubt-operator
    honor_labels: true # the label namespace is that of the cluster
    kubernetes_sd_configs: *pods
    relabel_configs:
      - {action: keep, source_labels: [__meta_kubernetes_pod_label_app_kubernetes_io_name], regex: redoubt-operator}
      - *port
      - *ended
      - *namespace
      - *pod
