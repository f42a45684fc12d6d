using System.Net.Sockets;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Server.Rpc;
using K8sConsul.Timing;

namespace K8sConsul.Server.Peering;

/// <summary>Sends requests to one address of a peer, and ends the reads if the server there stops responding.</summary>
/// <remarks>
/// A blocking query may be silent for minutes. The kernel of a frozen process keeps its connections open, and HTTP/1.1 has no ping.
/// So only another request shows whether the server still runs. Behind a load balancer, that request may reach another server.
/// </remarks>
internal sealed class PeerServer(ConsulClient client, TimeProvider time)
{
    /// <summary>How long a read is open before the server is probed, and the pause between probes.</summary>
    public static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(5);

    public static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(5);

    private readonly PatientClient _patient = new(client, time);
    private readonly Lock _gate = new();
    private Task<string?>? _probe;
    private long _probeEndedAt;

    /// <summary>Only a read may be abandoned and repeated. A write may take effect although its response is lost.</summary>
    public static bool IsRead<T>(ConsulRequest<T> request) => request is ConsulRequest<PeerAnswer>;

    /// <param name="secret">Of the peering, for the probes.</param>
    /// <exception cref="ConsulException">No response to the request or to a probe, or a refusal.</exception>
    public async Task<ConsulReply<T>> SendAsync<T>(
        ConsulRequest<T> request, TimeSpan wait, string secret, CancellationToken cancellationToken)
    {
        using var abandon = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task<ConsulReply<T>> reply = _patient.SendAsync(request, wait, abandon.Token).AsTask();
        if (!IsRead(request) || await WatchAsync(reply, secret).ConfigureAwait(false) is not { } error)
        {
            return await reply.ConfigureAwait(false);
        }

        await abandon.CancelAsync().ConfigureAwait(false);
        try
        {
            return await reply.ConfigureAwait(false);
        }
        catch (OperationCanceledException failure) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ConsulException(error, failure);
        }
    }

    private static bool IsConnectTimeout(Exception? failure) =>
        failure is not null && (failure is TimeoutException || IsConnectTimeout(failure.InnerException));

    private static bool IsUnreachable(ConsulException failure) =>
        failure.GetBaseException() is SocketException cause && SocketErrors.IsUnreachable(cause.SocketErrorCode);

    /// <returns>The error of a probe; null if the request has ended before any failed.</returns>
    private async Task<string?> WatchAsync(Task request, string secret)
    {
        while (true)
        {
            await request.WaitAsync(ProbeInterval, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (request.IsCompleted)
            {
                return null;
            }

            Task<string?> probe = RecentProbeAsync(secret);
            await FirstTask.WaitAsync([request, probe], CancellationToken.None).ConfigureAwait(false);
            if (!request.IsCompleted && await probe.ConfigureAwait(false) is { } error)
            {
                return error;
            }
        }
    }

    /// <summary>All open reads share the probes.</summary>
    private Task<string?> RecentProbeAsync(string secret)
    {
        lock (_gate)
        {
            if (_probe is null || (_probe.IsCompleted && time.GetElapsedTime(_probeEndedAt) >= ProbeInterval))
            {
                _probe = ProbeAsync(secret);
            }

            return _probe;
        }
    }

    private async Task<string?> ProbeAsync(string secret)
    {
        string? error = await FindErrorAsync(secret).ConfigureAwait(false);
        _probeEndedAt = time.GetTimestamp();
        return error;
    }

    /// <returns>Null unless the server is silent. It may also close a new connection, as it does at its limit of connections.</returns>
    private async Task<string?> FindErrorAsync(string secret)
    {
        // A server responds to this read without a leader, and lists nothing.
        ConsulRequest<PeerAnswer> read = PeeringApi.Read("health/checks/consul", [new("stale", string.Empty)], secret);
        using var deadline = new Deadline(ProbeTimeout, time, CancellationToken.None);
        while (true)
        {
            try
            {
                await client.SendAsync(read, deadline.Token).ConfigureAwait(false);
                return null;
            }
            catch (OperationCanceledException)
            {
                return "i/o timeout";
            }
            catch (ConsulException failure)
            {
                // One lost packet can exceed the timeout for connecting, so that alone ends no read.
                if (!IsConnectTimeout(failure))
                {
                    return IsUnreachable(failure) ? failure.Message : null;
                }
            }
        }
    }
}
