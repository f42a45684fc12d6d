using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Mesh;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>One listener of a Gateway or a ListenerSet: whether it is valid, and which routes it admits.</summary>
internal sealed class ListenerPlan
{
    private readonly ListenerSource _source;
    private readonly GatewayApiInput _input;

    /// <param name="obstacle">Why it cannot have its port, or null.</param>
    public ListenerPlan(
        ListenerSource source,
        ListenerSpec spec,
        Objection? obstacle,
        ListenerGuards guards,
        GatewayApiInput input,
        AuthorityResolver authorities)
    {
        _source = source;
        _input = input;
        Spec = spec;
        Guards = guards;
        IsBound = obstacle is null;
        Tls = spec.TerminatesTls() ? new ListenerTls(source, spec, input, authorities) : null;
        Refusal = obstacle ?? (Tls is null ? CheckWithoutTermination() : Tls.Refusal) ?? guards.Fault;

        RouteGroupKind[] asked = spec.AllowedRoutes?.Kinds is [_, ..] listed
            ? [.. listed]
            : [.. spec.RouteKinds().Select(kind => new RouteGroupKind(Group: null, kind))];
        Kinds = [.. asked.Where(Supports).Select(kind => kind.Kind!).Distinct(StringComparer.Ordinal)];
        Objection? invalidKind = Array.Find(asked, kind => !Supports(kind)) is { } unknown
            ? new Objection("InvalidRouteKinds", $"routes of the kind {unknown.Kind} are not supported with the protocol {spec.Protocol}")
            : null;
        Objection? unresolvedGuard = guards.Backends.Select(backend => backend.Fault).OfType<Objection>().FirstOrDefault();
        Unresolved = Tls?.Unresolved ?? invalidKind ?? unresolvedGuard ?? Tls?.BadRenewal;
    }

    /// <summary>The Gateway or the ListenerSet.</summary>
    public GatewayApiObject Owner => _source.Owner;

    public ListenerSpec Spec { get; }

    public ListenerGuards Guards { get; }

    /// <summary>Null unless the gateway terminates TLS.</summary>
    public ListenerTls? Tls { get; }

    /// <summary>Why it is not Accepted.</summary>
    public Objection? Refusal { get; }

    public Objection? Conflict => Refusal is { Reason: ListenerPorts.ProtocolConflict or ListenerPorts.HostnameConflict } ? Refusal : null;

    /// <summary>Why it has no ResolvedRefs.</summary>
    public Objection? Unresolved { get; }

    /// <summary>Names each expired certificate that it serves. That alone changes the status of no condition.</summary>
    public IEnumerable<string> ExpiryWarnings => Certificates
        .Where(key => _input.SecretOf(_source.Gateway, key)!.HasExpired)
        .Select(key => $"the certificate that is served for the Secret {key} has expired");

    /// <summary>
    /// Whether it is in the model. One that is bound but not served still takes the requests for its host name, which would otherwise reach
    /// the routes of a less specific listener.
    /// </summary>
    public bool IsBound { get; }

    public bool IsServed => Refusal is null && Kinds.Count > 0 && Tls is not { Certificates: [] };

    public IReadOnlyList<string> Kinds { get; }

    /// <summary>The Secrets that it serves.</summary>
    public IReadOnlyList<ObjectKey> Certificates => IsServed && Tls is not null ? Tls.Certificates : [];

    public string Hostname => Spec.Protocol == ListenerProtocols.Tcp ? "" : Spec.Hostname ?? "";

    /// <summary>A reference to a Gateway does not reach the listeners of its ListenerSets.</summary>
    public bool IsNamedBy(KubeRoute route, TargetReference parent) => route.ParentOf(parent, Owner.Kind) == ObjectKey.Of(Owner)
        && (parent.SectionName ?? Spec.Name) == Spec.Name && (parent.Port ?? Spec.Port) == Spec.Port;

    public bool Admits(KubeRoute route) => Kinds.Contains(route.Kind, StringComparer.Ordinal)
        && NamespaceFilter.Admits(Spec.AllowedRoutes?.Namespaces, "Same", Owner.Namespace(), route.Namespace(), _input);

    /// <summary>The host names that this listener and a route have in common.</summary>
    public string[] HostnamesOf(KubeRoute route) =>
        GatewayHostnames.Intersect(Hostname, route.Kind == KubeRoute.TcpKind ? [] : route.Spec.Hostnames ?? []);

    public GatewayListener ToModel(IReadOnlyList<GatewayHost> hosts) => new()
    {
        Name = Owner is ListenerSet ? $"{ObjectKey.Of(Owner)}/{Spec.Name}" : Spec.Name,
        Port = Spec.Port,
        BindPort = ListenerPorts.BindPortOf(Spec.Port),
        Protocol = Spec.ModelProtocol(),
        Hostname = Hostname,
        Tls = TlsModel(),
        Default = Guards.Default,
        Override = Guards.Override,
        Hosts = IsServed ? hosts : [],
    };

    /// <summary>A listener that is not served has no certificates, so every handshake fails.</summary>
    private GatewayListenerTls? TlsModel()
    {
        if (Tls is null)
        {
            return null;
        }

        return IsServed ? Tls.ToModel() : new GatewayListenerTls();
    }

    private bool Supports(RouteGroupKind kind) =>
        kind.Group is null or GatewayApiObject.Group && Spec.RouteKinds().Contains(kind.Kind, StringComparer.Ordinal);

    private Objection? CheckWithoutTermination()
    {
        string? message = Spec switch
        {
            { Protocol: ListenerProtocols.Tls, Tls.Options.Count: > 0 } => "TLS options have no effect with the mode Passthrough",
            { Protocol: not ListenerProtocols.Tls, Tls: not null } => "a listener with tls needs the protocol HTTPS or TLS",
            { Protocol: ListenerProtocols.Tcp, Hostname.Length: > 0 } => "a TCP listener cannot have a host name",
            _ => null,
        };
        return message is null ? null : new Objection("UnsupportedValue", message);
    }
}
