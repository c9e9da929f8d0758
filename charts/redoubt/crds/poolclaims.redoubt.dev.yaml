apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: poolclaims.redoubt.dev
  annotations:
    # Raised in each release that changes this file. An operator does not replace a definition of a higher revision.
    redoubt.dev/revision: "2"
spec:
  group: redoubt.dev
  scope: Namespaced
  names:
    kind: PoolClaim
    listKind: PoolClaimList
    plural: poolclaims
    singular: poolclaim
    shortNames: [dbclaim]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Phase, type: string, jsonPath: .status.phase}
        - {name: Pool, type: string, jsonPath: .spec.pool}
        - {name: Node, type: string, jsonPath: .spec.node}
        - {name: Size, type: string, jsonPath: .spec.size}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Message, type: string, jsonPath: .status.message, priority: 1}
      schema:
        openAPIV3Schema:
          description: One copy of a DatabaseCluster in a StoragePool, in place of a PersistentVolumeClaim and a pod. The operator creates it. Deleting it deletes the copy.
          type: object
          required: [spec]
          x-kubernetes-validations:
            - rule: >-
                !has(oldSelf.spec.node) || !has(self.spec.node) || !has(self.spec.placement)
                || (self.spec.node == oldSelf.spec.node && self.spec.placement == oldSelf.spec.placement)
                || (has(oldSelf.status) && has(oldSelf.status.phase) && oldSelf.status.phase in ['Lost', 'Unreachable'])
              message: spec.node and spec.placement cannot change while the copy is there; remove the edit
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              description: What it shall be.
              type: object
              required: [pool, size]
              properties:
                pool:
                  description: Namespace and name of the StoragePool.
                  type: string
                  maxLength: 104
                  x-kubernetes-validations:
                    - rule: self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?/[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                      message: write a StoragePool as NAMESPACE/NAME
                    - rule: self == oldSelf
                      message: spec.pool cannot change; remove the edit
                size:
                  description: The quota that it asks for.
                  type: string
                  maxLength: 24
                  x-kubernetes-validations:
                    - rule: self.matches(r'^[0-9]+(\.[0-9]+)?(k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$')
                      message: write a quantity such as 10Gi or 500Mi
                    - rule: "!isQuantity(self) || (quantity(self).compareTo(quantity('1Mi')) >= 0 && quantity(self).compareTo(quantity('1Pi')) <= 0)"
                      message: spec.size is out of range; write 1Mi to 1Pi
                node:
                  description: The node that has the copy.
                  type: string
                  maxLength: 63
                placement:
                  description: Names its stay on that node.
                  type: string
                  maxLength: 36
                  x-kubernetes-validations:
                    - rule: self.matches(r'^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$')
                      message: write a UUID in lower case, such as 0b9e3c52-7d41-4c8a-9f06-2a5d8e1b7c34
                run:
                  description: How the copy runs. Absent while it is stopped.
                  type: object
                  required: [id, startedAt]
                  properties:
                    id:
                      description: New for each start.
                      type: integer
                      format: int64
                      minimum: 1
                    startedAt:
                      description: When it was ordered.
                      type: string
                      format: date-time
                    labels:
                      description: As on a storage pod.
                      type: object
                      additionalProperties: {type: string}
                    annotations:
                      description: As on a storage pod.
                      type: object
                      additionalProperties: {type: string}
                    variables:
                      description: As in a storage pod.
                      type: object
                      additionalProperties: {type: string}
                    files:
                      description: What a storage pod would mount.
                      type: array
                      maxItems: 32
                      items:
                        type: object
                        required: [path, key]
                        properties:
                          path:
                            description: Where the variables expect it.
                            type: string
                          secret:
                            description: Secret that has it.
                            type: string
                          configMap:
                            description: ConfigMap that has it.
                            type: string
                          key:
                            description: Its key there.
                            type: string
                          optional:
                            description: Whether the copy starts without it.
                            type: boolean
              x-kubernetes-validations:
                - rule: has(self.node) == has(self.placement)
                  message: spec.node and spec.placement go together; write both or neither
                - rule: has(self.node) || !has(oldSelf.node)
                  message: a bound claim stays bound; remove the edit
            status:
              description: What it is.
              type: object
              properties:
                claimUid:
                  description: The claim for which this status was written. A restored claim has another uid, so its status does not count.
                  type: string
                phase:
                  description: Pending, Starting, Open, Stopped, Broken, Unreachable or Lost.
                  type: string
                message:
                  description: What is wrong.
                  type: string
                run:
                  description: The last run that the node has accepted.
                  type: integer
                  format: int64
                quotaBytes:
                  description: The quota in force.
                  type: integer
                  format: int64
                podAddress:
                  description: Address of the node's pod.
                  type: string
                serviceAddress:
                  description: Address of the node's Service.
                  type: string
                machine:
                  description: The Kubernetes node of that pod.
                  type: string
                moveTo:
                  description: The node to which the pool asks the cluster to move the copy.
                  type: string
                moveReason:
                  description: Why.
                  type: string
                laterVolume:
                  description: A later volume of the cluster that the nodes have and its claims do not know. The cluster does not run meanwhile.
                  type: string
