apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: snapshotschedules.redoubt.dev
  annotations:
    # Raised in each release that changes this file. An operator does not replace a definition of a higher revision.
    redoubt.dev/revision: "2"
spec:
  group: redoubt.dev
  scope: Namespaced
  names:
    kind: SnapshotSchedule
    listKind: SnapshotScheduleList
    plural: snapshotschedules
    singular: snapshotschedule
    shortNames: [dbsched]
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
        - name: Schedule
          type: string
          jsonPath: .spec.schedule
        - name: Last
          type: string
          jsonPath: .status.lastTime
        - name: Next
          type: string
          jsonPath: .status.nextTime
        - name: Message
          type: string
          priority: 1
          jsonPath: .status.message
      schema:
        openAPIV3Schema:
          description: Takes DatabaseSnapshots on a cron schedule and deletes its own old ones. Deleting the schedule keeps its snapshots.
          type: object
          required: [spec]
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 200
              message: metadata.name is longer than 200 characters; choose a shorter name, because the names of snapshots are made from it
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              description: Schedule and retention.
              type: object
              required: [cluster, schedule]
              properties:
                cluster:
                  description: Name of the DatabaseCluster, in the same namespace.
                  type: string
                  minLength: 1
                  maxLength: 40
                schedule:
                  description: Cron expression with five fields, in UTC, or one of @hourly, @daily, @weekly and @monthly.
                  type: string
                  maxLength: 100
                  x-kubernetes-validations:
                    - rule: self.matches('^(@[a-z]+|[^ ]+( +[^ ]+){4})$')
                      message: spec.schedule is not a cron expression of five fields; write for example "0 3 * * *" for every night at three
                keep:
                  description: Number of snapshots to keep. Each uses space for the pages changed since it was taken.
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 500
                  default: 7
                paused:
                  description: Suspends the schedule.
                  type: boolean
                  default: false
            status:
              description: State of the schedule.
              type: object
              # Flux takes an object without a status for healthy.
              default: {observedGeneration: -1}
              properties:
                lastTime:
                  description: When a snapshot was last due.
                  type: string
                nextTime:
                  description: When the next snapshot is due.
                  type: string
                message:
                  description: Active, or the reason why the schedule does not run.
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
