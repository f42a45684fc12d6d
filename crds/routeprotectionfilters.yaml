# Generated: dotnet run --project operator/K8sConsul.Crds
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: routeprotectionfilters.k8sconsul.io
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: k8sconsul.io
  scope: Namespaced
  names:
    kind: RouteProtectionFilter
    listKind: RouteProtectionFilterList
    plural: routeprotectionfilters
    singular: routeprotectionfilter
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          type: object
          description: A filter that limits the clients and the requests of a route's rule.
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
                allowedAddresses:
                  type: array
                  items:
                    type: string
                  description: The addresses and CIDR ranges of the clients that are served.
                limits:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    maxRequestBytes:
                      type: integer
                    rate:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        requestsPerSecond:
                          type: integer
                        requestsPerMinute:
                          type: integer
                        requestsMaxBurst:
                          type: integer
                    clientRate:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        requestsPerSecond:
                          type: integer
                        requestsPerMinute:
                          type: integer
                        requestsMaxBurst:
                          type: integer
                  description: Limits on the size and the rate of requests. Each pod counts for itself.
                exemptFrom:
                  type: array
                  items:
                    type: string
                  description: 'The guards that the rule lacks on purpose: jwt, addresses, limits or external-auth.'
                exactGuards:
                  type: boolean
                  description: No guard of another rule applies to the requests of this one.
