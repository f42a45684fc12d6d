using System.Net;
using System.Net.Sockets;
using K8sConsul.Dns;
using K8sConsul.Go;
using K8sConsul.Outcomes;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Reporting;

/// <summary>
/// Tries the agent's own ports as a local client would. A port that nothing can reach has no failures to count, and would look idle.
/// </summary>
/// <param name="api">Only ports without TLS, because one with TLS logs a warning for a connection that ends before its handshake.</param>
internal sealed class PortProbes(IReadOnlyList<IPEndPoint> dns, IReadOnlyList<IPEndPoint> api, JobBoard jobs, TimeProvider time)
{
    /// <summary>A lost packet, or a pause of this process, fails only one attempt.</summary>
    internal const int AttemptsMax = 3;

    internal static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    public Task CheckAsync(CancellationToken cancellationToken)
    {
        Task[] checks =
        [
            .. dns.Select(address => CheckAsync(JobKinds.DnsPort, "udp", address, QueryAsync, cancellationToken)),
            .. dns.Select(address => CheckAsync(JobKinds.DnsPort, "tcp", address, ConnectAsync, cancellationToken)),
            .. api.Select(address => CheckAsync(JobKinds.ApiPort, "tcp", address, ConnectAsync, cancellationToken)),
        ];
        return Task.WhenAll(checks);
    }

    private static async Task ConnectAsync(IPEndPoint address, CancellationToken cancellationToken)
    {
        using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(address, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>A query without a question is refused at once, and appears in no metric or log.</summary>
    private static async Task QueryAsync(IPEndPoint address, CancellationToken cancellationToken)
    {
        using var client = new UdpClient(address.AddressFamily);
        client.Connect(address);
        await client.SendAsync(new byte[DnsLimits.HeaderLength].AsMemory(), cancellationToken).ConfigureAwait(false);
        await client.ReceiveAsync(cancellationToken).ConfigureAwait(false);
    }

    private async Task CheckAsync(
        JobKind kind,
        string network,
        IPEndPoint bound,
        Func<IPEndPoint, CancellationToken, Task> probe,
        CancellationToken cancellationToken)
    {
        // A port on all IPv6 addresses also takes IPv4, and a host may have no IPv6 loopback address.
        bool isWildcard = bound.Address.Equals(IPAddress.Any) || bound.Address.Equals(IPAddress.IPv6Any);
        IPEndPoint address = isWildcard ? new IPEndPoint(IPAddress.Loopback, bound.Port) : bound;
        string? error = null;
        for (int attempt = 0; attempt < AttemptsMax; attempt++)
        {
            error = await AttemptAsync(probe, address, cancellationToken).ConfigureAwait(false);
            if (error is null)
            {
                break;
            }
        }

        jobs.Job(kind, $"{network} {address}").Record(error);
    }

    private async Task<string?> AttemptAsync(
        Func<IPEndPoint, CancellationToken, Task> probe, IPEndPoint address, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(Timeout, time, cancellationToken);
        try
        {
            await probe(address, deadline.Token).ConfigureAwait(false);
            return null;
        }
        catch (SocketException failure)
        {
            return GoNetError.Reason(failure);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return $"{AttemptsMax} attempts got no response";
        }
    }
}
