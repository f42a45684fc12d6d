namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>Custom resources for a cluster in the namespace <c>default</c>, which needs no grant for them.</summary>
internal static class ResourceManifests
{
    /// <summary>The Secret <c>reader</c> and a login of the account <c>caller</c> can each read the keys below <c>shop/</c>.</summary>
    public const string AclsAndKeys = """
        apiVersion: v1
        kind: List
        items:
          - apiVersion: k8sconsul.io/v1alpha1
            kind: ConsulPolicy
            metadata: {name: config}
            spec: {rules: 'key_prefix "shop/" { policy = "read" }'}
          - {apiVersion: k8sconsul.io/v1alpha1, kind: ConsulToken, metadata: {name: reader}, spec: {policies: [config]}}
          - {apiVersion: k8sconsul.io/v1alpha1, kind: ConsulRole, metadata: {name: reader}, spec: {policies: [config]}}
          - apiVersion: k8sconsul.io/v1alpha1
            kind: ConsulBinding
            metadata: {name: caller}
            spec: {serviceAccounts: [caller], roles: [reader]}
          - {apiVersion: k8sconsul.io/v1alpha1, kind: ConsulKeys, metadata: {name: config}, spec: {prefix: shop/, data: {greeting: hello}}}
          - {apiVersion: k8sconsul.io/v1alpha1, kind: ConsulKeys, metadata: {name: mirror}, spec: {prefix: shop/, mode: Mirror}}
        """;

    /// <summary>An external service, a prepared query that finds it, and a peering that nobody dials.</summary>
    public const string CatalogAndPeering = """
        apiVersion: v1
        kind: List
        items:
          - apiVersion: consul.hashicorp.com/v1alpha1
            kind: Registration
            metadata: {name: archive}
            spec: {node: legacy, address: 192.0.2.7, service: {name: archive, port: 443}}
          - {apiVersion: k8sconsul.io/v1alpha1, kind: ConsulQuery, metadata: {name: storage}, spec: {service: {name: archive}}}
          - apiVersion: consul.hashicorp.com/v1alpha1
            kind: PeeringAcceptor
            metadata: {name: west}
            spec: {peer: {secret: {name: peering, key: token}}}
        """;

    /// <summary>The gateway <c>door</c> leads to <c>caller</c>, which reaches <c>billing</c> through the gateway <c>egress</c>.</summary>
    public const string GatewayEntries = """
        apiVersion: v1
        kind: List
        items:
          - apiVersion: consul.hashicorp.com/v1alpha1
            kind: IngressGateway
            metadata: {name: door}
            spec: {listeners: [{port: 8080, protocol: tcp, services: [{name: caller}]}]}
          - apiVersion: consul.hashicorp.com/v1alpha1
            kind: ServiceIntentions
            metadata: {name: caller}
            spec: {destination: {name: caller}, sources: [{name: door, action: allow}]}
          - apiVersion: consul.hashicorp.com/v1alpha1
            kind: TerminatingGateway
            metadata: {name: egress}
            spec: {services: [{name: billing}]}
          - apiVersion: consul.hashicorp.com/v1alpha1
            kind: ServiceIntentions
            metadata: {name: billing}
            spec: {destination: {name: billing}, sources: [{name: caller, action: allow}]}
        """;
}
