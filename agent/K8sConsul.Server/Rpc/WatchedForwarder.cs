using Grpc.Core;
using K8sConsul.Api;
using K8sConsul.Timing;

namespace K8sConsul.Server.Rpc;

/// <summary>
/// Forwards requests, and can fail those that wait for a frozen server. The kernel of such a server keeps acknowledging TCP, so only the
/// PINGs of HTTP/2 would end the wait, after about 20 s. Thread-safe.
/// </summary>
/// <param name="source">The source of the probes.</param>
public sealed class WatchedForwarder(ApiForwarder forwarder, ApiSource source)
{
    private const string AbandonedDetail = "the server stopped responding; the outcome of a write is unknown";

    /// <summary>Shorter than the timeout for connecting, so that a TLS handshake that hangs counts as silence.</summary>
    private static readonly TimeSpan _probeTimeout = TimeSpan.FromSeconds(1.5);

    /// <summary>By address. The sources are never disposed: they have no timer, and requests take their tokens at any time.</summary>
    private readonly RecentMap<string, CancellationTokenSource> _abandonments =
        new(RpcPool.IdleTime, forwarder.Time, StringComparer.Ordinal);

    /// <summary>
    /// The same as <see cref="ApiForwarder"/> does. An abandoned request fails like one whose connection broke, so callers repeat a read
    /// elsewhere, and never a write.
    /// </summary>
    /// <exception cref="RpcException">The server could not be reached, broke off, took too long, or was abandoned.</exception>
    public async ValueTask<ApiResponse> SendAsync(
        string address, ApiRequest request, bool toLeader, bool streamed, CancellationToken cancellationToken, TimeSpan? timeout = null)
    {
        CancellationToken abandoned = _abandonments.GetOrAdd(address, static _ => new CancellationTokenSource()).Token;
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, abandoned);
        try
        {
            return await forwarder.SendAsync(address, request, toLeader, streamed, wait.Token, timeout).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (abandoned.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, AbandonedDetail));
        }
    }

    /// <summary>
    /// Probes a server that the cluster has given up or replaced as its leader, and fails its requests if it is silent. A server that
    /// responds, such as a leader that has handed over, finishes its requests itself and knows their outcome.
    /// </summary>
    /// <returns>Whether the server is silent.</returns>
    public async Task<bool> AbandonIfSilentAsync(string address, CancellationToken cancellationToken)
    {
        if (!await IsSilentAsync(address, cancellationToken).ConfigureAwait(false))
        {
            return false;
        }

        await AbandonAsync(address).ConfigureAwait(false);
        return true;
    }

    /// <summary>Fails the requests that wait for any server but these.</summary>
    public Task AbandonAllExceptAsync(IEnumerable<string> addresses) =>
        Task.WhenAll(_abandonments.Keys.Except(addresses, StringComparer.Ordinal).Select(AbandonAsync));

    private Task AbandonAsync(string address) =>
        _abandonments.TryRemove(address, out CancellationTokenSource? abandonment) ? abandonment.CancelAsync() : Task.CompletedTask;

    private async Task<bool> IsSilentAsync(string address, CancellationToken cancellationToken)
    {
        ApiRequest probe = LeaderRequest.Create(source);
        try
        {
            using ApiResponse response = await forwarder
                .SendAsync(address, probe, toLeader: false, streamed: false, cancellationToken, _probeTimeout).ConfigureAwait(false);
            return false;
        }
        catch (RpcException failure)
        {
            // A server that refuses the probe may be stopping, and still completes the requests that it has.
            return failure.StatusCode == StatusCode.DeadlineExceeded;
        }
    }
}
