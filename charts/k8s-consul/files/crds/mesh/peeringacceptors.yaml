# Generated: dotnet run --project operator/K8sConsul.Crds
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: peeringacceptors.consul.hashicorp.com
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: consul.hashicorp.com
  scope: Namespaced
  names:
    kind: PeeringAcceptor
    listKind: PeeringAcceptorList
    plural: peeringacceptors
    singular: peeringacceptor
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Synced
          type: string
          jsonPath: .status.conditions[?(@.type=="Synced")].status
        - name: Last Synced
          type: date
          jsonPath: .status.lastSyncedTime
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Message
          type: string
          jsonPath: .status.conditions[?(@.type=="Synced")].message
          priority: 1
      schema:
        openAPIV3Schema:
          type: object
          x-kubernetes-preserve-unknown-fields: true
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              properties:
                conditions:
                  description: 'Synced: whether Consul has what the spec says, and why not.'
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
                lastSyncedTime:
                  description: When the resource was last written to Consul.
                  type: string
                  format: date-time
          description: 'Not supported: use "consul peering generate-token" and "consul peering establish".'
