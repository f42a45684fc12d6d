using System.Net;
using K8sConsul.Contracts.Client;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Control;
using K8sConsul.Proxy.Listeners;
using K8sConsul.Proxy.Overload;

namespace K8sConsul.Proxy;

/// <summary>The settings of a proxy process. <c>consul connect proxy -h</c> describes them as flags.</summary>
public sealed record ProxyOptions(ConsulClientOptions Agent, IReadOnlyList<ProxySource> Sources)
{
    /// <summary>Runs besides the <see cref="Sources"/>, which come from the agent.</summary>
    public ConfigMapGateway? Gateway { get; init; }

    public bool WaitsForRegistration { get; init; }

    /// <summary>Replaces <see cref="Agent"/> before each call of a watch.</summary>
    public Func<ConsulClientOptions>? RereadAgent { get; init; }

    /// <summary>
    /// Ends the proxy when it cannot get its first configuration, has lost its token, or its certificate has expired. For a scheduler
    /// that never asks for readiness, and would roll out a proxy that does not listen, or keep one with frozen intentions.
    /// </summary>
    public bool ExitsWhenCutOff { get; init; }

    public LoginOptions? Login { get; init; }

    public IPEndPoint? AdminAddress { get; init; }

    /// <summary>Serves only <c>/ready</c>.</summary>
    public IPEndPoint? ReadyAddress { get; init; }

    public IPEndPoint? MetricsAddress { get; init; }

    public string MetricsPath { get; init; } = MetricsEndpoint.DefaultPath;

    public Uri? MergedMetrics { get; init; }

    public IReadOnlyList<Probe> Probes { get; init; } = [];

    /// <summary>The address at which the kubelet would probe the application.</summary>
    public IPAddress? PodIp { get; init; }

    /// <summary>The agent's address for as long as its name has never been resolved.</summary>
    public IPAddress? AgentIp { get; init; }

    /// <inheritdoc cref="ProxyRuntime.TlsDirectories"/>
    public IReadOnlyList<string> TlsDirectories { get; init; } = [];

    /// <summary>If it is given, a gateway closes connections before this memory runs out.</summary>
    public IProcessMemory? Memory { get; init; }

    /// <summary>The path of a Unix socket. A proxy replaces the one that listens there, and then listens there itself.</summary>
    public string? HandoverSocket { get; init; }

    /// <summary>Tells a service manager that the proxy is ready. It returns why it could not, or null.</summary>
    public Func<string?>? ReportReady { get; init; }

    /// <summary>Is told the name of the first service, before that has a listener.</summary>
    public Action<string>? Identified { get; init; }

    public TimeSpan ShutdownDelay { get; init; }

    public TimeSpan ShutdownGracePeriod { get; init; }

    public TimeSpan DrainTimeout { get; init; }

    /// <summary>For access logs.</summary>
    public Stream Output { get; init; } = Stream.Null;

    /// <inheritdoc cref="Output"/>
    public Stream ErrorOutput { get; init; } = Stream.Null;
}
