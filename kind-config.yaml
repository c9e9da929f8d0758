# The cluster of ./redoubt kind up.
# Three workers, each a zone of its own, so that six copies spread two per zone.
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
name: redoubt
nodes:
  - role: control-plane
  - role: worker
    labels: {topology.kubernetes.io/zone: a}
  - role: worker
    labels: {topology.kubernetes.io/zone: b}
  - role: worker
    labels: {topology.kubernetes.io/zone: c}
