using System.Collections.Concurrent;
using System.Net;
using System.Security.Authentication;
using K8sConsul.Outcomes;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Security;
using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Transport;
using K8sConsul.Proxy.Upstreams;
using K8sConsul.Timing;

namespace K8sConsul.Proxy.Gateways.Mesh;

/// <summary>
/// The listener of a mesh gateway. It chooses a target by the TLS server name, and relays all bytes, the ClientHello first. It decrypts
/// nothing, so identities and intentions stay between the two sidecars.
/// </summary>
internal sealed class MeshGatewayHandler(MeshListenerConfig config, ClusterLookup clusters, ServiceContext service) : ListenerHandler
{
    /// <summary>
    /// A connection of this age has authenticated. Otherwise its sidecar would have ended the handshake, and the kernel would have given
    /// up the half-closed connection a minute later.
    /// </summary>
    public static readonly TimeSpan EstablishedAfter = TimeSpan.FromMinutes(2);

    /// <summary>How many checks of the <see cref="LinkMonitor"/> a caller has to read what its target sent before a reset.</summary>
    private const int ChecksAfterResetMax = 5;

    private readonly ProxyRuntime _runtime = service.Runtime;

    /// <summary>The random values of the handshakes that are being relayed. One that arrives again has gone round in a circle.</summary>
    private readonly ConcurrentDictionary<UInt128, bool> _relayed = new();

    private TrafficMetrics Unrouted => _runtime.Metrics.Inbound(string.Empty, service.Config.Service);

    public override async Task ServeAsync(Connection connection)
    {
        long openedAt = _runtime.Time.GetTimestamp();
        using IDisposable? watch =
            _runtime.MemoryGuard?.Watch(connection, () => _runtime.Time.GetElapsedTime(openedAt) >= EstablishedAfter);
        ReadOnlyMemory<byte> hello = await ReadHelloAsync(connection);
        if (hello.IsEmpty || Admit(connection, hello.Span) is not { } target)
        {
            return;
        }

        using IDisposable? place = TakePlace(connection, clusters[target.Cluster].Metrics);
        if (place is null)
        {
            return;
        }

        UInt128 handshake = ClientHello.Random(hello.Span);
        if (!_relayed.TryAdd(handshake, value: true))
        {
            const string Reason = "the connection has passed this gateway before: an address in the catalog leads back to it";
            service.LogRefusal(connection, clusters[target.Cluster].Metrics, Reason, ProxyError.LoopDetected);
            return;
        }

        try
        {
            await RelayAsync(connection, target, ClientHello.ServerName(hello.Span)!);
        }
        finally
        {
            _relayed.TryRemove(handshake, out _);
        }
    }

    public override void Review(Connection connection)
    {
        lock (connection.ReviewLock)
        {
            if (connection.RevocableName is { } name && config.Table.Find(name) is null)
            {
                connection.Abort();
            }
        }
    }

    /// <returns>Empty if none came. A TCP health check closes without one, and is no failure.</returns>
    private async Task<ReadOnlyMemory<byte>> ReadHelloAsync(Connection connection)
    {
        using var deadline = new Deadline(config.HelloTimeout, _runtime.Time, CancellationToken.None);
        connection.Listener.Unused.Add(connection);
        try
        {
            return await ClientHello.PeekAsync(connection.Link.Plain, deadline.Token);
        }
        catch (AuthenticationException failure)
        {
            service.LogRefusal(connection, Unrouted, failure.Message, ProxyError.TlsProtocolError);
        }
        catch (OperationCanceledException) when (deadline.Token.IsCancellationRequested)
        {
            service.LogRefusal(connection, Unrouted, "no ClientHello arrived in time", ProxyError.TlsProtocolError);
        }
        finally
        {
            connection.Listener.Unused.Remove(connection);
        }

        return ReadOnlyMemory<byte>.Empty;
    }

    /// <returns>Null if the connection is refused.</returns>
    private SniTarget? Admit(Connection connection, ReadOnlySpan<byte> hello)
    {
        if (!ClientHello.IsHandshake(hello) || ClientHello.ServerName(hello) is not { } name)
        {
            service.LogRefusal(connection, Unrouted, "the caller sent no TLS server name", ProxyError.TlsProtocolError);
            return null;
        }

        if (config.Table.Find(name) is not { } target)
        {
            string reason = $"no route for {name}: it is not in the catalog, or the token may not read it";
            service.LogRefusal(connection, Unrouted, reason, ProxyError.DestinationNotFound);
            return null;
        }

        TrafficMetrics metrics = clusters[target.Cluster].Metrics;
        IPAddress own = EndPoints.Unmap((IPEndPoint)connection.Link.Socket.LocalEndPoint!).Address;
        if (target.IsRemote && CallerOrigin.WhyForeign(config, hello, connection.Remote!.Address, own) is { } sign)
        {
            service.LogRefusal(connection, metrics, $"{name} is not forwarded to another place: {sign}", ProxyError.RequestDenied);
            return null;
        }

        if (target.IsRevocable)
        {
            // The name may have left the table while this handler waited for the ClientHello.
            lock (connection.ReviewLock)
            {
                connection.RevocableName = name;
                connection.Listener.Handler.Review(connection);
            }
        }

        return target;
    }

    /// <returns>Null if the connection is refused.</returns>
    private IDisposable? TakePlace(Connection connection, TrafficMetrics metrics)
    {
        const string Reason = "max_inbound_connections is reached";
        IDisposable? place =
            connection.Listener.Admitted.TryAddRelayed(connection, config.ConnectionsMax, EstablishedAfter, out Connection? displaced);
        if (displaced is not null)
        {
            service.LogRefusal(displaced, Unrouted, $"{Reason}, and this connection made room", ProxyError.ConnectionLimitReached);
        }

        if (place is null)
        {
            metrics.Overflows.Inc();
            service.LogRefusal(connection, metrics, Reason, ProxyError.ConnectionLimitReached);
        }

        return place;
    }

    private async Task RelayAsync(Connection connection, SniTarget target, string serverName)
    {
        Cluster cluster = clusters[target.Cluster];
        using var picker = new InstancePicker([cluster], target.LoadBalancer, hash: null);
        ConnectException? lastFailure = null;
        while (await picker.NextAsync(startOver: false, connection.Aborted) is (_, var instance))
        {
            Link link;
            try
            {
                if (target.Peer is { } peer)
                {
                    await PeerGatewayProof.RequireAsync(instance, peer, serverName, service, connection.Aborted);
                }

                (link, _) = await instance.ConnectTcpAsync(connection.Aborted);
            }
            catch (ConnectException failure)
            {
                lastFailure = failure;
                cluster.Metrics.ConnectFailures.Inc();
                cluster.NoteFailure(instance, failure);
                continue;
            }

            using (link)
            {
                // What happens later says nothing about another gateway: it also closes when one service has no instance.
                cluster.NoteConnected(instance);
                cluster.Calls.Count(CallOutcome.Succeeded);
                Watch(link, connection, target.IsRemote ? config.RemoteKeepAlive : null);
                await service.RelayAsync(connection, link, cluster.Metrics);
                return;
            }
        }

        NoInstanceReason reason = service.WhyNoInstance(new Split(100, [target.Cluster])) ?? NoInstanceReason.NotLoaded;
        string details = lastFailure?.Message ?? reason.Text;
        cluster.Calls.CountError(ProxyError.DestinationUnavailable, details, lastFailure is null ? reason.Outcome : CallOutcome.Failed);
        _runtime.Failures.Report(cluster.Metrics, lastFailure?.Error.ToCode() ?? reason.Code, details);
    }

    /// <summary>
    /// Ends a connection whose target is gone. A sidecar closes when its caller does not authenticate, and that caller could otherwise
    /// keep its own half open for ever.
    /// </summary>
    /// <param name="keepAlive">If given, it alone decides when a silent target is gone.</param>
    private void Watch(Link target, Connection connection, KeepAlivePolicy? keepAlive)
    {
        int checks = 0;
        _runtime.Links.Forget(target);
        _runtime.Links.Watch(target, () =>
        {
            if (target.Probe() == LinkState.Vanished ? keepAlive is null : ++checks > ChecksAfterResetMax)
            {
                connection.Abort();
            }
        });
        keepAlive?.ApplyTo(target.Socket);
    }
}
