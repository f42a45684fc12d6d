using System.Net;
using System.Text;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Security;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Serving;

/// <summary>An accepted connection, and what its handlers have learned of it.</summary>
internal sealed class Connection(Listener listener, Link link) : AcceptedConnection(link), IConnectionInfo
{
    private IPEndPoint? _loadBalancer;

    public Listener Listener => listener;

    /// <summary>The listener's current handler. Only for a connection that such a handler serves.</summary>
    public HttpListenerHandler HttpHandler => (HttpListenerHandler)listener.Handler;

    public Protocol Protocol { get; set; }

    /// <summary>Set at a gateway if the connection began with a header of the PROXY protocol.</summary>
    public ProxyHeader? ProxyHeader { get; private set; }

    public IPEndPoint? DirectRemote => _loadBalancer ?? Remote;

    /// <summary>It costs a system call, so it is read at its first use.</summary>
    public IPEndPoint? Local => field ??= ProxyHeader?.Destination ?? ReadLocalAddress();

    /// <summary>What a gateway adds to <c>X-Forwarded-For</c>. It is made at the first request, when the client is known.</summary>
    public byte[] ForwardedFor => field ??= Encoding.ASCII.GetBytes(Remote?.Address.ToString() ?? "unknown");

    public string? ServerName { get; set; }

    /// <summary>Set at an API gateway by a handshake that has verified one.</summary>
    public ClientCertificate? ClientCertificate { get; set; }

    /// <summary>Set on the public listener after the handshake.</summary>
    public Caller? Caller { get; set; }

    /// <summary>Set at a terminating gateway before the handshake.</summary>
    public LinkKey? LinkKey { get; set; }

    /// <summary>Set if the connection is served by the address that the caller dialed.</summary>
    public IPEndPoint? OriginalDestination { get; set; }

    /// <summary>At a mesh gateway: the server name whose removal closes the connection. Guarded by <see cref="ReviewLock"/>.</summary>
    public string? RevocableName { get; set; }

    /// <summary>Passed through to an address that is no upstream.</summary>
    public bool LeavesMesh { get; set; }

    /// <summary>Set if the connection is served for a destination. Requests without one go here, to the dialed address.</summary>
    public Application? Outside { get; set; }

    /// <summary>
    /// Orders admission and review: either the review sees a connection or request, or its admission sees the new configuration.
    /// </summary>
    public Lock ReviewLock { get; } = new();

    /// <summary>Authorized requests in progress. Guarded by <see cref="ReviewLock"/>.</summary>
    public HashSet<Exchange> Requests => field ??= [];

    public bool IsFromOutsider => listener.Handler is HttpListenerHandler { ServesOutsiders: true };

    /// <summary>Its place among the listener's <see cref="UnusedConnections"/>; null if it is not counted there.</summary>
    public UnusedConnections.Entry? UnusedEntry { get; set; }

    public override bool IsUnused => UnusedEntry is not null;

    public override bool IsRelay => listener.Handler is HttpListenerHandler handler && handler.IsRelay(this);

    public override ClientPolicy Policy => new()
    {
        IsOutsider = IsFromOutsider,
        IsLocalApplication = listener.Handler is HttpListenerHandler { ServesLocalApplication: true },
        IsOwnProxy = Caller is { IsOwnProxy: true },
        TakesExtensions = Caller is { TakesExtensions: true },
        IdleDrainNotice = listener.Runtime.ReplacedIdleNotice ?? (IsFromOutsider ? ServerTimeouts.DrainNotice : TimeSpan.Zero),
    };

    /// <summary>Call it before the connection is counted under its address.</summary>
    /// <remarks>Without a source, the client is unknown. Its bytes may be a stranger's, who must not get the balancer's rights.</remarks>
    public void Accept(ProxyHeader header)
    {
        ProxyHeader = header;
        _loadBalancer = Remote;
        Remote = header.Source;
    }

    public override Task HandleAsync(HttpStream stream, MessageHead request, Signal signal, HttpSyntaxException? refusal) =>
        HttpServer.HandleAsync(this, stream, request, signal, refusal);

    public override void ReportInvalid(string cause) =>
        listener.Runtime.Failures.Report(HttpHandler.TrafficOf(this), ProxyError.RequestError, cause);

    private IPEndPoint? ReadLocalAddress()
    {
        try
        {
            return Link.Socket.LocalEndPoint is IPEndPoint local ? EndPoints.Unmap(local) : null;
        }
        catch (Exception failure) when (Link.IsFailure(failure))
        {
            // The connection has been closed.
            return null;
        }
    }
}
