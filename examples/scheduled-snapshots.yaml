# Two kinds of backup. WAL is archived to S3 within seconds, which allows point-in-time recovery for 35 days even if all volumes are lost.
# A daily snapshot stays in the cluster's storage. Create the bucket and these Secrets first:
#   kubectl create secret generic backups --from-literal=AWS_ACCESS_KEY_ID=… --from-literal=AWS_SECRET_ACCESS_KEY=…
#   kubectl create secret generic backups-key --from-literal=key=$(openssl rand -hex 32)    # keep a copy of this key elsewhere
apiVersion: redoubt.dev/v1alpha1
kind: DatabaseCluster
metadata:
  name: shop
spec:
  storage:
    copies: 3
    size: 20Gi
  objectStore:
    url: s3://backups/shop
    region: eu-central-1
    secretName: backups
    encryptionSecretName: backups-key
  retention: 35d
---
apiVersion: redoubt.dev/v1alpha1
kind: SnapshotSchedule
metadata:
  name: shop-nightly
spec:
  cluster: shop
  schedule: "0 3 * * *" # UTC
  keep: 7
