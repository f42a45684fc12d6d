using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.State.Records;

namespace K8sConsul.Server.MeshCatalog;

/// <summary>Selects the <see cref="ProxyInput"/>s of a proxy. The instances of a service usually share one feed.</summary>
public sealed record ProxyQuery(string Service)
{
    public bool IsIngress { get; init; }

    /// <summary>Adds the entries of an API gateway, and the services that its routes lead to.</summary>
    public bool IsApiGateway { get; init; }

    public bool IsMeshGateway { get; init; }

    /// <summary>The registration's <c>Proxy.Mode</c>; empty inherits.</summary>
    public string Mode { get; init; } = "direct";

    /// <summary>Adds the entry of a terminating gateway, and its links.</summary>
    public bool IsTerminating { get; init; }

    /// <summary>The agent's <c>default_intention_policy</c>; empty leaves it to the servers.</summary>
    public string DefaultPolicy { get; init; } = string.Empty;

    public IReadOnlyList<string> Upstreams { get; init; } = [];

    /// <summary>The peers that the registration's upstreams name.</summary>
    public IReadOnlyList<string> Peers { get; init; } = [];

    /// <summary>The highest format version that both the agent and its proxy read. The server leaves out what is newer.</summary>
    public FormatVersion Format { get; init; } = FormatVersions.Current;

    public static ProxyQuery Of(string service, ServiceRecord proxy) => new(service)
    {
        IsTerminating = proxy.Kind == ServiceKinds.TerminatingGateway,
        IsIngress = proxy.Kind == "ingress-gateway",
        IsApiGateway = proxy.Kind == ConfigEntryKinds.ApiGateway,
        IsMeshGateway = proxy.Kind == ServiceKinds.MeshGateway,
        Mode = proxy.Kind == "connect-proxy" ? proxy.Proxy?.Mode ?? string.Empty : "direct",
        Upstreams = [.. proxy.Proxy?.Upstreams.Where(HasLocalChain).Select(static u => u.DestinationName) ?? []],
        Peers = [.. proxy.Proxy?.Upstreams.Select(static u => u.DestinationPeer).Except([string.Empty], StringComparer.Ordinal) ?? []],
    };

    public ApiQuery ToParameters() => ApiQuery.Of(
    [
        new("service", Service),
        new("terminating", IsTerminating ? "1" : "0"),
        new("ingress", IsIngress ? "1" : "0"),
        new("api", IsApiGateway ? "1" : "0"),
        new("mesh-gateway", IsMeshGateway ? "1" : "0"),
        new("mode", Mode),
        new("default", DefaultPolicy),
        new(FormatVersions.Parameter, Format.ToNumber()),
        .. Upstreams.Select(static name => KeyValuePair.Create("u", name)),
        .. Peers.Select(static name => KeyValuePair.Create("p", name)),
    ]);

    internal static ProxyQuery Parse(ApiQuery parameters) => new(parameters["service"])
    {
        IsTerminating = parameters["terminating"] == "1",
        IsIngress = parameters["ingress"] == "1",
        IsApiGateway = parameters["api"] == "1",
        IsMeshGateway = parameters["mesh-gateway"] == "1",
        Mode = parameters["mode"],
        DefaultPolicy = parameters["default"],
        Format = FormatVersions.Negotiate(parameters[FormatVersions.Parameter]),
        Upstreams = [.. parameters.All("u")],
        Peers = [.. parameters.All("p")],
    };

    private static bool HasLocalChain(UpstreamRecord upstream) =>
        upstream is { DestinationType: not "prepared_query", DestinationPeer: "" };
}
