# Copies a running PostgreSQL server into the new cluster shop, which follows it and is read-only until the cutover.
# Create the Secret first. A CloudNativePG cluster's Secret has the key uri too.
#   kubectl create secret generic old-server --from-file=uri=/dev/stdin    # type postgresql://admin:PASSWORD@old-rw:5432/postgres
# Watch with kubectl redoubt import status shop. For the cutover, add promote: Complete.
apiVersion: redoubt.dev/v1alpha1
kind: DatabaseCluster
metadata:
  name: shop
spec:
  storage:
    copies: 3
    size: 20Gi
  bootstrap:
    import:
      secretName: old-server
