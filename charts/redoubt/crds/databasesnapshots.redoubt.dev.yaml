apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: databasesnapshots.redoubt.dev
  annotations:
    # Raised in each release that changes this file. An operator does not replace a definition of a higher revision.
    redoubt.dev/revision: "2"
spec:
  group: redoubt.dev
  scope: Namespaced
  names:
    kind: DatabaseSnapshot
    listKind: DatabaseSnapshotList
    plural: databasesnapshots
    singular: databasesnapshot
    shortNames: [dbsnap]
    categories: [all]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Cluster
          type: string
          jsonPath: .spec.cluster
        - name: Status
          type: string
          jsonPath: .status.phase
        - name: LSN
          type: string
          jsonPath: .status.lsn
        - name: Time
          type: string
          jsonPath: .status.time
        - name: Message
          type: string
          priority: 1
          jsonPath: .status.message
      schema:
        openAPIV3Schema:
          description: A point-in-time snapshot of a DatabaseCluster, kept in that cluster's storage. Deleting it frees its space.
          type: object
          required: [spec]
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              description: Source of the snapshot.
              type: object
              required: [cluster]
              properties:
                cluster:
                  description: Name of the DatabaseCluster, in the same namespace. Immutable.
                  type: string
                  minLength: 1
                  maxLength: 40
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: spec.cluster cannot change, because the snapshot is in that cluster's storage; make another snapshot
            status:
              description: State of the snapshot, as last observed by the operator.
              type: object
              # Flux takes an object without a status for healthy.
              default: {observedGeneration: -1}
              properties:
                phase:
                  description: Waiting, Ready or Gone.
                  type: string
                message:
                  description: The state as a sentence, with the remedy if something is wrong.
                  type: string
                lsn:
                  description: LSN of the snapshot, which contains all records that end at or below it. It is a valid spec.bootstrap.restore.lsn while the archive covers it.
                  type: string
                time:
                  description: When the snapshot was taken.
                  type: string
                volumeId:
                  description: UUID of the volume that holds the snapshot.
                  type: string
                pin:
                  description: ID of the snapshot in storage.
                  type: string
                observedGeneration: {description: Generation of the spec that the status describes., type: integer, format: int64}
                conditions:
                  description: Ready, and Reconciling or Stalled while that is false.
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, lastTransitionTime, reason, message]
                    properties:
                      type: {type: string, maxLength: 316}
                      status: {type: string, enum: ["True", "False", Unknown]}
                      observedGeneration: {type: integer, format: int64}
                      lastTransitionTime: {type: string, format: date-time}
                      reason: {type: string, maxLength: 1024}
                      message: {type: string, maxLength: 32768}
