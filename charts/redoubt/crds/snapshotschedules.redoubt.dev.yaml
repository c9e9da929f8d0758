apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: snapshotschedules.redoubt.dev
  annotations:
    # Raised in each release that changes this file. An operator does not replace a definition of a higher revision.
    redoubt.dev/revision: "1"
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
          description: Makes a DatabaseSnapshot at each of its times, and deletes old ones of its own. Deleting it leaves its snapshots.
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
              description: When snapshots are made, and how many stay.
              type: object
              required: [cluster, schedule]
              properties:
                cluster:
                  description: Name of the DatabaseCluster, in the same namespace.
                  type: string
                  minLength: 1
                  maxLength: 40
                schedule:
                  description: Minute, hour, day of the month, month and day of the week, as cron has them, in UTC; or @hourly, @daily, @weekly, @monthly.
                  type: string
                  maxLength: 100
                  x-kubernetes-validations:
                    - rule: self.matches('^(@[a-z]+|[^ ]+( +[^ ]+){4})$')
                      message: spec.schedule has not the five fields of cron; write for example "0 3 * * *" for every night at three
                keep:
                  description: So many of its snapshots stay, the newest. Each takes room for what has changed since.
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 500
                  default: 7
                paused:
                  description: Whether none is made for now.
                  type: boolean
                  default: false
            status:
              description: What the schedule has done.
              type: object
              properties:
                lastTime:
                  description: The newest time at which a snapshot was due.
                  type: string
                nextTime:
                  description: The next such time.
                  type: string
                message:
                  description: What is wrong with it, or Active.
                  type: string
