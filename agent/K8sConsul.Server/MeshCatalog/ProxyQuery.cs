using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.State.Records;

namespace K8sConsul.Server.MeshCatalog;

/// <summary>Selects the <see cref="ProxyInput"/>s of a proxy. The instances of a service usually share one feed.</summary>
public sealed record ProxyQuery(string Service)
{
    /// <summary>If a wait ends at this index with unchanged rights, a server sends no inputs. Servers before 2.3 ignore it.</summary>
    public const string UnlessIndexParameter = "unless-index";

    /// <summary>Agents and servers of 2.0 know only this parameter, and not the kind.</summary>
    private const string IngressParameter = "ingress";

    private const string DirectoryParameter = "directory";

    private const string CallerParameter = "caller";

    /// <summary>One of <see cref="ServiceKinds"/>. Each kind of gateway has inputs of its own.</summary>
    public string Kind { get; init; } = ServiceKinds.Sidecar;

    /// <summary>The registration's <c>Proxy.Mode</c>; empty inherits.</summary>
    public string Mode { get; init; } = "direct";

    /// <summary>The agent's <c>default_intention_policy</c>; empty leaves it to the servers.</summary>
    public string DefaultPolicy { get; init; } = string.Empty;

    public IReadOnlyList<string> Upstreams { get; init; } = [];

    /// <summary>The peers that the registration's upstreams name.</summary>
    public IReadOnlyList<string> Peers { get; init; } = [];

    /// <summary>The highest format version that both the agent and its proxy read. The server leaves out what is newer.</summary>
    public FormatVersion Format { get; init; } = FormatVersions.Current;

    /// <summary>The result may refer to <see cref="MeshTopics.Directory"/> in place of a list. Servers before 2.3 ignore this.</summary>
    public bool UsesDirectory { get; init; }

    /// <summary>If set, the result is only the intentions that can apply to this caller. Servers before 2.5 ignore this.</summary>
    public string Caller { get; init; } = string.Empty;

    public static ProxyQuery Of(string service, ServiceRecord proxy) => new(service)
    {
        Kind = proxy.Kind,
        Mode = proxy.Kind == ServiceKinds.Sidecar ? proxy.Proxy?.Mode ?? string.Empty : "direct",
        Upstreams = [.. proxy.Proxy?.Upstreams.Where(HasLocalChain).Select(static u => u.DestinationName) ?? []],
        Peers = [.. proxy.Proxy?.Upstreams.Select(static u => u.DestinationPeer).Except([string.Empty], StringComparer.Ordinal) ?? []],
    };

    public ApiQuery ToParameters() => ApiQuery.Of(
    [
        new("service", Service),
        new("kind", Kind),
        new(IngressParameter, Kind == ServiceKinds.IngressGateway ? "1" : "0"),
        new("mode", Mode),
        new("default", DefaultPolicy),
        new(FormatVersions.Parameter, Format.ToNumber()),
        .. UsesDirectory ? [KeyValuePair.Create(DirectoryParameter, "1")] : Array.Empty<KeyValuePair<string, string>>(),
        .. Caller.Length > 0 ? [KeyValuePair.Create(CallerParameter, Caller)] : Array.Empty<KeyValuePair<string, string>>(),
        .. Upstreams.Select(static name => KeyValuePair.Create("u", name)),
        .. Peers.Select(static name => KeyValuePair.Create("p", name)),
    ]);

    internal static ProxyQuery Parse(ApiQuery parameters) => new(parameters["service"])
    {
        Kind = KindOf(parameters),
        Mode = parameters["mode"],
        DefaultPolicy = parameters["default"],
        Format = FormatVersions.Negotiate(parameters[FormatVersions.Parameter]),
        UsesDirectory = parameters[DirectoryParameter] == "1",
        Caller = parameters[CallerParameter],
        Upstreams = [.. parameters.All("u")],
        Peers = [.. parameters.All("p")],
    };

    private static string KindOf(ApiQuery parameters)
    {
        if (parameters["kind"] is { Length: > 0 } kind)
        {
            return kind;
        }

        return parameters[IngressParameter] == "1" ? ServiceKinds.IngressGateway : ServiceKinds.Sidecar;
    }

    private static bool HasLocalChain(UpstreamRecord upstream) =>
        upstream is { DestinationType: not "prepared_query", DestinationPeer: "" };
}
