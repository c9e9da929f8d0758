# The standby of peer-east.yaml, in another region.
# The Secrets west-app and west-superuser need the passwords of east-app and east-superuser.
apiVersion: redoubt.dev/v1alpha1
kind: DatabaseCluster
metadata:
  name: west
spec:
  storage: {copies: 3, size: 20Gi}
  objectStore: {url: "s3://backups-west/shop", region: eu-west-1, secretName: backups}
  peer:
    objectStore: {url: "s3://backups-east/shop", region: eu-central-1, secretName: backups}
  bootstrap:
    restore:
      objectStore: {url: "s3://backups-east/shop", region: eu-central-1, secretName: backups}
      follow: true
