using Grpc.Core;
using K8sConsul.Agent.Cluster;
using K8sConsul.Grpc;
using K8sConsul.Outcomes;
using K8sConsul.Server.Subscriptions;
using K8sConsul.Server.Subscriptions.Wire;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Views;

/// <summary>Connects a <see cref="ViewStore"/> to one server at a time, from the first view on.</summary>
/// <param name="servers">The RPC addresses of the live servers, the preferred one first.</param>
/// <param name="connect">The client for an address.</param>
internal sealed partial class ViewStream(
    ViewStore views,
    Func<IReadOnlyList<string>> servers,
    Func<string, Subscriber.SubscriberClient> connect,
    TimeProvider time,
    Random random,
    ILogger logger)
{
    /// <summary>A stream without a message for this long is given up.</summary>
    private static readonly TimeSpan SilenceTimeout = 4 * SubscriptionLimits.HeartbeatInterval;

    /// <summary>
    /// A server that has had no leader for this long may be partitioned. Longer than an election, since moving costs snapshots.
    /// </summary>
    private static readonly TimeSpan LagMax = TimeSpan.FromSeconds(15);

    /// <summary>For the first message, before which the server may have to catch up with its leader.</summary>
    private static readonly TimeSpan OpenTimeout = TimeSpan.FromSeconds(8);

    /// <summary>How often a working stream is compared with the preferred server, plus a random part of the same length.</summary>
    private static readonly TimeSpan RebalanceInterval = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan UnsupportedRetryInterval = TimeSpan.FromSeconds(10);

    /// <summary>The last failure that was logged, so that an outage does not fill the log.</summary>
    private Outcome? _logged;

    /// <summary>Fails while no server can be reached. It does not fail if they refuse streams, because reads are then forwarded.</summary>
    public Job Job { get; init; } = JobBoard.Unread().Job(JobKinds.Views);

    /// <summary>Returns the node name of the server at an address, or null.</summary>
    public Func<string, string?> NameOf { get; init; } = static _ => null;

    private enum Outcome
    {
        /// <summary>The stream worked, and then ended.</summary>
        Interrupted,
        Unreachable,

        /// <summary>The server responds, but cannot serve this agent's subscriptions. It is usually of an older release.</summary>
        Unsupported,
    }

    public async Task RunAsync(CancellationToken stop)
    {
        Task requested = views.Requested;
        if (views.Count == 0)
        {
            await requested.WaitAsync(stop).ConfigureAwait(false);
        }

        string? previous = null;
        while (true)
        {
            long started = time.GetTimestamp();
            bool isUnsupported = false;
            string? error = "no server is known";

            // Each agent has its own order, which spreads the agents of a server that stops over the others.
            foreach (string server in servers().OrderBy(server => server == previous).ToArray())
            {
                (Outcome outcome, string reason) = await FollowAsync(server, stop).ConfigureAwait(false);
                error = outcome == Outcome.Interrupted ? null : reason;
                isUnsupported |= outcome == Outcome.Unsupported;
                if (outcome == Outcome.Interrupted)
                {
                    (previous, isUnsupported) = (server, false);
                    break;
                }
            }

            Job.Record(isUnsupported ? null : error);
            views.Disconnect();
            if (isUnsupported)
            {
                // Forwarded requests get current data, which the views no longer do.
                views.Clear();
            }

            TimeSpan interval = (isUnsupported ? UnsupportedRetryInterval : RetryInterval) * (0.5 + random.NextDouble());
            if (interval - time.GetElapsedTime(started) is { Ticks: > 0 } pause)
            {
                await Task.Delay(pause, time, stop).ConfigureAwait(false);
            }
        }
    }

    private async Task<(Outcome Outcome, string Reason)> FollowAsync(string server, CancellationToken stop)
    {
        using var silence = new CancellationTokenSource(OpenTimeout, time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop, silence.Token);
        long started = time.GetTimestamp();
        Task sending = Task.CompletedTask;
        Task rebalancing = WaitForPreferredServerAsync(server, ended.Token);
        Outcome outcome = Outcome.Unreachable;
        string reason = $"the server at {server} closed the stream";
        try
        {
            using AsyncDuplexStreamingCall<SubscribeRequest, SubscribeResponse> call =
                connect(server).Subscribe(cancellationToken: ended.Token);
            sending = SendAsync(call.RequestStream, views.Connect(), ended.Token);
            while (await call.ResponseStream.MoveNext(ended.Token).ConfigureAwait(false))
            {
                silence.CancelAfter(SilenceTimeout);
                SubscribeResponse response = call.ResponseStream.Current;
                views.Apply(response);
                if (outcome != Outcome.Interrupted)
                {
                    (outcome, _logged) = (Outcome.Interrupted, null);
                    LogConnected(server);
                    Job.Succeeded();
                }

                if (rebalancing.IsCompleted)
                {
                    await rebalancing.ConfigureAwait(false);
                    reason = "moving to another server to balance the load";
                    break;
                }

                if (ReasonToMove(server, response, time.GetElapsedTime(started)) is { } cause)
                {
                    reason = cause;
                    break;
                }
            }
        }
        catch (Exception) when (ended.IsCancellationRequested)
        {
            reason = PeerFailure.Describe(new RpcException(GrpcFailure.DeadlineExceeded()), server, NameOf(server));
        }
        catch (RpcException failure)
        {
            reason = PeerFailure.Describe(failure, server, NameOf(server));
            outcome = IsRefusal(failure.Status) ? Outcome.Unsupported : outcome;
        }
        catch (Exception failure)
        {
            LogFailed(server, failure);
            (outcome, reason) = (Outcome.Unsupported, failure.Message);
        }

        views.Disconnect();
        await ended.CancelAsync().ConfigureAwait(false);

        // A failed write has the same cause as the failed read.
        await Task.WhenAll(sending, rebalancing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.ThrowIfCancellationRequested();
        LogEnded(_logged >= outcome ? LogLevel.Debug : LogLevel.Information, server, reason);
        _logged = _logged >= outcome ? _logged : outcome;
        return (outcome, reason);
    }

    private string? ReasonToMove(string server, SubscribeResponse response, TimeSpan connected) => servers() switch
    {
        { Count: > 0 } live when !live.Contains(server, StringComparer.Ordinal) => "the server is stopping or has failed",
        { Count: > 1 } when !response.KnownLeader && response.LastContactMs > LagMax.TotalMilliseconds && connected > LagMax =>
            "the server has no leader",
        _ => null,
    };

    /// <summary>Completes when the agent prefers another server than <paramref name="current"/>, and that server takes streams.</summary>
    private async Task WaitForPreferredServerAsync(string current, CancellationToken cancellationToken)
    {
        while (true)
        {
            await Task.Delay(RebalanceInterval * (1 + random.NextDouble()), time, cancellationToken).ConfigureAwait(false);
            if (servers() is [{ } preferred, ..]
                && preferred != current
                && await TakesStreamsAsync(preferred, cancellationToken).ConfigureAwait(false))
            {
                return;
            }
        }
    }

    /// <summary>A working stream is never given up for a server that is no use.</summary>
    private async Task<bool> TakesStreamsAsync(string server, CancellationToken cancellationToken)
    {
        if (await ServerProbe.FindProblemAsync(connect(server), time, cancellationToken).ConfigureAwait(false) is not { } problem)
        {
            return true;
        }

        LogEnded(LogLevel.Debug, server, PeerFailure.Describe(new RpcException(problem), server));
        return false;
    }

    /// <summary>A status that results from a broken connection carries its exception.</summary>
    private static bool IsRefusal(Status status) =>
        status.StatusCode is StatusCode.Unimplemented or StatusCode.PermissionDenied or StatusCode.ResourceExhausted
        || status is { StatusCode: StatusCode.Unknown, DebugException: null };

    private async Task SendAsync(IClientStreamWriter<SubscribeRequest> requests, SubscribeRequest first, CancellationToken ended)
    {
        await requests.WriteAsync(first, ended).ConfigureAwait(false);
        while (true)
        {
            Task requested = views.Requested;
            Task next = views.TakeRequest() is { } request ? requests.WriteAsync(request, ended) : requested.WaitAsync(ended);
            await next.ConfigureAwait(false);
        }
    }

    [LoggerMessage(5310, LogLevel.Information, "subscription stream opened: server={Server}")]
    private partial void LogConnected(string server);

    [LoggerMessage(EventId = 5311, Message = "no subscription stream: server={Server} reason={Reason}")]
    private partial void LogEnded(LogLevel level, string server, string reason);

    [LoggerMessage(5312, LogLevel.Error, "cannot apply a subscription update: server={Server}")]
    private partial void LogFailed(string server, Exception error);
}
