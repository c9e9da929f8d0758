# Storage applies the WAL after the base backup: the message says how far it is.
cluster:
  metadata: {name: demo, finalizers: [redoubt.dev/cluster]}
  spec:
    storage: {copies: 1}
    bootstrap: {restore: {objectStore: {url: "s3://backups/old", endpoint: "http://minio:9000", secretName: backups, encryptionSecretName: backups-key}, time: "2026-01-01T12:00:00Z"}}
  status: {observedGeneration: 1, volumeId: 11111111-2222-3333-4444-555555555555, restore: {volumeId: 99999999-2222-3333-4444-555555555555, lsn: 0/2000000, base: 0/1000000, copied: false}}
storage: [{index: 0, pod: starting, state: restoring}]
