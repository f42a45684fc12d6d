using System.Security.Authentication;
using System.Security.Cryptography;
using System.Text;
using K8sConsul.Go;
using K8sConsul.Mesh;
using K8sConsul.Outcomes;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Identity;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Security;
using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Listeners;

/// <summary>Serves the mesh's calls to one service: mutual TLS, then intentions, then the service itself.</summary>
/// <remarks>It is the public listener of a sidecar. A terminating gateway has one for each name that it serves.</remarks>
internal sealed partial class PublicHandler(PublicListenerConfig config, IInboundTarget target, ServiceContext service)
    : HttpListenerHandler, IInboundListener
{
    private readonly ProxyRuntime _runtime = service.Runtime;
    private readonly string _name = target.Name;

    public override async Task ServeAsync(Connection connection)
    {
        if (IsOverLimit(connection))
        {
            return;
        }

        Credentials credentials = target.Credentials;
        if (config.PermissivePort is { } port
            && _runtime.OriginalDestination(connection.Link.Socket) is { } dialed && dialed.Port == port)
        {
            connection.OriginalDestination = dialed;
            connection.Listener.Handler.Review(connection);
            TrafficMetrics traffic = _runtime.Metrics.Inbound(string.Empty, _name);
            await target.ConnectAsync(connection, local => service.RelayAsync(connection, local, traffic));
        }
        else if (await AuthenticateAsync(connection, credentials) is { } caller)
        {
            connection.Listener.Unused.Remove(connection);
            await (caller.UsesTunnel ? ServeTunnelAsync(connection, caller, credentials) : AdmitAndServeAsync(connection, caller));
        }
    }

    public override void Review(Connection connection)
    {
        lock (connection.ReviewLock)
        {
            if (connection is { Caller: { } caller, Protocol: not Protocol.Tcp })
            {
                ReviewRequests(connection, caller);
            }
            else if (connection.Caller is { } relayed
                ? !Allows(relayed, request: null)
                : connection.OriginalDestination is { } dialed && dialed.Port != config.PermissivePort)
            {
                connection.Abort();
            }
        }
    }

    public PublicHandler HandlerOf(Connection connection) => this;

    /// <returns>Null if a terminating gateway no longer serves what the connection has asked for.</returns>
    private static PublicHandler? Current(Connection connection) => ((IInboundListener)connection.Listener.Handler).HandlerOf(connection);

    private static Task GreetAsync(Connection connection, Caller caller, Greeting greeting)
    {
        byte[] message = [(byte)((byte)greeting | (caller.TargetPort is null ? 0 : MeshTls.TargetPortFlag))];
        return caller.IsOwnProxy ? connection.Link.Stream.WriteAsync(message, connection.Aborted).AsTask() : Task.CompletedTask;
    }

    private static Task AdmitAndServeAsync(Connection connection, Caller caller)
    {
        PublicHandler? admitting;
        lock (connection.ReviewLock)
        {
            admitting = Current(connection) is { } current && current.Admit(connection, caller) ? current : null;
        }

        if (admitting is not null)
        {
            return admitting.ServeAsync(connection, caller);
        }

        caller.Calls?.Count(CallOutcome.Denied);
        return GreetAsync(connection, caller, Greeting.Denied);
    }

    private bool IsOverLimit(Connection connection)
    {
        bool isOver = connection.Listener.ConnectionCount > config.ConnectionsMax;
        if (isOver)
        {
            _runtime.Metrics.Inbound(string.Empty, _name).Overflows.Inc();
            service.LogRefusal(connection, "max_inbound_connections is reached", ProxyError.ConnectionLimitReached);
        }

        return isOver;
    }

    /// <summary>The tunnel only authenticates. Intentions and limits apply to each of its streams.</summary>
    private async Task ServeTunnelAsync(Connection carrier, Caller caller, Credentials verifiedWith)
    {
        await GreetAsync(carrier, caller, Greeting.Tunnel);
        await carrier.Listener.ServeTunnelAsync(
            carrier,
            () => Current(carrier)?.TakesTunnels(config.Tls, verifiedWith) == true,
            stream =>
            {
                stream.LinkKey = carrier.LinkKey;
                return Current(stream)?.IsOverLimit(stream) == true
                    ? GreetAsync(stream, caller, Greeting.Unavailable)
                    : AdmitAndServeAsync(stream, caller);
            });
    }

    private bool TakesTunnels(TlsPolicy negotiatedUnder, Credentials verifiedWith) =>
        config.Protocol == Protocol.Tcp && config.Tls == negotiatedUnder && ReferenceEquals(target.Credentials, verifiedWith);

    private async Task<Caller?> AuthenticateAsync(Connection connection, Credentials credentials)
    {
        try
        {
            if (await MeshTls.AcceptAsync(connection.Link, config, credentials, _runtime.Time) is not var (tls, peer, targetPort))
            {
                return null;
            }

            string hash = Convert.ToHexStringLower(tls.RemoteCertificate!.GetCertHash(HashAlgorithmName.SHA256));
            TrustedPeer? importer = config.Importers.OfTrustDomain(peer.TrustDomain);
            service.Calls.Handshakes.Succeeded();
            return new Caller(
                peer.Name,
                Encoding.UTF8.GetBytes($"By={Quote(credentials.Uri)};Hash={hash};URI={Quote(peer.ToString())}"),
                tls.NegotiatedApplicationProtocol,
                _runtime.Metrics.Inbound(Caller.NameOf(peer.Name, importer?.Name), _name))
            {
                Peer = importer,
                TargetPort = targetPort,
                Calls = service.Calls.Inbound(CallCounters.NameOf(peer.Name, importer?.Name), _name),
            };
        }
        catch (AuthenticationException failure)
        {
            _runtime.Metrics.HandshakeFailures.WithLabels(_name).Inc();
            service.LogRefusal(connection, $"TLS handshake failed: {GoNetError.Reason(failure)}", ProxyError.TlsProtocolError);
            return null;
        }

        static string Quote(string uri) => uri.AsSpan().ContainsAny(",;=") ? $"\"{uri}\"" : uri;
    }

    /// <summary>HTTP callers are always admitted, so that each denied request gets a 403.</summary>
    private bool Admit(Connection connection, Caller caller)
    {
        (connection.Protocol, connection.Caller) = (config.Protocol, caller);
        return config.Protocol != Protocol.Tcp || Allows(caller, request: null);
    }

    private async Task ServeAsync(Connection connection, Caller caller)
    {
        if (config.Protocol != Protocol.Tcp)
        {
            // A tunnel carries no HTTP. The protocol has changed during its handshake.
            await GreetAsync(connection, caller, caller.UsesTunnel ? Greeting.Unavailable : Greeting.Http);
            await (caller.UsesTunnel ? Task.CompletedTask : HttpServer.ServeAsync(connection));
            return;
        }

        try
        {
            await target.ConnectAsync(connection, async callee =>
            {
                caller.Calls?.Count(CallOutcome.Succeeded);
                await GreetAsync(connection, caller, Greeting.Opaque);
                await service.RelayAsync(connection, callee, caller.Metrics);
            });
        }
        catch (ConnectException failure)
        {
            caller.Calls?.CountError(failure);
            caller.Metrics.ConnectFailures.Inc();
            _runtime.Failures.Report(caller.Metrics, failure.Error, failure.Message);
            await GreetAsync(connection, caller, Greeting.Unavailable);
        }
    }

    /// <summary>Decides a request, or else a whole connection, and reports a denial.</summary>
    /// <param name="exchange">That of the request.</param>
    private bool Allows(Caller caller, RequestView? request, Exchange? exchange = null)
    {
        SourceRules rules = caller.RulesAt(config);
        IntentionDecision decision = request is null ? rules.Connection : rules.Decide(request.Value, config.ExactGuards);
        if (exchange?.Tokens is { } tokens)
        {
            decision = tokens.Resolve(decision);
        }

        if (!decision.Allowed)
        {
            string rule = decision.Intention is { } intention
                ? $"{Caller.NameOf(intention.SourceName, intention.SourcePeer)} => {intention.DestinationName}"
                : rules == SourceRules.NotExported ? "not exported" : "default";
            rule += decision.PermissionIndex >= 0 ? $" Permissions[{decision.PermissionIndex}]" : string.Empty;
            caller.Metrics.CountDenial(rule);
            exchange?.DenialReason = decision.Reason;
            _runtime.Logger.Denied(
                caller.Name, _name, request is null ? "TCP" : $"{request.Value.Method} {request.Value.Path}", decision.Reason);
        }

        return decision.Allowed;
    }
}
