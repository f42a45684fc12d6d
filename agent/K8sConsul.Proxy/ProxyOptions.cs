using System.Net;
using K8sConsul.Contracts.Client;
using K8sConsul.Proxy.Control;
using K8sConsul.Proxy.Gateways.Api;
using K8sConsul.Proxy.Overload;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy;

/// <summary>The settings of a proxy process. docs/reference/mesh-proxy.md describes them as flags.</summary>
public sealed record ProxyOptions(ConsulClientOptions Agent, IReadOnlyList<ProxySource> Sources)
{
    /// <summary>Runs besides the <see cref="Sources"/>, which come from the agent.</summary>
    public ConfigMapGateway? Gateway { get; init; }

    public bool WaitsForRegistration { get; init; }

    public LoginOptions? Login { get; init; }

    public IPEndPoint? AdminAddress { get; init; }

    public IPEndPoint? MetricsAddress { get; init; }

    public string MetricsPath { get; init; } = MetricsEndpoint.DefaultPath;

    public Uri? MergedMetrics { get; init; }

    public IReadOnlyList<Probe> Probes { get; init; } = [];

    /// <summary>The address at which the kubelet would probe the application.</summary>
    public IPAddress? PodIp { get; init; }

    /// <summary>The agent's address for as long as its name has never been resolved.</summary>
    public IPAddress? AgentIp { get; init; }

    /// <summary>Where the certificates and keys that a gateway's config entries name must be.</summary>
    public IReadOnlyList<string> TlsDirectories { get; init; } = [];

    /// <summary>If it is given, a gateway closes connections before this memory runs out.</summary>
    public IProcessMemory? Memory { get; init; }

    public TimeSpan ShutdownDelay { get; init; }

    public TimeSpan ShutdownGracePeriod { get; init; }

    public TimeSpan DrainTimeout { get; init; }

    /// <summary>For access logs.</summary>
    public Stream Output { get; init; } = Stream.Null;

    /// <inheritdoc cref="Output"/>
    public Stream ErrorOutput { get; init; } = Stream.Null;
}

public sealed record LoginOptions(string Method, string BearerTokenFile, Dictionary<string, string> Meta);

/// <summary>A listener that passes one of the kubelet's probes to the application.</summary>
/// <param name="Kind"><c>http</c>, <c>https</c>, <c>grpc</c> or <c>tcp</c>.</param>
public sealed record Probe(string Kind, IPEndPoint Address, int ApplicationPort, string Path)
{
    /// <summary>If it is known, the proxy sends this request in place of forwarding the caller's.</summary>
    public ProbeRequest? Request { get; init; }

    /// <exception cref="FormatException">The text is not <c>kind:port:application-port[:path]</c>.</exception>
    public static Probe Parse(string text)
    {
        string[] parts = text.Split(':', 4);
        string path = parts switch
        {
            ["http" or "https", _, _, ['/', ..] given] => given,
            ["grpc", _, _] => "/grpc.health.v1.Health/Check",
            ["tcp", _, _] => "/",
            _ => throw new FormatException($"\"{text}\" is not http[s]:PORT:APP_PORT:/PATH, grpc:PORT:APP_PORT or tcp:PORT:APP_PORT"),
        };
        return new Probe(parts[0], EndPoints.Bind(":" + parts[1]), EndPoints.Port(parts[2]), path);
    }
}
