# Generated: dotnet run --project operator/K8sConsul.Crds
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: gatewaypolicies.consul.hashicorp.com
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: consul.hashicorp.com
  scope: Namespaced
  names:
    kind: GatewayPolicy
    listKind: GatewayPolicyList
    plural: gatewaypolicies
    singular: gatewaypolicy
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
          description: The guards that the listeners of a Gateway apply to their requests.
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
                targetRef:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    group:
                      type: string
                      description: It is not compared, because only a Gateway can be the target.
                    kind:
                      type: string
                      description: Gateway.
                    name:
                      type: string
                      description: The name of the Gateway.
                    namespace:
                      type: string
                      description: If it is set, it must be that of the policy.
                    sectionName:
                      type: string
                      description: The name of one listener. Without it, the policy applies to all.
                default:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    jwt:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        providers:
                          type: array
                          items:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              name:
                                type: string
                              verifyClaims:
                                type: array
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    path:
                                      type: array
                                      items:
                                        type: string
                                    value:
                                      type: string
                    allowedAddresses:
                      type: array
                      items:
                        type: string
                    externalAuth:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        path:
                          type: string
                        pathPrefix:
                          type: string
                        signInURL:
                          type: string
                        requestHeaders:
                          type: array
                          items:
                            type: string
                        responseHeaders:
                          type: array
                          items:
                            type: string
                        timeout:
                          type: string
                        backendRef:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            group:
                              type: string
                              description: Empty for a Service.
                            kind:
                              type: string
                              description: Service, which is the default, or MeshService.
                            name:
                              type: string
                              description: The name of the service that decides.
                            namespace:
                              type: string
                              description: Another namespace must have a ReferenceGrant for Gateways.
                            port:
                              type: integer
                              description: The port of a Service.
                  description: A rule gets each of these unless it has its own, or is exempt from it.
                override:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    jwt:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        providers:
                          type: array
                          items:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                            properties:
                              name:
                                type: string
                              verifyClaims:
                                type: array
                                items:
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                  properties:
                                    path:
                                      type: array
                                      items:
                                        type: string
                                    value:
                                      type: string
                    allowedAddresses:
                      type: array
                      items:
                        type: string
                    externalAuth:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      properties:
                        path:
                          type: string
                        pathPrefix:
                          type: string
                        signInURL:
                          type: string
                        requestHeaders:
                          type: array
                          items:
                            type: string
                        responseHeaders:
                          type: array
                          items:
                            type: string
                        timeout:
                          type: string
                        backendRef:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          properties:
                            group:
                              type: string
                              description: Empty for a Service.
                            kind:
                              type: string
                              description: Service, which is the default, or MeshService.
                            name:
                              type: string
                              description: The name of the service that decides.
                            namespace:
                              type: string
                              description: Another namespace must have a ReferenceGrant for Gateways.
                            port:
                              type: integer
                              description: The port of a Service.
                  description: Every request must pass these, in addition to the guards of its rule.
