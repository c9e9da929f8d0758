# The head of krew's manifest for kubectl redoubt; manifest.sh puts in the version and appends the platforms.
apiVersion: krew.googlecontainertools.github.com/v1alpha2
kind: Plugin
metadata:
  name: redoubt
spec:
  version: vVERSION
  shortDescription: Manage Redoubt's PostgreSQL clusters
  description: |
    Shows the status of a DatabaseCluster, opens psql in it, takes snapshots, restores to a point in time (as a new cluster or in
    place), switches over to a replica, promotes a standby cluster, and packs what a bug report needs.
  caveats: |
    Needs psql for "kubectl redoubt psql", and pgbench for "kubectl redoubt bench". For completion, copy kubectl_complete-redoubt
    into a folder of the PATH.
  platforms:
