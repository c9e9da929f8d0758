# PostgreSQL from your own image, here the official one with PostGIS. The image needs PostgreSQL 17, 18 or 19 and glibc (Debian, Ubuntu or
# RHEL 9 or later, not Alpine). An init container copies the agent into it. To add other extensions, build an image:
#   FROM postgres:17-trixie
#   RUN apt-get update && apt-get install -y postgresql-17-cron && rm -rf /var/lib/apt/lists/*
apiVersion: redoubt.dev/v1alpha1
kind: DatabaseCluster
metadata:
  name: places
spec:
  postgres:
    version: 17
    image: postgis/postgis:17-3.5
  database:
    extensions: [postgis]
  compute:
    resources:
      requests: {cpu: 500m, memory: 1Gi}
  storage:
    copies: 3
    size: 10Gi
