apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: databasesnapshots.redoubt.dev
  annotations:
    # Raised in each release that changes this file. An operator does not replace a definition of a higher revision.
    redoubt.dev/revision: "1"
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
          description: A moment of a DatabaseCluster that its storage keeps, made in milliseconds. Deleting it gives the room back.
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
              description: What the snapshot is of.
              type: object
              required: [cluster]
              properties:
                cluster:
                  description: Name of the DatabaseCluster, in the same namespace.
                  type: string
                  minLength: 1
                  maxLength: 40
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: spec.cluster cannot change, because the snapshot is in that cluster's storage; make another snapshot
            status:
              description: What the snapshot is, as the operator last saw it.
              type: object
              properties:
                phase:
                  description: Waiting, Ready or Gone.
                  type: string
                message:
                  description: The same as a sentence, which says what to do where something is wrong.
                  type: string
                lsn:
                  description: Everything that ended at or below it is in the snapshot. spec.bootstrap.restore.lsn of a new cluster takes it, as long as the archive goes back so far.
                  type: string
                time:
                  description: When it was made.
                  type: string
                volumeId:
                  description: The volume that keeps it.
                  type: string
                pin:
                  description: Its id there.
                  type: string
                conditions:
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
