apiVersion: v2
name: redoubt
description: The Redoubt operator, which runs stock PostgreSQL on quorum-replicated storage.
type: application
version: 0.4.0
appVersion: 0.4.0
kubeVersion: ">=1.29.0-0"
