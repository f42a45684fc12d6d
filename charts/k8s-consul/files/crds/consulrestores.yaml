# Made from operator/K8sConsul.Entities: dotnet run --project operator/K8sConsul.Crds
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: consulrestores.k8sconsul.io
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: k8sconsul.io
  scope: Namespaced
  names:
    kind: ConsulRestore
    listKind: ConsulRestoreList
    plural: consulrestores
    singular: consulrestore
    shortNames:
      - crs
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
          description: The cluster whose data is replaced
        - name: Snapshot
          type: string
          jsonPath: .status.file
          description: The snapshot
        - name: Phase
          type: string
          jsonPath: .status.phase
          description: What is going on
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Message
          type: string
          jsonPath: .status.message
          description: Why it failed
          priority: 1
      schema:
        openAPIV3Schema:
          type: object
          description: Replaces all data of a cluster by that of a snapshot, once.
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              type: object
              properties:
                cluster:
                  description: The ConsulCluster whose data is replaced, in the same namespace. It has to run.
                  type: string
                  minLength: 1
                  maxLength: 253
                backup:
                  description: The ConsulBackup whose volume has the snapshot. Give this or claimName.
                  type: string
                claimName:
                  description: A PersistentVolumeClaim that has the snapshot.
                  type: string
                file:
                  description: "The snapshot's file on that volume. Left out: the newest."
                  type: string
                  minLength: 0
                  maxLength: 255
                  pattern: ^[A-Za-z0-9._-]*$
              required:
                - cluster
              description: The spec of a ConsulRestore.
            status:
              type: object
              properties:
                observedGeneration:
                  description: The generation of the spec that this status tells about.
                  type: integer
                  format: int64
                phase:
                  description: Pending, Running, Succeeded or Failed.
                  type: string
                message:
                  description: Why it failed, or what it waits for.
                  type: string
                file:
                  description: The snapshot that was restored.
                  type: string
                safetySnapshot:
                  description: A snapshot of the data before, on the same volume.
                  type: string
                completionTime:
                  description: When it was done.
                  type: string
                  format: date-time
                conditions:
                  description: Ready.
                  type: array
                  items:
                    type: object
                    required:
                      - type
                      - status
                    properties:
                      type:
                        description: What is true or not.
                        type: string
                      status:
                        description: True, False or Unknown.
                        type: string
                      reason:
                        description: One word for programs.
                        type: string
                      message:
                        description: A sentence for people.
                        type: string
                      lastTransitionTime:
                        description: Since when it is so.
                        type: string
                        format: date-time
                      observedGeneration:
                        description: The generation of the spec that it tells about.
                        type: integer
                        format: int64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
              description: How the restore went.
          x-kubernetes-validations:
            - rule: self.spec == oldSelf.spec
              message: 'a restore happens once: make another one'
