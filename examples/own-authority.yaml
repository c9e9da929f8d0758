# A private CA: cert-manager issues PostgreSQL's server certificate, and storage trusts an object store signed by the same CA.
# Requires a ClusterIssuer named corporate, a ConfigMap corporate-ca with ca.crt, and the Secret backups of scheduled-snapshots.yaml.
apiVersion: redoubt.dev/v1alpha1
kind: DatabaseCluster
metadata:
  name: ledger
spec:
  tls:
    issuerRef: {name: corporate, kind: ClusterIssuer}
    hosts: [ledger.example.com]
  storage:
    copies: 3
    size: 20Gi
    podTemplate:
      env: [{name: SSL_CERT_FILE, value: /etc/corporate/ca.crt}]
      volumes: [{name: corporate, configMap: {name: corporate-ca}}]
      volumeMounts: [{name: corporate, mountPath: /etc/corporate, readOnly: true}]
  objectStore:
    url: s3://backups/ledger
    endpoint: https://minio.example.com:9000
    secretName: backups
