# Point-in-time recovery (PITR) of the cluster shop of scheduled-snapshots.yaml into a new cluster, from the object store alone.
# The cluster is usable once it is Ready and copies its pages in the background. Without time, the whole archive is restored.
# To archive the new cluster too, give it its own objectStore.
apiVersion: redoubt.dev/v1alpha1
kind: DatabaseCluster
metadata:
  name: shop-restored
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
      time: "2026-03-01T14:03:00+01:00"
