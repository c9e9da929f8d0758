apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: databaseclusters.redoubt.dev
  annotations:
    # Raised in each release that changes this file. An operator does not replace a definition of a higher revision.
    redoubt.dev/revision: "1"
spec:
  group: redoubt.dev
  scope: Namespaced
  names:
    kind: DatabaseCluster
    listKind: DatabaseClusterList
    plural: databaseclusters
    singular: databasecluster
    shortNames: [dbc]
    categories: [all]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.replicas
          statusReplicasPath: .status.replicas
          labelSelectorPath: .status.selector
      additionalPrinterColumns:
        - name: Status
          type: string
          jsonPath: .status.phase
        - name: Segments
          type: string
          jsonPath: .status.segmentsReady
        - name: Replicas
          type: string
          jsonPath: .status.replicasReady
        - name: Epoch
          type: integer
          jsonPath: .status.epoch
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        # Not in the narrow table: with a name of 40 characters it would not fit into 120 columns.
        - name: Primary
          type: string
          priority: 1
          jsonPath: .status.primary
        - name: Message
          type: string
          priority: 1
          jsonPath: .status.message
      schema:
        openAPIV3Schema:
          description: A PostgreSQL database whose redo log and pages live in a quorum of storage segments.
          type: object
          x-kubernetes-validations:
            - rule: self.metadata.name.size() <= 40
              message: metadata.name is longer than 40 characters; choose a shorter name, because the names of pods and Services are made from it
            - rule: self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
              message: metadata.name must start with a letter and hold only lower-case letters, digits and '-', because Services are named after it; write for example my-database
            - rule: self.spec.storage.size == oldSelf.spec.storage.size || !has(oldSelf.status) || !has(oldSelf.status.storageSize) || quantity(self.spec.storage.size).compareTo(quantity(oldSelf.status.storageSize)) >= 0
              message: spec.storage.size cannot shrink below what the volumes have (status.storageSize); write that size or a larger one
            - rule: '!(has(self.spec.bootstrap.restore) && has(self.spec.bootstrap.snapshot))'
              message: spec.bootstrap names an archive and a snapshot; write restore or snapshot, not both
            - rule: '!has(self.spec.retention) || has(self.spec.objectStore)'
              message: spec.retention says how long an archive is kept, and there is none; write spec.objectStore, or remove retention
            - rule: self.spec.bootstrap == oldSelf.spec.bootstrap || !has(oldSelf.status) || !has(oldSelf.status.lastGoodComputeImage)
              message: spec.bootstrap cannot change once the database was made; make a new cluster and move the data with pg_dump
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              description: What the cluster shall be.
              type: object
              default: {}
              properties:
                postgres:
                  description: The PostgreSQL that runs in the compute pod.
                  type: object
                  default: {}
                  properties:
                    version:
                      description: Major version of PostgreSQL, 17 or 18. Cannot be changed later.
                      type: integer
                      format: int32
                      default: 17
                      x-kubernetes-validations:
                        - rule: self in [17, 18]
                          message: spec.postgres.version is not a version that Redoubt runs; write 17 or 18
                        - rule: self == oldSelf
                          message: spec.postgres.version cannot change; make a new cluster of the other version and move the data with pg_dump
                    image:
                      description: An image with that version of PostgreSQL, for example the official one or one of your own with further extensions. Redoubt's agent comes to it, from spec.images.compute. It needs glibc (Debian, Ubuntu, Red Hat; not Alpine). A change replaces the compute pods.
                      type: string
                      minLength: 1
                      maxLength: 512
                      pattern: ^\S+$
                    parameters:
                      description: PostgreSQL parameters by name; text, numbers and booleans. Those that can be reloaded are reloaded; a change of any other replaces the compute pod. What PostgreSQL does not take leaves what was in force and shows in the condition ParametersValid.
                      type: object
                      maxProperties: 100
                      x-kubernetes-preserve-unknown-fields: true
                      # Only what a rule is about is declared: any other parameter may be text, a number or a boolean.
                      properties:
                        fsync: {x-kubernetes-int-or-string: true}
                        full_page_writes: {x-kubernetes-int-or-string: true}
                        wal_compression: {x-kubernetes-int-or-string: true}
                        restart_after_crash: {x-kubernetes-int-or-string: true}
                        allow_alter_system: {x-kubernetes-int-or-string: true}
                        port: {x-kubernetes-int-or-string: true}
                        listen_addresses: {x-kubernetes-int-or-string: true}
                        data_directory: {x-kubernetes-int-or-string: true}
                        config_file: {x-kubernetes-int-or-string: true}
                        hba_file: {x-kubernetes-int-or-string: true}
                        ident_file: {x-kubernetes-int-or-string: true}
                        external_pid_file: {x-kubernetes-int-or-string: true}
                        unix_socket_directories: {x-kubernetes-int-or-string: true}
                        unix_socket_group: {x-kubernetes-int-or-string: true}
                        include: {x-kubernetes-int-or-string: true}
                        include_dir: {x-kubernetes-int-or-string: true}
                        include_if_exists: {x-kubernetes-int-or-string: true}
                        archive_mode: {x-kubernetes-int-or-string: true}
                        archive_command: {x-kubernetes-int-or-string: true}
                        archive_library: {x-kubernetes-int-or-string: true}
                        restore_command: {x-kubernetes-int-or-string: true}
                        primary_conninfo: {x-kubernetes-int-or-string: true}
                        primary_slot_name: {x-kubernetes-int-or-string: true}
                        hot_standby: {x-kubernetes-int-or-string: true}
                        ssl: {x-kubernetes-int-or-string: true}
                        ssl_cert_file: {x-kubernetes-int-or-string: true}
                        ssl_key_file: {x-kubernetes-int-or-string: true}
                        ssl_ca_file: {x-kubernetes-int-or-string: true}
                        wal_log_hints: {x-kubernetes-int-or-string: true}
                        wal_init_zero: {x-kubernetes-int-or-string: true}
                        wal_sync_method: {x-kubernetes-int-or-string: true}
                        summarize_wal: {x-kubernetes-int-or-string: true}
                        debug_io_direct: {x-kubernetes-int-or-string: true}
                        unix_socket_permissions: {x-kubernetes-int-or-string: true}
                        checkpoint_flush_after: {x-kubernetes-int-or-string: true}
                        backend_flush_after: {x-kubernetes-int-or-string: true}
                        bgwriter_flush_after: {x-kubernetes-int-or-string: true}
                        wal_writer_flush_after: {x-kubernetes-int-or-string: true}
                        logging_collector: {x-kubernetes-int-or-string: true}
                        log_destination: {x-kubernetes-int-or-string: true}
                        log_directory: {x-kubernetes-int-or-string: true}
                        log_filename: {x-kubernetes-int-or-string: true}
                        recovery_target: {x-kubernetes-int-or-string: true}
                        recovery_target_action: {x-kubernetes-int-or-string: true}
                        recovery_target_inclusive: {x-kubernetes-int-or-string: true}
                        recovery_target_lsn: {x-kubernetes-int-or-string: true}
                        recovery_target_name: {x-kubernetes-int-or-string: true}
                        recovery_target_time: {x-kubernetes-int-or-string: true}
                        recovery_target_timeline: {x-kubernetes-int-or-string: true}
                        recovery_target_xid: {x-kubernetes-int-or-string: true}
                        wal_level: {x-kubernetes-int-or-string: true}
                        io_method: {x-kubernetes-int-or-string: true}
                        file_copy_method: {x-kubernetes-int-or-string: true}
                        dynamic_shared_memory_type: {x-kubernetes-int-or-string: true}
                      x-kubernetes-validations:
                        - rule: "!has(self.fsync)"
                          message: fsync is fixed at on; remove it, because a commit is durable on a quorum of storage segments and the disk of the compute pod is only a cache
                        - rule: "!has(self.full_page_writes)"
                          message: full_page_writes is fixed at off; remove it, because storage keeps whole pages and a torn local page is never read again
                        - rule: "!has(self.wal_compression)"
                          message: wal_compression is fixed at off; remove it, because full_page_writes is off and there is next to nothing to compress
                        - rule: "!has(self.restart_after_crash)"
                          message: restart_after_crash is fixed at off; remove it, because after a crash the compute starts anew from storage
                        - rule: "!has(self.allow_alter_system)"
                          message: allow_alter_system is fixed at off; remove it, and write parameters into spec.postgres.parameters instead of ALTER SYSTEM
                        - rule: "!has(self.port) && !has(self.listen_addresses)"
                          message: port and listen_addresses are fixed; remove them, and connect through the Service <name>-rw on port 5432
                        - rule: "!has(self.data_directory) && !has(self.config_file) && !has(self.hba_file) && !has(self.ident_file) && !has(self.external_pid_file) && !has(self.unix_socket_directories) && !has(self.unix_socket_group)"
                          message: a parameter in spec.postgres.parameters names a file or folder that Redoubt lays out itself (data_directory, config_file, hba_file, ident_file, external_pid_file, unix_socket_directories, unix_socket_group); remove it
                        - rule: "!has(self.include) && !has(self.include_dir) && !has(self.include_if_exists)"
                          message: include, include_dir and include_if_exists are not parameters; write each parameter into spec.postgres.parameters
                        - rule: "!has(self.archive_mode) && !has(self.archive_command) && !has(self.archive_library) && !has(self.restore_command) && !has(self.primary_conninfo) && !has(self.primary_slot_name) && !has(self.hot_standby)"
                          message: parameters of WAL archiving and standby servers (archive_mode, archive_command, archive_library, restore_command, primary_conninfo, primary_slot_name, hot_standby) have no place here; remove them, because the log is kept by the storage segments
                        - rule: "!has(self.ssl) && !has(self.ssl_cert_file) && !has(self.ssl_key_file) && !has(self.ssl_ca_file)"
                          message: TLS is on, with a certificate of the cluster's own authority or that of spec.tls.secretName; remove ssl, ssl_cert_file, ssl_key_file and ssl_ca_file
                        - rule: "!has(self.wal_log_hints) && !has(self.wal_init_zero) && !has(self.wal_sync_method) && !has(self.summarize_wal) && !has(self.debug_io_direct) && !has(self.unix_socket_permissions) && !has(self.checkpoint_flush_after) && !has(self.backend_flush_after) && !has(self.bgwriter_flush_after) && !has(self.wal_writer_flush_after)"
                          message: a parameter in spec.postgres.parameters is about writing log and pages to the local disk, which is only a cache, and is fixed (wal_log_hints, wal_init_zero, wal_sync_method, summarize_wal, debug_io_direct, unix_socket_permissions, …_flush_after); remove it
                        - rule: "!has(self.logging_collector) && !has(self.log_destination) && !has(self.log_directory) && !has(self.log_filename)"
                          message: the log of PostgreSQL goes to the log of its pod (logging_collector, log_destination, log_directory and log_filename are fixed); remove them, and read it with kubectl logs
                        - rule: "!has(self.recovery_target) && !has(self.recovery_target_action) && !has(self.recovery_target_inclusive) && !has(self.recovery_target_lsn) && !has(self.recovery_target_name) && !has(self.recovery_target_time) && !has(self.recovery_target_timeline) && !has(self.recovery_target_xid)"
                          message: recovery_target parameters have no place here, because PostgreSQL never replays a log itself; remove them
                        - rule: "!has(self.wal_level) || self.wal_level in ['replica', 'logical']"
                          message: wal_level must be replica or logical, because storage rebuilds pages from the log; write replica, or logical for logical replication
                        - rule: "!has(self.io_method) || self.io_method in ['sync', 'worker']"
                          message: io_method must be sync or worker, because reads that bypass libc are not seen by the page shim; write worker
                        - rule: "!has(self.file_copy_method) || self.file_copy_method == 'copy'"
                          message: file_copy_method must be copy, because cloned files would carry holes of pages that live in storage; remove it
                        - rule: "!has(self.dynamic_shared_memory_type) || self.dynamic_shared_memory_type in ['posix', 'mmap']"
                          message: dynamic_shared_memory_type must be posix or mmap, because the pod has no System V shared memory of its own; write posix
                    pgHBA:
                      description: Lines of pg_hba.conf, tried in this order before Redoubt's own, which ask everybody for a password (scram-sha-256).
                      type: array
                      maxItems: 100
                      items:
                        type: string
                        maxLength: 500
                        x-kubernetes-validations:
                          - rule: self.matches('^(host|hostssl|hostnossl)[ \\t]+[^ \\t]+[ \\t]+[^ \\t]+[ \\t]+[^ \\t]+[ \\t]+[^\\n\\r]+$')
                            message: a line of spec.postgres.pgHBA is not type, database, user, address and method; write for example hostssl all reporting 10.0.0.0/8 scram-sha-256
                database:
                  description: The database that is made for the application when the cluster is new.
                  type: object
                  default: {}
                  properties:
                    name:
                      description: Name of the application's database. Cannot be changed later.
                      type: string
                      default: app
                      minLength: 1
                      maxLength: 63
                      pattern: ^[a-z_][a-z0-9_]*$
                      x-kubernetes-validations:
                        - rule: self == oldSelf
                          message: spec.database.name cannot change; make a further database with CREATE DATABASE, or rename it with ALTER DATABASE
                        - rule: "!(self in ['postgres', 'template0', 'template1'])"
                          message: spec.database.name is one of PostgreSQL's own databases; write another name, for example app
                    owner:
                      description: Role that owns the application's database; its password is in the Secret <name>-app. Cannot be changed later.
                      type: string
                      default: app
                      minLength: 1
                      maxLength: 63
                      pattern: ^[a-z_][a-z0-9_]*$
                      x-kubernetes-validations:
                        - rule: self == oldSelf
                          message: spec.database.owner cannot change; make a further role with CREATE ROLE and give it the database with ALTER DATABASE … OWNER TO
                        - rule: self != 'postgres' && !self.startsWith('pg_')
                          message: spec.database.owner must be a role of the application, neither postgres nor a name that starts with pg_; write for example app
                    extensions:
                      description: Extensions that the application's database has. What an image lacks is told in the status.
                      type: array
                      maxItems: 50
                      items: {type: string, minLength: 1, maxLength: 63}
                roles:
                  description: Roles that there shall be beside the application's. The password of one that may log in is in the Secret <name>-roles under its name. Nothing is dropped that is declared no more.
                  type: array
                  maxItems: 100
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name]
                    properties:
                      name:
                        type: string
                        minLength: 1
                        maxLength: 63
                        pattern: ^[a-z_][a-z0-9_]*$
                        x-kubernetes-validations:
                          - rule: self != 'postgres' && !self.startsWith('pg_')
                            message: a role in spec.roles is one of PostgreSQL's own; write another name, for example reporting
                      login:
                        type: boolean
                        default: true
                      memberOf:
                        description: Roles whose rights it has, for example pg_read_all_data.
                        type: array
                        maxItems: 20
                        items: {type: string, minLength: 1, maxLength: 63}
                databases:
                  description: Databases that there shall be beside the application's. Nothing is dropped that is declared no more.
                  type: array
                  maxItems: 100
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name]
                    properties:
                      name:
                        type: string
                        minLength: 1
                        maxLength: 63
                        pattern: ^[a-z_][a-z0-9_]*$
                        x-kubernetes-validations:
                          - rule: "!(self in ['template0', 'template1'])"
                            message: a database in spec.databases is one of PostgreSQL's own; write another name, for example analytics
                      owner:
                        description: Role that owns it; the superuser when absent.
                        type: string
                        minLength: 1
                        maxLength: 63
                      extensions:
                        type: array
                        maxItems: 50
                        items: {type: string, minLength: 1, maxLength: 63}
                compute:
                  description: The compute pod, which holds no data that storage does not hold.
                  type: object
                  default: {}
                  properties:
                    resources:
                      description: CPU and memory of the container. Memory also sets shared_buffers (a quarter of the limit) unless spec.postgres.parameters does.
                      type: object
                      properties:
                        requests:
                          type: object
                          additionalProperties:
                            x-kubernetes-int-or-string: true
                            anyOf: [{type: integer}, {type: string}]
                            pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$
                        limits:
                          type: object
                          additionalProperties:
                            x-kubernetes-int-or-string: true
                            anyOf: [{type: integer}, {type: string}]
                            pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$
                    cacheSize:
                      description: How much of its node's disk a compute uses for its cache. It may change; no pod is replaced for it.
                      type: string
                      default: 10Gi
                      maxLength: 24
                      pattern: ^[0-9]+(\.[0-9]+)?(k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$
                    prefetchMemory:
                      description: Memory that the agent may use for pages fetched ahead.
                      type: string
                      default: 64Mi
                      maxLength: 24
                      pattern: ^[0-9]+(\.[0-9]+)?(k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$
                      x-kubernetes-validations:
                        - rule: quantity(self).compareTo(quantity('1Mi')) >= 0
                          message: spec.compute.prefetchMemory is less than one mebibyte; write for example 64Mi
                    podTemplate: &podTemplate
                      description: What these pods have beside Redoubt's own. Containers without a securityContext get what a restricted namespace demands. A change replaces the pods.
                      type: object
                      properties:
                        containers: &containers
                          description: Containers beside Redoubt's. They run as long as the pod; one that ends makes it not ready.
                          type: array
                          maxItems: 10
                          x-kubernetes-list-type: map
                          x-kubernetes-list-map-keys: [name]
                          items:
                            type: object
                            required: [name, image]
                            properties:
                              name:
                                type: string
                                minLength: 1
                                maxLength: 63
                                x-kubernetes-validations:
                                  - rule: "!(self in ['compute', 'storage', 'agent', 'restore'])"
                                    message: a container in a podTemplate has the name of one of Redoubt's own (compute, storage, agent, restore); write another name
                              image: {type: string, minLength: 1, maxLength: 512}
                              imagePullPolicy: {type: string, enum: [Always, IfNotPresent, Never]}
                              command: {type: array, items: {type: string}}
                              args: {type: array, items: {type: string}}
                              workingDir: {type: string}
                              restartPolicy: {description: "Of an init container: Always lets it go on beside the others (a sidecar).", type: string, enum: [Always]}
                              env:
                                type: array
                                maxItems: 100
                                x-kubernetes-list-type: map
                                x-kubernetes-list-map-keys: [name]
                                items:
                                  type: object
                                  required: [name]
                                  properties:
                                    name: {type: string, minLength: 1, maxLength: 253}
                                    value: {type: string}
                                    valueFrom: &valueFrom
                                      type: object
                                      properties:
                                        secretKeyRef: &key
                                          type: object
                                          required: [name, key]
                                          properties:
                                            name: {type: string}
                                            key: {type: string}
                                            optional: {type: boolean}
                                        configMapKeyRef: *key
                                        fieldRef: &field
                                          type: object
                                          required: [fieldPath]
                                          properties:
                                            apiVersion: {type: string}
                                            fieldPath: {type: string}
                                        resourceFieldRef: &resource
                                          type: object
                                          required: [resource]
                                          properties:
                                            containerName: {type: string}
                                            resource: {type: string}
                                            divisor: &quantity
                                              x-kubernetes-int-or-string: true
                                              anyOf: [{type: integer}, {type: string}]
                                              pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$
                              envFrom: &envFrom
                                type: array
                                maxItems: 20
                                items:
                                  type: object
                                  properties:
                                    prefix: {type: string}
                                    secretRef: &reference
                                      type: object
                                      required: [name]
                                      properties:
                                        name: {type: string}
                                        optional: {type: boolean}
                                    configMapRef: *reference
                              ports:
                                type: array
                                items:
                                  type: object
                                  required: [containerPort]
                                  properties:
                                    name: {type: string, maxLength: 15}
                                    containerPort: {type: integer, format: int32, minimum: 1, maximum: 65535}
                                    protocol: {type: string, enum: [TCP, UDP, SCTP]}
                              resources:
                                type: object
                                properties:
                                  requests: {type: object, additionalProperties: *quantity}
                                  limits: {type: object, additionalProperties: *quantity}
                              volumeMounts: &mounts
                                type: array
                                maxItems: 50
                                x-kubernetes-list-type: map
                                x-kubernetes-list-map-keys: [mountPath]
                                items:
                                  type: object
                                  required: [name, mountPath]
                                  properties:
                                    name: {type: string}
                                    mountPath: {type: string, minLength: 1}
                                    subPath: {type: string}
                                    readOnly: {type: boolean}
                              securityContext:
                                type: object
                                properties:
                                  allowPrivilegeEscalation: {type: boolean}
                                  readOnlyRootFilesystem: {type: boolean}
                                  runAsNonRoot: {type: boolean}
                                  runAsUser: {type: integer, format: int64}
                                  runAsGroup: {type: integer, format: int64}
                                  privileged: {type: boolean}
                                  capabilities:
                                    type: object
                                    properties:
                                      add: {type: array, items: {type: string}}
                                      drop: {type: array, items: {type: string}}
                                  seccompProfile:
                                    type: object
                                    required: [type]
                                    properties:
                                      type: {type: string, enum: [RuntimeDefault, Localhost, Unconfined]}
                                      localhostProfile: {type: string}
                              readinessProbe: &probe
                                type: object
                                properties:
                                  httpGet: &httpGet
                                    type: object
                                    required: [port]
                                    properties:
                                      path: {type: string}
                                      port: &port {x-kubernetes-int-or-string: true}
                                      scheme: {type: string, enum: [HTTP, HTTPS]}
                                  tcpSocket: {type: object, required: [port], properties: {port: *port}}
                                  exec: &exec {type: object, properties: {command: {type: array, items: {type: string}}}}
                                  initialDelaySeconds: {type: integer, format: int32}
                                  periodSeconds: {type: integer, format: int32}
                                  timeoutSeconds: {type: integer, format: int32}
                                  successThreshold: {type: integer, format: int32}
                                  failureThreshold: {type: integer, format: int32}
                              livenessProbe: *probe
                              startupProbe: *probe
                              lifecycle:
                                type: object
                                properties:
                                  preStop: &hook {type: object, properties: {exec: *exec, httpGet: *httpGet}}
                                  postStart: *hook
                        initContainers: *containers
                        volumes:
                          description: Volumes for the containers and for volumeMounts.
                          type: array
                          maxItems: 30
                          x-kubernetes-list-type: map
                          x-kubernetes-list-map-keys: [name]
                          items:
                            type: object
                            required: [name]
                            properties:
                              name: {type: string, minLength: 1, maxLength: 63}
                              configMap:
                                type: object
                                required: [name]
                                properties:
                                  name: {type: string}
                                  optional: {type: boolean}
                                  defaultMode: {type: integer, format: int32}
                                  items: &items
                                    type: array
                                    items:
                                      type: object
                                      required: [key, path]
                                      properties:
                                        key: {type: string}
                                        path: {type: string}
                                        mode: {type: integer, format: int32}
                              secret:
                                type: object
                                required: [secretName]
                                properties:
                                  secretName: {type: string}
                                  optional: {type: boolean}
                                  defaultMode: {type: integer, format: int32}
                                  items: *items
                              emptyDir:
                                type: object
                                properties:
                                  medium: {type: string, enum: ["", Memory]}
                                  sizeLimit: *quantity
                              persistentVolumeClaim:
                                type: object
                                required: [claimName]
                                properties:
                                  claimName: {type: string}
                                  readOnly: {type: boolean}
                              image:
                                description: Files of an image, where the nodes can mount one.
                                type: object
                                required: [reference]
                                properties:
                                  reference: {type: string}
                                  pullPolicy: {type: string, enum: [Always, IfNotPresent, Never]}
                              csi:
                                type: object
                                required: [driver]
                                properties:
                                  driver: {type: string}
                                  fsType: {type: string}
                                  readOnly: {type: boolean}
                                  volumeAttributes: {type: object, additionalProperties: {type: string}}
                                  nodePublishSecretRef: {type: object, properties: {name: {type: string}}}
                              downwardAPI: &downward
                                type: object
                                properties:
                                  items:
                                    type: array
                                    items:
                                      type: object
                                      required: [path]
                                      properties:
                                        path: {type: string}
                                        mode: {type: integer, format: int32}
                                        fieldRef: *field
                                        resourceFieldRef: *resource
                              projected:
                                type: object
                                properties:
                                  defaultMode: {type: integer, format: int32}
                                  sources:
                                    type: array
                                    items:
                                      type: object
                                      properties:
                                        secret: &projection
                                          type: object
                                          required: [name]
                                          properties:
                                            name: {type: string}
                                            optional: {type: boolean}
                                            items: *items
                                        configMap: *projection
                                        downwardAPI: *downward
                                        serviceAccountToken:
                                          type: object
                                          required: [path]
                                          properties:
                                            audience: {type: string}
                                            expirationSeconds: {type: integer, format: int64}
                                            path: {type: string}
                        env:
                          description: Variables of Redoubt's own container, for example HTTPS_PROXY, or SSL_CERT_FILE for an object store with an authority of its own.
                          type: array
                          maxItems: 100
                          x-kubernetes-list-type: map
                          x-kubernetes-list-map-keys: [name]
                          items:
                            type: object
                            required: [name]
                            properties:
                              name:
                                type: string
                                minLength: 1
                                maxLength: 253
                                x-kubernetes-validations:
                                  - rule: "!self.startsWith('REDOUBT_') && self != 'POD_IP'"
                                    message: variables that begin with REDOUBT_ are Redoubt's own, and so is POD_IP; remove them from the podTemplate
                              value: {type: string}
                              valueFrom: *valueFrom
                        envFrom: *envFrom
                        volumeMounts: *mounts
                replicas:
                  description: PostgreSQLs beside the primary that answer reads (Service <name>-ro), with what spec.compute says. One of them takes over when the primary is gone.
                  type: integer
                  format: int32
                  default: 0
                  x-kubernetes-validations:
                    - rule: self in [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15]
                      message: spec.replicas is not a number from 0 to 15; write for example 2
                storage:
                  description: The storage segments, which hold the log and the pages.
                  type: object
                  default: {}
                  properties:
                    copies:
                      description: Copies of everything. 6 commits on 4 and repairs from 3; 3 commits on 2; 1 is for development. Cannot be changed later.
                      type: integer
                      format: int32
                      default: 6
                      x-kubernetes-validations:
                        - rule: self in [1, 3, 6]
                          message: spec.storage.copies must be 6 (writes need 4, reads 3), 3 (writes and reads need 2) or, for development, 1; write one of these, because other numbers have no safe quorum here
                        - rule: self == oldSelf
                          message: spec.storage.copies cannot change on a living cluster; make a new cluster with the other number from a DatabaseSnapshot of this one (spec.bootstrap.snapshot.name)
                    groups:
                      description: Protection groups over which pages are striped. When it changes, PostgreSQL stops until new storage pods have started; pages are copied behind.
                      type: integer
                      format: int32
                      default: 1
                      minimum: 1
                      maximum: 64
                    size:
                      description: Size of the volume of each copy. May grow; never less than what the volumes have (status.storageSize).
                      type: string
                      default: 10Gi
                      maxLength: 24
                      pattern: ^[0-9]+(\.[0-9]+)?(k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$
                      x-kubernetes-validations:
                        - rule: quantity(self).compareTo(quantity('64Mi')) >= 0
                          message: spec.storage.size is too small for a log and its pages; write at least 64Mi
                    storageClassName:
                      description: StorageClass of the volumes; the cluster's default class when absent. Cannot be changed later.
                      type: string
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self == oldSelf
                          message: spec.storage.storageClassName cannot change, because volumes cannot move to another class; make a new cluster from a DatabaseSnapshot of this one (spec.bootstrap.snapshot.name)
                    topologyKey:
                      description: Node label that names the zone of a node.
                      type: string
                      default: topology.kubernetes.io/zone
                      minLength: 1
                      maxLength: 317
                      pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                      x-kubernetes-validations:
                        - rule: self == oldSelf
                          message: spec.storage.topologyKey cannot change, because the copies are placed by it; make a new cluster from a DatabaseSnapshot of this one (spec.bootstrap.snapshot.name)
                    zones:
                      description: Zones to spread the copies over, in this order; those found on the nodes when absent. Copies that are placed already stay.
                      type: array
                      maxItems: 6
                      x-kubernetes-list-type: set
                      items:
                        type: string
                        minLength: 1
                        maxLength: 63
                        pattern: ^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$
                    antiAffinity:
                      description: Whether two copies may share a node when nodes are few (Preferred) or never (Required).
                      type: string
                      enum: [Preferred, Required]
                      default: Preferred
                    resources:
                      description: CPU and memory of the container of each copy.
                      type: object
                      properties:
                        requests:
                          type: object
                          additionalProperties:
                            x-kubernetes-int-or-string: true
                            anyOf: [{type: integer}, {type: string}]
                            pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$
                        limits:
                          type: object
                          additionalProperties:
                            x-kubernetes-int-or-string: true
                            anyOf: [{type: integer}, {type: string}]
                            pattern: ^[0-9]+(\.[0-9]+)?(m|k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$
                    podTemplate: *podTemplate
                  x-kubernetes-validations:
                    - rule: has(self.storageClassName) == has(oldSelf.storageClassName)
                      message: spec.storage.storageClassName cannot be added or removed later; make a new cluster from a DatabaseSnapshot of this one (spec.bootstrap.snapshot.name)
                bootstrap:
                  description: How the cluster begins. Cannot be changed once the database was made.
                  type: object
                  default: {}
                  properties:
                    initdb:
                      description: Encoding and locale of the databases, as initdb takes them.
                      type: object
                      default: {}
                      properties:
                        encoding:
                          type: string
                          default: UTF8
                          maxLength: 32
                          pattern: ^[A-Za-z0-9_]+$
                        locale:
                          description: Locale of the operating system in the compute image; C.UTF-8 when absent.
                          type: string
                          maxLength: 64
                          pattern: ^[-A-Za-z0-9_.@]+$
                        localeProvider:
                          description: Who sorts text. icu has every language in any image.
                          type: string
                          enum: [libc, icu, builtin]
                        providerLocale:
                          description: Locale of the provider, for example de-DE for icu, or C.UTF-8 for builtin.
                          type: string
                          maxLength: 64
                          pattern: ^[-A-Za-z0-9_.@=;]+$
                      x-kubernetes-validations:
                        - rule: has(self.providerLocale) == (has(self.localeProvider) && self.localeProvider != 'libc')
                          message: spec.bootstrap.initdb.providerLocale goes with localeProvider icu or builtin; write both or remove both
                    snapshot:
                      description: Begin with a DatabaseSnapshot of another cluster instead of an empty database. That cluster must stay until status.restore.copied is true.
                      type: object
                      required: [name]
                      properties:
                        name:
                          description: Name of the DatabaseSnapshot, in the same namespace.
                          type: string
                          minLength: 1
                          maxLength: 253
                    restore:
                      description: Begin with a moment of an archive instead of an empty database. Without lsn and time it is the last one. The new cluster gets its own passwords, and writes no archive but that of its own spec.objectStore.
                      type: object
                      required: [objectStore]
                      properties:
                        objectStore:
                          description: Where the archive is; written as spec.objectStore of the cluster that it is of.
                          type: object
                          required: [url]
                          properties:
                            url:
                              description: Bucket and prefix, s3://bucket/prefix. The bucket must be there. Several clusters may share it.
                              type: string
                              maxLength: 512
                              pattern: ^s3://[a-z0-9][-a-z0-9.]{1,61}[a-z0-9](/[-A-Za-z0-9_.=/]*)?$
                            endpoint:
                              description: URL of the server, where it is not Amazon's, for example https://minio.example:9000.
                              type: string
                              maxLength: 512
                              pattern: ^https?://[^ ?#]+$
                            region:
                              description: For example eu-central-1. Only few servers other than Amazon's need it.
                              type: string
                              minLength: 1
                              maxLength: 64
                              pattern: ^[-a-z0-9]+$
                            secretName:
                              description: Secret with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and perhaps AWS_SESSION_TOKEN. Changed ones are in force within two minutes. When absent the pods use their cloud identity (spec.serviceAccountAnnotations, EKS Pod Identity, the role of the node).
                              type: string
                              minLength: 1
                              maxLength: 253
                            encryptionSecretName:
                              description: Secret whose value "key" (openssl rand -hex 32) encrypts everything before it leaves. Without that key nothing can be restored; keep it elsewhere too.
                              type: string
                              minLength: 1
                              maxLength: 253
                            caSecretName:
                              description: Secret whose ca.crt has the private CA that signed the certificate of the server. A changed one is in force within two minutes.
                              type: string
                              minLength: 1
                              maxLength: 253
                          x-kubernetes-validations:
                            - rule: has(self.endpoint) || has(self.region)
                              message: the object store has neither region nor endpoint; write region for Amazon S3, endpoint for any other server
                        volumeId:
                          description: Which volume, where the store has several; status.volumeId of the cluster that it was.
                          type: string
                          maxLength: 36
                          pattern: ^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$
                        lsn:
                          description: All that ended at or below this LSN, for example 0/1A2B3C4.
                          type: string
                          maxLength: 17
                          pattern: ^[0-9A-Fa-f]{1,8}/[0-9A-Fa-f]{1,8}$
                        time:
                          description: All that was committed until then, for example 2026-03-01T14:03:00+01:00.
                          type: string
                          maxLength: 40
                          pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}(\.[0-9]+)?(Z|[-+][0-9]{2}:[0-9]{2})$
                        follow:
                          description: Go on applying what is archived, read-only, until spec.promote. Until then roles and passwords are those of the first cluster. Read through the Service <name>-r.
                          type: boolean
                      x-kubernetes-validations:
                        - rule: '!(has(self.lsn) && has(self.time))'
                          message: spec.bootstrap.restore names two moments; write lsn or time, not both
                        - rule: '!has(self.follow) || !self.follow || !(has(self.lsn) || has(self.time))'
                          message: who follows applies all that is archived; remove lsn and time, or follow
                promote:
                  description: Makes a cluster that follows (spec.bootstrap.restore.follow) one of its own, for good. Complete waits until all that is archived is here, Now does not.
                  type: string
                  enum: [Complete, Now]
                restoreTo:
                  description: Puts the cluster back to an earlier moment of its own, once for each id. What it was until then is kept as a DatabaseSnapshot (status.restore.before), which is the way back. In the manifest of a cluster that is just made it does nothing.
                  type: object
                  required: [id]
                  properties:
                    id:
                      description: Names the request, for example 2026-03-01-orders. Another one asks again.
                      type: string
                      minLength: 1
                      maxLength: 63
                      pattern: ^[-A-Za-z0-9_.:]+$
                    snapshot:
                      description: Name of a DatabaseSnapshot of this cluster.
                      type: string
                      minLength: 1
                      maxLength: 253
                    lsn:
                      description: All that ended at or below this LSN, for example 0/1A2B3C4. Needs spec.objectStore.
                      type: string
                      maxLength: 17
                      pattern: ^[0-9A-Fa-f]{1,8}/[0-9A-Fa-f]{1,8}$
                    time:
                      description: All that was committed until then, for example 2026-03-01T14:03:00+01:00. Needs spec.objectStore.
                      type: string
                      maxLength: 40
                      pattern: ^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}(\.[0-9]+)?(Z|[-+][0-9]{2}:[0-9]{2})$
                    volumeId:
                      description: Of which volume the moment is, when the cluster was put back since then; status.restore.volumeId names the one before.
                      type: string
                      maxLength: 36
                      pattern: ^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$
                  x-kubernetes-validations:
                    - rule: '(has(self.snapshot) ? 1 : 0) + (has(self.lsn) ? 1 : 0) + (has(self.time) ? 1 : 0) == 1'
                      message: spec.restoreTo must name one moment; write one of snapshot, lsn and time
                    - rule: '!has(self.volumeId) || !has(self.snapshot)'
                      message: a DatabaseSnapshot knows its volume; remove spec.restoreTo.volumeId
                    - rule: self.id != oldSelf.id || self == oldSelf
                      message: a request is met once and cannot be changed; write another spec.restoreTo.id together with the other moment
                objectStore:
                  description: Where storage archives the cluster all the time, so that any moment can be restored (spec.bootstrap.restore of another cluster) when all volumes are gone.
                  type: object
                  required: [url]
                  properties:
                    url:
                      description: Bucket and prefix, s3://bucket/prefix. The bucket must be there. Several clusters may share it.
                      type: string
                      maxLength: 512
                      pattern: ^s3://[a-z0-9][-a-z0-9.]{1,61}[a-z0-9](/[-A-Za-z0-9_.=/]*)?$
                    verify:
                      description: Cron schedule, in UTC, of test restores, for example "0 3 * * 0" or @daily. Each restores the archive into a scratch cluster <name>-verify with one copy, reports in status.verify, and deletes it.
                      type: string
                      maxLength: 100
                      x-kubernetes-validations:
                        - rule: self.matches('^(@[a-z]+|[^ ]+( +[^ ]+){4})$')
                          message: spec.objectStore.verify has not the five fields of cron; write for example "0 3 * * 0" for every Sunday at three
                    verifyTimeout:
                      description: A test restore that takes longer has failed. In minutes, hours or days, for example 90m; 6h when absent.
                      type: string
                      maxLength: 4
                      pattern: ^[1-9][0-9]{0,2}[mhd]$
                    endpoint:
                      description: URL of the server, where it is not Amazon's, for example https://minio.example:9000.
                      type: string
                      maxLength: 512
                      pattern: ^https?://[^ ?#]+$
                    region:
                      description: For example eu-central-1. Only few servers other than Amazon's need it.
                      type: string
                      minLength: 1
                      maxLength: 64
                      pattern: ^[-a-z0-9]+$
                    secretName:
                      description: Secret with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and perhaps AWS_SESSION_TOKEN. Changed ones are in force within two minutes. When absent the pods use their cloud identity (spec.serviceAccountAnnotations, EKS Pod Identity, the role of the node).
                      type: string
                      minLength: 1
                      maxLength: 253
                    encryptionSecretName:
                      description: Secret whose value "key" (openssl rand -hex 32) encrypts everything before it leaves. Without that key nothing can be restored; keep it elsewhere too.
                      type: string
                      minLength: 1
                      maxLength: 253
                    caSecretName:
                      description: Secret whose ca.crt has the private CA that signed the certificate of the server. A changed one is in force within two minutes.
                      type: string
                      minLength: 1
                      maxLength: 253
                  x-kubernetes-validations:
                    - rule: has(self.endpoint) || has(self.region)
                      message: the object store has neither region nor endpoint; write region for Amazon S3, endpoint for any other server
                    - rule: self.url != oldSelf.url || has(self.encryptionSecretName) == has(oldSelf.encryptionSecretName)
                      message: an archive is encrypted from its beginning or not at all; write another url together with the changed encryptionSecretName
                    - rule: '!has(self.verifyTimeout) || has(self.verify)'
                      message: spec.objectStore.verifyTimeout limits test restores, and none are scheduled; write verify, or remove verifyTimeout
                retention:
                  description: So far back any moment can be restored, in days or hours, for example 35d; what only older ones need is deleted from the object store. When absent everything is kept.
                  type: string
                  maxLength: 6
                  pattern: ^[1-9][0-9]{0,4}[dh]$
                tls:
                  description: What PostgreSQL shows its clients. TLS is always on; ca.crt in the Secret <name>-app verifies the cluster's own certificate.
                  type: object
                  default: {}
                  properties:
                    secretName:
                      description: Secret with tls.crt, tls.key and perhaps ca.crt, by which client certificates are judged. It is read again when it changes.
                      type: string
                      minLength: 1
                      maxLength: 253
                    issuerRef:
                      description: Issuer of cert-manager that signs the certificate in place of the cluster's own authority, for the names of its Services and spec.tls.hosts.
                      type: object
                      required: [name]
                      properties:
                        name: {type: string, minLength: 1, maxLength: 253}
                        kind: {description: "Issuer (when absent), ClusterIssuer, or that of an issuer from elsewhere.", type: string, minLength: 1, maxLength: 63}
                        group: {description: "cert-manager.io when absent.", type: string, minLength: 1, maxLength: 253}
                    clientCASecretName:
                      description: Secret whose ca.crt has the authorities of clients' certificates, for lines of spec.postgres.pgHBA with the method cert. It is read again when it changes.
                      type: string
                      minLength: 1
                      maxLength: 253
                    hosts:
                      description: Names and addresses in the certificate beside those of the cluster's Services, for example that of a load balancer.
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: set
                      items:
                        type: string
                        maxLength: 253
                        pattern: ^(\*\.)?[a-zA-Z0-9]([-a-zA-Z0-9]{0,61}[a-zA-Z0-9])?(\.[a-zA-Z0-9]([-a-zA-Z0-9]{0,61}[a-zA-Z0-9])?)*$|^[0-9a-fA-F:.]+$
                  x-kubernetes-validations:
                    - rule: '!(has(self.issuerRef) && has(self.secretName))'
                      message: spec.tls names an issuer and a Secret with a certificate; write issuerRef or secretName, not both
                scheduling:
                  description: Where the pods of the cluster may run, beside the zones of the copies.
                  type: object
                  properties:
                    nodeSelector:
                      type: object
                      additionalProperties:
                        type: string
                        maxLength: 63
                        pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                    priorityClassName:
                      type: string
                    tolerations:
                      type: array
                      items:
                        type: object
                        properties:
                          key: {type: string}
                          operator: {type: string, enum: [Exists, Equal]}
                          value: {type: string}
                          effect: {type: string, enum: [NoSchedule, PreferNoSchedule, NoExecute]}
                          tolerationSeconds: {type: integer, format: int64}
                    nodeAffinity:
                      type: object
                      properties:
                        requiredDuringSchedulingIgnoredDuringExecution:
                          type: object
                          required: [nodeSelectorTerms]
                          properties:
                            nodeSelectorTerms:
                              type: array
                              items:
                                type: object
                                properties:
                                  matchExpressions:
                                    type: array
                                    items:
                                      type: object
                                      required: [key, operator]
                                      properties:
                                        key: {type: string}
                                        operator: {type: string, enum: [In, NotIn, Exists, DoesNotExist, Gt, Lt]}
                                        values:
                                          type: array
                                          items: {type: string}
                                  matchFields:
                                    type: array
                                    items:
                                      type: object
                                      required: [key, operator]
                                      properties:
                                        key: {type: string}
                                        operator: {type: string, enum: [In, NotIn, Exists, DoesNotExist, Gt, Lt]}
                                        values:
                                          type: array
                                          items: {type: string}
                        preferredDuringSchedulingIgnoredDuringExecution:
                          type: array
                          items:
                            type: object
                            required: [weight, preference]
                            properties:
                              weight: {type: integer, format: int32, minimum: 1, maximum: 100}
                              preference:
                                type: object
                                properties:
                                  matchExpressions:
                                    type: array
                                    items:
                                      type: object
                                      required: [key, operator]
                                      properties:
                                        key: {type: string}
                                        operator: {type: string, enum: [In, NotIn, Exists, DoesNotExist, Gt, Lt]}
                                        values:
                                          type: array
                                          items: {type: string}
                                  matchFields:
                                    type: array
                                    items:
                                      type: object
                                      required: [key, operator]
                                      properties:
                                        key: {type: string}
                                        operator: {type: string, enum: [In, NotIn, Exists, DoesNotExist, Gt, Lt]}
                                        values:
                                          type: array
                                          items: {type: string}
                    podAffinity:
                      description: Other pods that all pods of the cluster shall be near to.
                      type: object
                      properties:
                        requiredDuringSchedulingIgnoredDuringExecution:
                          type: array
                          items:
                            type: object
                            required: [topologyKey]
                            properties:
                              topologyKey: {type: string, minLength: 1}
                              namespaces:
                                type: array
                                items: {type: string}
                              namespaceSelector:
                                type: object
                                properties:
                                  matchLabels:
                                    type: object
                                    additionalProperties: {type: string}
                                  matchExpressions:
                                    type: array
                                    items:
                                      type: object
                                      required: [key, operator]
                                      properties:
                                        key: {type: string}
                                        operator: {type: string, enum: [In, NotIn, Exists, DoesNotExist]}
                                        values:
                                          type: array
                                          items: {type: string}
                              matchLabelKeys:
                                type: array
                                items: {type: string}
                              mismatchLabelKeys:
                                type: array
                                items: {type: string}
                              labelSelector:
                                type: object
                                properties:
                                  matchLabels:
                                    type: object
                                    additionalProperties: {type: string}
                                  matchExpressions:
                                    type: array
                                    items:
                                      type: object
                                      required: [key, operator]
                                      properties:
                                        key: {type: string}
                                        operator: {type: string, enum: [In, NotIn, Exists, DoesNotExist]}
                                        values:
                                          type: array
                                          items: {type: string}
                        preferredDuringSchedulingIgnoredDuringExecution:
                          type: array
                          items:
                            type: object
                            required: [weight, podAffinityTerm]
                            properties:
                              weight: {type: integer, format: int32, minimum: 1, maximum: 100}
                              podAffinityTerm:
                                type: object
                                required: [topologyKey]
                                properties:
                                  topologyKey: {type: string, minLength: 1}
                                  namespaces:
                                    type: array
                                    items: {type: string}
                                  namespaceSelector:
                                    type: object
                                    properties:
                                      matchLabels:
                                        type: object
                                        additionalProperties: {type: string}
                                      matchExpressions:
                                        type: array
                                        items:
                                          type: object
                                          required: [key, operator]
                                          properties:
                                            key: {type: string}
                                            operator: {type: string, enum: [In, NotIn, Exists, DoesNotExist]}
                                            values:
                                              type: array
                                              items: {type: string}
                                  matchLabelKeys:
                                    type: array
                                    items: {type: string}
                                  mismatchLabelKeys:
                                    type: array
                                    items: {type: string}
                                  labelSelector:
                                    type: object
                                    properties:
                                      matchLabels:
                                        type: object
                                        additionalProperties: {type: string}
                                      matchExpressions:
                                        type: array
                                        items:
                                          type: object
                                          required: [key, operator]
                                          properties:
                                            key: {type: string}
                                            operator: {type: string, enum: [In, NotIn, Exists, DoesNotExist]}
                                            values:
                                              type: array
                                              items: {type: string}
                    podAntiAffinity:
                      description: Other pods that they shall be away from, beside each other.
                      type: object
                      properties:
                        requiredDuringSchedulingIgnoredDuringExecution:
                          type: array
                          items:
                            type: object
                            required: [topologyKey]
                            properties:
                              topologyKey: {type: string, minLength: 1}
                              namespaces:
                                type: array
                                items: {type: string}
                              namespaceSelector:
                                type: object
                                properties:
                                  matchLabels:
                                    type: object
                                    additionalProperties: {type: string}
                                  matchExpressions:
                                    type: array
                                    items:
                                      type: object
                                      required: [key, operator]
                                      properties:
                                        key: {type: string}
                                        operator: {type: string, enum: [In, NotIn, Exists, DoesNotExist]}
                                        values:
                                          type: array
                                          items: {type: string}
                              matchLabelKeys:
                                type: array
                                items: {type: string}
                              mismatchLabelKeys:
                                type: array
                                items: {type: string}
                              labelSelector:
                                type: object
                                properties:
                                  matchLabels:
                                    type: object
                                    additionalProperties: {type: string}
                                  matchExpressions:
                                    type: array
                                    items:
                                      type: object
                                      required: [key, operator]
                                      properties:
                                        key: {type: string}
                                        operator: {type: string, enum: [In, NotIn, Exists, DoesNotExist]}
                                        values:
                                          type: array
                                          items: {type: string}
                        preferredDuringSchedulingIgnoredDuringExecution:
                          type: array
                          items:
                            type: object
                            required: [weight, podAffinityTerm]
                            properties:
                              weight: {type: integer, format: int32, minimum: 1, maximum: 100}
                              podAffinityTerm:
                                type: object
                                required: [topologyKey]
                                properties:
                                  topologyKey: {type: string, minLength: 1}
                                  namespaces:
                                    type: array
                                    items: {type: string}
                                  namespaceSelector:
                                    type: object
                                    properties:
                                      matchLabels:
                                        type: object
                                        additionalProperties: {type: string}
                                      matchExpressions:
                                        type: array
                                        items:
                                          type: object
                                          required: [key, operator]
                                          properties:
                                            key: {type: string}
                                            operator: {type: string, enum: [In, NotIn, Exists, DoesNotExist]}
                                            values:
                                              type: array
                                              items: {type: string}
                                  matchLabelKeys:
                                    type: array
                                    items: {type: string}
                                  mismatchLabelKeys:
                                    type: array
                                    items: {type: string}
                                  labelSelector:
                                    type: object
                                    properties:
                                      matchLabels:
                                        type: object
                                        additionalProperties: {type: string}
                                      matchExpressions:
                                        type: array
                                        items:
                                          type: object
                                          required: [key, operator]
                                          properties:
                                            key: {type: string}
                                            operator: {type: string, enum: [In, NotIn, Exists, DoesNotExist]}
                                            values:
                                              type: array
                                              items: {type: string}
                    topologySpreadConstraints:
                      description: How the pods are spread, for example over zones. One without a labelSelector is about this cluster's own pods of the same kind, PostgreSQL or storage, and takes the place of the cluster's own spreading by that topologyKey, which is where that can be; copies of storage that have a zone each already do without.
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [topologyKey, whenUnsatisfiable]
                      items:
                        type: object
                        required: [maxSkew, topologyKey, whenUnsatisfiable]
                        properties:
                          maxSkew: {type: integer, format: int32, minimum: 1}
                          minDomains: {type: integer, format: int32, minimum: 1}
                          topologyKey: {type: string, minLength: 1}
                          whenUnsatisfiable: {type: string, enum: [DoNotSchedule, ScheduleAnyway]}
                          nodeAffinityPolicy: {type: string, enum: [Honor, Ignore]}
                          nodeTaintsPolicy: {type: string, enum: [Honor, Ignore]}
                          matchLabelKeys:
                            type: array
                            items: {type: string}
                          labelSelector:
                            type: object
                            properties:
                              matchLabels:
                                type: object
                                additionalProperties: {type: string}
                              matchExpressions:
                                type: array
                                items:
                                  type: object
                                  required: [key, operator]
                                  properties:
                                    key: {type: string}
                                    operator: {type: string, enum: [In, NotIn, Exists, DoesNotExist]}
                                    values:
                                      type: array
                                      items: {type: string}
                        x-kubernetes-validations:
                          - rule: '!has(self.minDomains) || self.whenUnsatisfiable == "DoNotSchedule"'
                            message: "minDomains needs whenUnsatisfiable DoNotSchedule: write that, or remove minDomains"
                serviceAccountAnnotations:
                  description: Annotations of the ServiceAccount of the pods, for example eks.amazonaws.com/role-arn for access to S3 without keys. A change replaces the pods one by one.
                  type: object
                  maxProperties: 16
                  additionalProperties:
                    type: string
                    maxLength: 4096
                  x-kubernetes-validations:
                    - rule: self.all(k, !k.startsWith('redoubt.dev/'))
                      message: annotations that begin with redoubt.dev/ are Redoubt's own; choose another prefix in spec.serviceAccountAnnotations
                podMetadata:
                  description: What all pods carry beside Redoubt's own, for example for a cost report, a log collector or a service mesh. A change restarts nothing; what is taken out here stays on pods until they are replaced.
                  type: object
                  properties:
                    labels:
                      type: object
                      maxProperties: 32
                      additionalProperties:
                        type: string
                        maxLength: 63
                        pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                      x-kubernetes-validations:
                        - rule: self.all(k, !k.startsWith('redoubt.dev/') && !k.startsWith('app.kubernetes.io/'))
                          message: labels that begin with redoubt.dev/ or app.kubernetes.io/ are Redoubt's own, by which Services find pods; choose another prefix in spec.podMetadata.labels
                    annotations:
                      type: object
                      maxProperties: 32
                      additionalProperties:
                        type: string
                        maxLength: 4096
                      x-kubernetes-validations:
                        - rule: self.all(k, !k.startsWith('redoubt.dev/'))
                          message: annotations that begin with redoubt.dev/ are Redoubt's own; choose another prefix in spec.podMetadata.annotations
                images:
                  description: Images to run instead of the operator's own. A change rolls the pods, storage one at a time, compute last.
                  type: object
                  default: {}
                  properties:
                    storage:
                      description: Image of the storage pods.
                      type: string
                      minLength: 1
                      maxLength: 512
                      pattern: ^\S+$
                    compute:
                      description: Image of the compute pod; it must hold the PostgreSQL of spec.postgres.version.
                      type: string
                      minLength: 1
                      maxLength: 512
                      pattern: ^\S+$
                    pullPolicy:
                      type: string
                      enum: [Always, IfNotPresent, Never]
                      default: IfNotPresent
                    pullSecrets:
                      description: Names of Secrets with credentials of the image registry.
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: set
                      items:
                        type: string
                        minLength: 1
                        maxLength: 253
                monitoring:
                  type: object
                  default: {}
                  properties:
                    podMonitor:
                      description: Whether a PodMonitor (of the Prometheus operator) is made for the pods.
                      type: boolean
                      default: false
                    labels:
                      description: "Labels of the PodMonitor, by which your Prometheus finds it: release: NAME, where it comes from the chart kube-prometheus-stack."
                      type: object
                      maxProperties: 32
                      additionalProperties:
                        type: string
                        maxLength: 63
                        pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                paused:
                  description: Whether the operator leaves the cluster as it is, whatever happens to it. Its status goes on being told.
                  type: boolean
                  default: false
                deletionPolicy:
                  description: What happens to volumes and passwords when the cluster is deleted. Retain keeps them, and a cluster of the same name and shape takes them up again.
                  type: string
                  enum: [Retain, Delete]
                  default: Retain
            status:
              description: What the cluster is, as the operator last saw it.
              type: object
              properties:
                phase:
                  description: "The state of the cluster in a few words, for example Ready or Degraded: parameters."
                  type: string
                message:
                  description: The same as a sentence, which says what to do where something is wrong.
                  type: string
                observedGeneration:
                  type: integer
                  format: int64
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
                volumeId:
                  description: Id of the volume, a UUID.
                  type: string
                epoch:
                  description: Epoch of the writer that has the volume open.
                  type: integer
                  format: int64
                vdl:
                  description: Volume durable LSN, a few seconds old at most while the cluster is written to.
                  type: string
                primary:
                  description: Name of the compute pod.
                  type: string
                computeGeneration:
                  description: Number of the newest compute pod; each replacement gets the next.
                  type: integer
                  format: int64
                computeImage:
                  description: Image of the newest compute pod.
                  type: string
                agentImage:
                  description: Image that the agent was copied from, where computeImage has none.
                  type: string
                lastGoodComputeImage:
                  description: Image of the compute pod that last served.
                  type: string
                lastGoodAgentImage:
                  description: Image that the agent was copied from for that one.
                  type: string
                failedComputeImage:
                  description: Image that the spec names and that no node could get, or that has no such PostgreSQL; PostgreSQL goes on with the last good one.
                  type: string
                lastRestart:
                  description: What PostgreSQL said when it last ended and was started again inside its pod.
                  type: string
                storageSize:
                  description: Largest size that a volume of the cluster has been asked to have; spec.storage.size may go back to it.
                  type: string
                  maxLength: 24
                verify:
                  description: The test restores of spec.objectStore.verify.
                  type: object
                  properties:
                    phase: {description: "Scheduled, Waiting, Starting, Running or Invalid.", type: string}
                    message: {description: The phase as a sentence., type: string}
                    schedule: {description: The schedule that nextTime was computed from., type: string}
                    nextTime: {description: When the next test restore is due., type: string, format: date-time}
                    startTime: {description: When the running test restore began., type: string, format: date-time}
                    expectedLsn: {description: The LSN that the running test restore has to reach., type: string}
                    lastSuccessTime: {description: When a test restore last succeeded., type: string, format: date-time}
                    last:
                      description: The last test restore that ended.
                      type: object
                      properties:
                        result: {description: Succeeded or Failed., type: string}
                        message: {type: string}
                        completionTime: {type: string, format: date-time}
                        durationSeconds: {type: integer, format: int64}
                        lsn: {description: The recovery target., type: string}
                        time: {description: Commit time of the newest transaction up to it., type: string}
                archive:
                  description: The window that can be restored from the archive. A few seconds old at most while the cluster is written to.
                  type: object
                  properties:
                    fromLsn:
                      description: Earliest LSN that can be restored.
                      type: string
                    fromTime:
                      description: Earliest time that can be restored.
                      type: string
                    lsn:
                      description: Everything from fromLsn up to here can be restored; absent when nothing can.
                      type: string
                    time:
                      description: When the newest transaction in it ended.
                      type: string
                    lagSeconds:
                      description: For how long there has been a commit that is not in it.
                      type: integer
                      format: int64
                    estimatedRestoreSeconds:
                      description: Estimated time until a restore to the end of the archive answers queries.
                      type: integer
                      format: int64
                restore:
                  description: What the cluster was made from, or put back to.
                  type: object
                  properties:
                    volumeId: {type: string}
                    lsn: {type: string}
                    time:
                      description: When the newest transaction in it ended.
                      type: string
                    base:
                      description: LSN of the base in the archive that it begins with.
                      type: string
                    cluster:
                      description: The cluster whose snapshot it begins with.
                      type: string
                    pin:
                      description: Id of that snapshot in storage.
                      type: string
                    follows:
                      description: Whether the cluster follows the archive that it was made from; false when it did.
                      type: boolean
                    until:
                      description: Of a cluster that is being promoted, the LSN up to which all has to be here first.
                      type: string
                    id:
                      description: Of a cluster that was put back, spec.restoreTo.id.
                      type: string
                    before:
                      description: Of a cluster that was put back, the DatabaseSnapshot that keeps what it was until then. Naming it in spec.restoreTo.snapshot is the way back, deleting it gives the room back.
                      type: string
                    storageGeneration:
                      description: Which of the volumes of that cluster the snapshot is of; absent for the first.
                      type: integer
                      format: int32
                    objectStore:
                      description: Of a cluster that was put back, the archive that has the moment.
                      type: object
                      properties:
                        url: {type: string}
                        endpoint: {type: string}
                        region: {type: string}
                        secretName: {type: string}
                        encryptionSecretName: {type: string}
                        caSecretName: {type: string}
                    groups:
                      description: Of a cluster whose spec.storage.groups has changed, how many there are from then on.
                      type: integer
                      format: int32
                    copied:
                      description: Whether all pages are copied; until then the cluster needs what it is made from.
                      type: boolean
                follow:
                  description: How far the cluster is behind the archive that it follows; absent when it has a primary.
                  type: object
                  properties:
                    lagSeconds:
                      description: All that was archived so long ago is here.
                      type: integer
                      format: int64
                    message:
                      description: Why it does not get on.
                      type: string
                restoring:
                  description: Where the cluster is about to be put back to. Until this is gone nothing has changed.
                  type: object
                  properties:
                    volumeId: {type: string}
                    lsn: {type: string}
                    time:
                      description: When the newest transaction in it ended.
                      type: string
                    base:
                      description: LSN of the base in the archive that it begins with.
                      type: string
                    cluster:
                      description: The cluster whose snapshot it begins with.
                      type: string
                    pin:
                      description: Id of that snapshot in storage.
                      type: string
                    follows:
                      description: Whether the cluster follows the archive that it was made from; false when it did.
                      type: boolean
                    until:
                      description: Of a cluster that is being promoted, the LSN up to which all has to be here first.
                      type: string
                    id:
                      description: Of a cluster that was put back, spec.restoreTo.id.
                      type: string
                    before:
                      description: Of a cluster that was put back, the DatabaseSnapshot that keeps what it was until then. Naming it in spec.restoreTo.snapshot is the way back, deleting it gives the room back.
                      type: string
                    storageGeneration:
                      description: Which of the volumes of that cluster the snapshot is of; absent for the first.
                      type: integer
                      format: int32
                    objectStore:
                      description: Of a cluster that was put back, the archive that has the moment.
                      type: object
                      properties:
                        url: {type: string}
                        endpoint: {type: string}
                        region: {type: string}
                        secretName: {type: string}
                        encryptionSecretName: {type: string}
                        caSecretName: {type: string}
                    groups:
                      description: Of a cluster whose spec.storage.groups has changed, how many there are from then on.
                      type: integer
                      format: int32
                    copied:
                      description: Whether all pages are copied; until then the cluster needs what it is made from.
                      type: boolean
                copyId:
                  description: Identifies a cluster that is a copy of another one. Such a cluster disables its subscriptions once, before it first starts.
                  type: string
                restoredTo:
                  description: The last spec.restoreTo.id that was dealt with.
                  type: string
                storageGeneration:
                  description: How many volumes the cluster has had, with the one that it has; absent when it was never put back.
                  type: integer
                  format: int32
                service:
                  description: Service to connect to for reading and writing.
                  type: string
                replicas:
                  description: Replicas that there are.
                  type: integer
                  format: int32
                selector:
                  description: Labels of the replicas' pods.
                  type: string
                replicasReady:
                  description: Replicas that answer reads of those that are wanted, for example 2/2.
                  type: string
                replicaPods:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name, state]
                    properties:
                      name: {type: string}
                      node: {type: string}
                      state: {type: string}
                      replayLsn: {type: string}
                      lagBytes: {type: integer, format: int64}
                      lagMs: {type: integer, format: int64}
                segmentsReady:
                  description: Complete segments of all, for example 6/6.
                  type: string
                segments:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name, group]
                  items:
                    type: object
                    required: [name, group, state]
                    properties:
                      name: {type: string}
                      group: {type: integer, format: int32}
                      zone: {type: string}
                      node: {type: string}
                      state: {type: string}
                      scl: {type: string}
                      appliedLsn: {type: string}
                      message: {type: string}
