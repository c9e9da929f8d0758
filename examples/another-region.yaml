# A standby cluster for disaster recovery, in another region than the cluster shop of scheduled-snapshots.yaml. It needs only that cluster's
# archive, which it replays continuously. The Service shop-elsewhere-r serves reads, with the source's roles and passwords.
# If the source is lost: kubectl redoubt promote shop-elsewhere
apiVersion: redoubt.dev/v1alpha1
kind: DatabaseCluster
metadata:
  name: shop-elsewhere
spec:
  storage:
    copies: 3
    size: 20Gi
  bootstrap:
    restore:
      objectStore:
        url: s3://backups/shop
        region: eu-central-1
        secretName: backups
        encryptionSecretName: backups-key
      follow: true
