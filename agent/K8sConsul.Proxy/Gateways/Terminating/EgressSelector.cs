using System.Net;
using System.Security.Authentication;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Listeners;
using K8sConsul.Proxy.Security;
using K8sConsul.Proxy.Transport;
using K8sConsul.Timing;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Proxy.Gateways.Terminating;

/// <summary>Recognizes a transparent proxy's calls to destinations.</summary>
/// <remarks>
/// A destination counts only while it has a healthy gateway. Release 2.0 stored destinations without effect, and the calls that it
/// passed through must keep working.
/// </remarks>
internal sealed class EgressSelector(EgressTable table, ServiceContext service)
{
    /// <summary>How long an application may take to name the host. One that waits for its server to speak is delayed by this.</summary>
    public static readonly TimeSpan NameTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Beyond this, the first line of a request says nothing more about its protocol.</summary>
    private const int RequestStartBytesMax = 256;

    /// <summary>Finds the destination of a new connection. What it reads stays in the connection.</summary>
    /// <returns>Null if it has none, or the destination has no healthy gateway.</returns>
    public async Task<RouteTable?> SelectAsync(Connection connection, IPEndPoint dialed)
    {
        RouteTable? upstream = table.Find(dialed);
        if (upstream is null && table.NamedAt(dialed.Port).Any(HasGateway))
        {
            upstream = await FindByNameAsync(connection, dialed.Port);
        }

        if (upstream is null || HasGateway(upstream))
        {
            return upstream;
        }

        if (service.Runtime.Failures.Count(service.Runtime.Metrics.Outbound(service.Config.Service, upstream.Name), "no_gateway"))
        {
            service.Runtime.Logger.GatewayBypassed(service.Config.Service, upstream.Name);
        }

        return null;
    }

    /// <summary>Finds the destination of each request anew, because one connection can carry requests for several hosts.</summary>
    public RouteTable? Select(MessageHead request, IPEndPoint dialed) =>
        (table.Find(dialed) ?? table.Find(HostOf(request), dialed.Port)) is { Protocol: not Protocol.Tcp } upstream ? upstream : null;

    /// <summary>Whether requests to this address can have a destination.</summary>
    public bool TakesRequests(IPEndPoint dialed) => table.Find(dialed) is { } upstream
        ? upstream.Protocol != Protocol.Tcp
        : table.NamedAt(dialed.Port).Any(static named => named.Protocol != Protocol.Tcp);

    private static string HostOf(MessageHead request) => new HostString(request.Headers.Text("host") ?? string.Empty).Host;

    /// <returns>Null if the connection ends first.</returns>
    /// <exception cref="HttpSyntaxException">It is not a request of HTTP/1.</exception>
    private static async Task<MessageHead?> PeekRequestAsync(SocketStream stream, CancellationToken cancellationToken)
    {
        int searched = 0;
        for (int count = 1; await stream.PeekAsync(count, cancellationToken) is { IsEmpty: false } received; count++)
        {
            if (Http1Parser.FindEnd(received.Span, HeadLimits.Request, ref searched) > 0)
            {
                return Http1Parser.ParseRequest(received.Span);
            }

            if (count <= RequestStartBytesMax)
            {
                Http1Parser.CheckRequestStart(received.Span);
            }
        }

        return null;
    }

    private bool HasGateway(RouteTable upstream) => service.WhyNoInstance(EgressTable.SplitOf(upstream)) is null;

    /// <summary>A TCP destination is named by the application's own TLS server name, and an HTTP destination by <c>Host</c>.</summary>
    private async Task<RouteTable?> FindByNameAsync(Connection connection, int port)
    {
        SocketStream stream = connection.Link.Plain;
        using var deadline = new Deadline(NameTimeout, service.Runtime.Time, connection.Aborted);
        try
        {
            ReadOnlyMemory<byte> first = await stream.PeekAsync(1, deadline.Token);
            if (ClientHello.IsHandshake(first.Span))
            {
                string? name = ClientHello.ServerName((await ClientHello.PeekAsync(stream, deadline.Token)).Span);
                return name is not null && table.Find(name, port) is { Protocol: Protocol.Tcp } upstream ? upstream : null;
            }

            // A client of HTTP/2 names the host only after the server's preface, so the proxy must be that server.
            if (first.Span is [(byte)'P'] && (await stream.PeekAsync(HttpServer.Http2Start.Length, deadline.Token)) is var start
                && start.Span.SequenceEqual(HttpServer.Http2Start))
            {
                return table.NamedAt(port).FirstOrDefault(named => named.Protocol == Protocol.Http2 && HasGateway(named));
            }

            MessageHead? request = await PeekRequestAsync(stream, deadline.Token);
            return request is not null && table.Find(HostOf(request), port) is { Protocol: not Protocol.Tcp } http ? http : null;
        }
        catch (Exception failure) when (failure is HttpSyntaxException or AuthenticationException or OperationCanceledException
            && !connection.Aborted.IsCancellationRequested)
        {
            // It is another protocol.
            return null;
        }
    }
}
