using Grpc.Core;
using K8sConsul.Server.Subscriptions.Wire;
using K8sConsul.Timing;

namespace K8sConsul.Server.Subscriptions;

/// <summary>
/// Writes the responses of one subscription stream, and states their age. While a poll takes long, it sends heartbeats, so that the agent
/// does not take a busy server for a dead one and bring the same work to the next.
/// </summary>
internal sealed class SubscriptionSender : IAsyncDisposable
{
    /// <summary>A response with more bytes of entries waits for a turn. A smaller one fits the buffer that a stream has anyway.</summary>
    private const int SmallBytesMax = 4096;

    private static readonly TimeSpan BusyHeartbeatInterval = SubscriptionLimits.HeartbeatInterval / 2;

    /// <summary>An agent gives up a stream that is silent for this long, so one that reads nothing must not keep its turn either.</summary>
    private static readonly TimeSpan _turnTimeout = 4 * SubscriptionLimits.HeartbeatInterval;

    private readonly SubscriptionHub _hub;
    private readonly IAsyncStreamWriter<SubscribeResponse> _stream;
    private readonly TimeProvider _time;
    private readonly CancellationToken _ended;
    private readonly ITimer _timer;

    /// <summary>A stream takes one write at a time. This also guards the fields below.</summary>
    private readonly SemaphoreSlim _writing = new(1, 1);
    private Task _heartbeat = Task.CompletedTask;
    private ulong _appliedIndex;

    /// <summary>Taken before the last poll that was sent completely. The agent's views are at least this fresh.</summary>
    private Sample _delivered;

    /// <param name="appliedIndex">The index that the agent has from its former server.</param>
    public SubscriptionSender(
        SubscriptionHub hub, IAsyncStreamWriter<SubscribeResponse> stream, ulong appliedIndex, TimeProvider time, CancellationToken ended)
    {
        _hub = hub;
        _stream = stream;
        _appliedIndex = appliedIndex;
        _time = time;
        _ended = ended;
        _delivered = TakeSample();
        _timer = time.CreateTimer(_ => OnTimer(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Runs one poll and sends its responses. Only the last of them makes the agent's views fresher.</summary>
    public async Task SendAsync(Func<IEnumerable<SubscribeResponse>> poll)
    {
        Sample before = TakeSample();
        SubscribeResponse? held = null;
        _timer.Change(BusyHeartbeatInterval, BusyHeartbeatInterval);
        foreach (SubscribeResponse response in poll())
        {
            if (held is not null)
            {
                await SendAsync(held, completed: null).ConfigureAwait(false);
            }

            held = response;
        }

        if (held is not null)
        {
            await SendAsync(held, before).ConfigureAwait(false);
        }

        _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Waits for a heartbeat that is being written.</summary>
    public async ValueTask DisposeAsync()
    {
        await _timer.DisposeAsync().ConfigureAwait(false);

        // A heartbeat fails only if the stream has ended, which the caller's own read or write reports.
        await _heartbeat.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _writing.Dispose();
    }

    private static bool IsSmall(SubscribeResponse response)
    {
        int bytes = 0;
        for (int update = 0; update < response.Updates.Count && bytes <= SmallBytesMax; update++)
        {
            IList<Entry> entries = response.Updates[update].Entries;
            for (int at = 0; at < entries.Count; at++)
            {
                bytes += entries[at].Key.Length + entries[at].Value.Length;
            }
        }

        return bytes <= SmallBytesMax;
    }

    private Task SendAsync(SubscribeResponse response, Sample? completed) =>
        IsSmall(response) ? SendAsync(response, completed, _ended) : SendInTurnAsync(response, completed);

    /// <summary>Until its turn, a response only refers to entries that all streams share.</summary>
    private async Task SendInTurnAsync(SubscribeResponse response, Sample? completed)
    {
        await _hub.Memory.BeginSendAsync(_ended).ConfigureAwait(false);
        try
        {
            using var deadline = new Deadline(_turnTimeout, _time, _ended);
            await SendAsync(response, completed, deadline.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!_ended.IsCancellationRequested)
        {
            // With any other status, the agent would conclude that this server takes no streams.
            throw new RpcException(new Status(StatusCode.Unavailable, "the agent does not read its stream"));
        }
        finally
        {
            _hub.Memory.EndSend();
        }
    }

    private async Task SendAsync(SubscribeResponse response, Sample? completed, CancellationToken cancellationToken)
    {
        await _writing.WaitAsync(cancellationToken).ConfigureAwait(false);
        _delivered = completed ?? _delivered;
        _appliedIndex = response.AppliedIndex;
        await WriteAndReleaseAsync(response, cancellationToken).ConfigureAwait(false);
    }

    private void OnTimer()
    {
        // A response that is being written serves as a heartbeat.
        if (_writing.Wait(TimeSpan.Zero, CancellationToken.None))
        {
            var heartbeat = new SubscribeResponse { AppliedIndex = _appliedIndex, AclsEnabled = _hub.AclsEnabled };
            _heartbeat = WriteAndReleaseAsync(heartbeat, _ended);
        }
    }

    private async Task WriteAndReleaseAsync(SubscribeResponse response, CancellationToken cancellationToken)
    {
        try
        {
            response.KnownLeader = _hub.Freshness.KnownLeader;
            response.LastContactMs = (long)(_delivered.Age + _time.GetElapsedTime(_delivered.TakenAt)).TotalMilliseconds;
            await _stream.WriteAsync(response, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            _writing.Release();
        }
    }

    private Sample TakeSample() => new(_time.GetTimestamp(), _hub.Freshness.LastContact);

    private readonly record struct Sample(long TakenAt, TimeSpan Age);
}
