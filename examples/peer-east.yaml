# The primary of two clusters that can switch roles: kubectl redoubt demote east. The other is peer-west.yaml.
apiVersion: redoubt.dev/v1alpha1
kind: DatabaseCluster
metadata:
  name: east
spec:
  storage: {copies: 3, size: 20Gi}
  objectStore: {url: "s3://backups-east/shop", region: eu-central-1, secretName: backups}
  peer:
    objectStore: {url: "s3://backups-west/shop", region: eu-west-1, secretName: backups}
