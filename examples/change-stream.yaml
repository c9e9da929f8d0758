# A cluster, and a stream that publishes two of its tables to the topics shop.public.orders and shop.public.customers.
# The stream starts when the tables exist. It needs two Secrets:
#   kubectl create secret generic kafka-ca --from-file=ca.crt
#   kubectl create secret generic kafka-login --from-literal=username=shop --from-file=password
apiVersion: redoubt.dev/v1alpha1
kind: DatabaseCluster
metadata:
  name: shop
spec:
  storage:
    copies: 3
    size: 20Gi
---
apiVersion: redoubt.dev/v1alpha1
kind: ChangeStream
metadata:
  name: orders
spec:
  cluster: shop
  tables: [orders, customers]
  topicPrefix: shop
  kafka:
    brokers: [kafka-0.example.com:9093, kafka-1.example.com:9093]
    tls: {caSecretName: kafka-ca}
    sasl: {mechanism: SCRAM-SHA-512, secretName: kafka-login}
    partitions: 6
  resources:
    requests: {cpu: 250m, memory: 512Mi}
  reader:
    resources:
      requests: {cpu: 250m, memory: 512Mi}
