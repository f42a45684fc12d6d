using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Identity;
using K8sConsul.Proxy.Security;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Transport;
using K8sConsul.Proxy.Tunnels;
using K8sConsul.Timing;

namespace K8sConsul.Proxy.Upstreams;

/// <summary>Opens TCP connections to one instance: as streams of a shared <see cref="Tunnel"/> if it takes one, else separately.</summary>
internal sealed class TunnelPool(InstanceAddress address, ClusterConfig cluster, ServiceContext service)
{
    private readonly Lock _lock = new();
    private Tunnel? _tunnel;
    private Credentials? _credentials;
    private Task<(Link, Greeting)>? _handshake;
    private bool _takesTunnels = true;
    private bool _isRetired;

    /// <inheritdoc cref="MeshTls.ConnectAsync"/>
    public async Task<(Link, Greeting)> ConnectAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(cluster.ConnectTimeout, service.Runtime.Time, cancellationToken);
        while (true)
        {
            Tunnel? tunnel;
            Link? stream;
            Task<(Link, Greeting)>? handshake;
            bool isOwnHandshake;
            lock (_lock)
            {
                // After a change of the roots or of our leaf, new connections are verified anew.
                tunnel = _tunnel;
                stream = ReferenceEquals(_credentials, service.Credentials) ? tunnel?.TryOpen() : null;
                isOwnHandshake = stream is null && !(_takesTunnels && _handshake is { IsCompleted: false });

                // Others may wait for the handshake, so only its timeout cancels it.
                handshake = _handshake = isOwnHandshake ? Task.Run(HandshakeAsync, CancellationToken.None) : _handshake;
            }

            if (stream is null)
            {
                (Link link, Greeting greeting) = await handshake!;
                if (isOwnHandshake)
                {
                    return (link, greeting != Greeting.Tunnel ? greeting
                        : await TryReadGreetingAsync(link, deadline.Token) ?? throw Failure(deadline, cancellationToken));
                }
            }
            else if (await TryReadGreetingAsync(stream, deadline.Token) is { } greeting)
            {
                return (stream, greeting);
            }
            else
            {
                // The peer has retired the tunnel or is gone. The application's bytes follow the greeting, so none were sent.
                tunnel!.Retire();
            }

            if (deadline.Token.IsCancellationRequested)
            {
                throw Failure(deadline, cancellationToken);
            }
        }
    }

    /// <summary>Open connections continue.</summary>
    public void Retire()
    {
        lock (_lock)
        {
            _isRetired = true;
            _tunnel?.Retire();
        }
    }

    /// <returns>With <see cref="Greeting.Tunnel"/>, the first stream of the new tunnel.</returns>
    private async Task<(Link, Greeting)> HandshakeAsync()
    {
        Credentials credentials = service.Credentials;
        (Link link, Greeting greeting) = await MeshTls.ConnectAsync(address, cluster, Offer.Tunnel, service, CancellationToken.None);
        _takesTunnels = greeting == Greeting.Tunnel;
        if (greeting != Greeting.Tunnel)
        {
            return (link, greeting);
        }

        var tunnel = new Tunnel(link, service.Runtime.Windows, service.Runtime.Time);
        Link first = tunnel.TryOpen()!;
        _ = RunAsync(tunnel, link);
        lock (_lock)
        {
            (_isRetired ? tunnel : _tunnel)?.Retire();
            (_tunnel, _credentials) = (tunnel, credentials);
        }

        return (first, greeting);
    }

    private async Task RunAsync(Tunnel tunnel, Link link)
    {
        try
        {
            await tunnel.RunAsync(accept: null);
        }
        catch (Exception failure) when (Link.IsFailure(failure))
        {
            service.Runtime.Logger.ConnectionLost(failure.Message);
        }
        catch (Exception failure)
        {
            service.Runtime.ReportBug(failure);
        }
        finally
        {
            link.Dispose();
        }
    }

    /// <returns>Null if none came. The stream is then closed.</returns>
    private async Task<Greeting?> TryReadGreetingAsync(Link stream, CancellationToken cancellationToken)
    {
        byte[] greeting = new byte[1];
        try
        {
            await stream.Stream.ReadExactlyAsync(greeting, cancellationToken);
        }
        catch (Exception failure) when (Link.IsFailure(failure))
        {
            stream.Dispose();
            return null;
        }

        if (MeshTls.GreetingOf(greeting[0]) is (Greeting.Opaque or Greeting.Denied) and var known)
        {
            return known;
        }

        stream.Dispose();
        throw new ConnectException($"connect to {address.EndPoint}: the proxy cannot reach its application, or is at its limit")
        {
            BlamesApplication = true,
        };
    }

    private Exception Failure(Deadline deadline, CancellationToken cancellationToken) => cancellationToken.IsCancellationRequested
        ? new OperationCanceledException(cancellationToken)
        : new ConnectException($"connect to {address.EndPoint}: {(deadline.Token.IsCancellationRequested ? "timed out" : "closed")}");
}
