# Generated: dotnet run --project operator/K8sConsul.Crds
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: servicerouters.consul.hashicorp.com
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: consul.hashicorp.com
  scope: Namespaced
  names:
    kind: ServiceRouter
    listKind: ServiceRouterList
    plural: servicerouters
    singular: servicerouter
    shortNames:
      - service-router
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
              properties:
                routes:
                  type: array
                  items:
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                    properties:
                      match:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          http:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              pathExact:
                                type: string
                              pathPrefix:
                                type: string
                              pathRegex:
                                type: string
                              caseInsensitive:
                                type: boolean
                              header:
                                type: array
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    present:
                                      type: boolean
                                    exact:
                                      type: string
                                    prefix:
                                      type: string
                                    suffix:
                                      type: string
                                    contains:
                                      type: string
                                    regex:
                                      type: string
                                    invert:
                                      type: boolean
                                    ignoreCase:
                                      type: boolean
                              queryParam:
                                type: array
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    name:
                                      type: string
                                    present:
                                      type: boolean
                                    exact:
                                      type: string
                                    regex:
                                      type: string
                              methods:
                                type: array
                                items:
                                  type: string
                      destination:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                        properties:
                          service:
                            type: string
                          serviceSubset:
                            type: string
                          prefixRewrite:
                            type: string
                          requestTimeout:
                            type: string
                          idleTimeout:
                            type: string
                          attemptTimeout:
                            type: string
                          responseHeaderTimeout:
                            type: string
                          numRetries:
                            type: integer
                          retryOnConnectFailure:
                            type: boolean
                          retryOn:
                            type: array
                            items:
                              type: string
                          retryOnStatusCodes:
                            type: array
                            items:
                              type: integer
                          requestHeaders:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              add:
                                type: object
                                additionalProperties:
                                  type: string
                              set:
                                type: object
                                additionalProperties:
                                  type: string
                              remove:
                                type: array
                                items:
                                  type: string
                          responseHeaders:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              add:
                                type: object
                                additionalProperties:
                                  type: string
                              set:
                                type: object
                                additionalProperties:
                                  type: string
                              remove:
                                type: array
                                items:
                                  type: string
            status:
              type: object
              properties:
                observedGeneration:
                  description: The generation of the spec that this status describes.
                  type: integer
                  format: int64
                conditions:
                  description: 'Synced: whether Consul has what the spec says, and why not. Active, for peerings: their state.'
                  type: array
                  items:
                    type: object
                    required:
                      - type
                      - status
                    properties:
                      type:
                        description: The name of the condition.
                        type: string
                      status:
                        description: True, False or Unknown.
                        type: string
                      reason:
                        description: The cause in one word, for scripts.
                        type: string
                      message:
                        description: The cause in a sentence.
                        type: string
                      lastTransitionTime:
                        description: When the status changed.
                        type: string
                        format: date-time
                      observedGeneration:
                        description: The generation of the spec that the condition describes.
                        type: integer
                        format: int64
                lastSyncedTime:
                  description: When the resource was last written to Consul.
                  type: string
                  format: date-time
              default:
                observedGeneration: -1
          description: Routes the HTTP requests for a service.
