using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Mesh;

namespace K8sConsul.Operator.ConfigEntries;

/// <summary>A kind of consul-k8s's API group. The controller and the generated CRDs both follow this table.</summary>
/// <param name="EntryKind">The kind of its config entry, which is also its short name; null if it has none.</param>
public sealed record ResourceKind(string Name, string Plural, string Description, string? EntryKind = null)
{
    private const string EnterpriseOnly = "Not supported: this is a feature of Consul Enterprise.";

    public static ResourceKind Intentions { get; } =
        new("ServiceIntentions", "serviceintentions", "Which services may call a service.", ConfigEntryKinds.ServiceIntentions);

    public static ResourceKind Router { get; } =
        new("ServiceRouter", "servicerouters", "Routes the HTTP requests for a service.", ConfigEntryKinds.ServiceRouter);

    public static ResourceKind JwtProvider { get; } =
        MeshWide("JWTProvider", "jwtproviders", "How proxies verify the tokens of an identity provider.", ConfigEntryKinds.JwtProvider);

    public static ResourceKind Registration { get; } =
        new("Registration", "registrations", "An external service in the catalog.") { IsNamespaced = false };

    public static ResourceKind PeeringAcceptor { get; } =
        new("PeeringAcceptor", "peeringacceptors", "Writes the token with which another cluster peers with this one into a Secret.");

    public static ResourceKind PeeringDialer { get; } =
        new("PeeringDialer", "peeringdialers", "Peers with another cluster, using the token of its PeeringAcceptor.");

    /// <summary>In the order of writing: an entry comes after those that it usually depends on.</summary>
    public static IReadOnlyList<ResourceKind> All { get; } =
    [
        MeshWide("Mesh", "meshes", "Settings of the whole mesh.", ConfigEntryKinds.Mesh),
        MeshWide("ProxyDefaults", "proxydefaults", "Defaults of all proxies.", ConfigEntryKinds.ProxyDefaults),
        new("ServiceDefaults", "servicedefaults", "The protocol and proxy settings of a service.", ConfigEntryKinds.ServiceDefaults),
        JwtProvider,
        Intentions,
        new("ServiceResolver", "serviceresolvers", "Subsets, failover and load balancing of a service.", ConfigEntryKinds.ServiceResolver),
        new("ServiceSplitter", "servicesplitters", "Divides the requests for a service by weight.", ConfigEntryKinds.ServiceSplitter),
        Router,
        MeshWide("IngressGateway", "ingressgateways", "The listeners of an ingress gateway.", ConfigEntryKinds.IngressGateway),
        MeshWide("TerminatingGateway", "terminatinggateways", "The services behind a gateway.", ConfigEntryKinds.TerminatingGateway),
        MeshWide("ExportedServices", "exportedservices", "What peers may see.", ConfigEntryKinds.ExportedServices),
        Registration,
        PeeringAcceptor,
        PeeringDialer,
        new("SamenessGroup", "samenessgroups", EnterpriseOnly),
        new("ControlPlaneRequestLimit", "controlplanerequestlimits", EnterpriseOnly),
        new("RateLimit", "ratelimits", "Not supported: the servers have no rate-limit config entry."),
    ];

    public bool IsNamespaced { get; private init; } = true;

    /// <summary>It affects other services than the one of its name.</summary>
    public bool IsMeshWide { get; private init; }

    public bool IsPeering => this == PeeringAcceptor || this == PeeringDialer;

    public bool IsSupported => EntryKind is not null || this == Registration || IsPeering;

    public KubeResource<MeshResource> Api => new(MeshResource.Group, "v1alpha1", Plural, Name, IsNamespaced);

    private static ResourceKind MeshWide(string name, string plural, string description, string entryKind) =>
        new(name, plural, description, entryKind) { IsMeshWide = true };
}
