apiVersion: 1
providers:
  - name: redoubt
    type: file
    options:
      path: /etc/dashboards
