using Grpc.Core;
using K8sConsul.Server.Subscriptions.Wire;

namespace K8sConsul.Server.Subscriptions;

/// <summary>
/// Writes the responses of one subscription stream, and states their age. While a poll takes long, it sends heartbeats, so that the agent
/// does not take a busy server for a dead one and bring the same work to the next.
/// </summary>
internal sealed class SubscriptionSender : IAsyncDisposable
{
    /// <summary>While an entry is written, it is in the buffers of its stream and of its connection.</summary>
    private const int BytesPerEntryByte = 2;

    private static readonly TimeSpan BusyHeartbeatInterval = SubscriptionLimits.HeartbeatInterval / 2;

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
        long countedBytes = 0;
        _timer.Change(BusyHeartbeatInterval, BusyHeartbeatInterval);
        try
        {
            foreach (SubscribeResponse response in poll())
            {
                long bytes = SendingBytesOf(response);
                CountAs(countedBytes + bytes);
                if (held is not null)
                {
                    await SendAsync(held, completed: null).ConfigureAwait(false);
                    CountAs(bytes);
                }

                held = response;
            }

            if (held is not null)
            {
                await SendAsync(held, before).ConfigureAwait(false);
            }
        }
        finally
        {
            CountAs(0);
        }

        _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

        void CountAs(long bytes)
        {
            _hub.Memory.CountSending(bytes - countedBytes);
            countedBytes = bytes;
        }
    }

    /// <summary>Waits for a heartbeat that is being written.</summary>
    public async ValueTask DisposeAsync()
    {
        await _timer.DisposeAsync().ConfigureAwait(false);

        // A heartbeat fails only if the stream has ended, which the caller's own read or write reports.
        await _heartbeat.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _writing.Dispose();
    }

    private static long SendingBytesOf(SubscribeResponse response)
    {
        long bytes = 0;
        for (int update = 0; update < response.Updates.Count; update++)
        {
            IList<Entry> entries = response.Updates[update].Entries;
            for (int at = 0; at < entries.Count; at++)
            {
                bytes += entries[at].Key.Length + entries[at].Value.Length;
            }
        }

        return bytes * BytesPerEntryByte;
    }

    private async Task SendAsync(SubscribeResponse response, Sample? completed)
    {
        await _writing.WaitAsync(_ended).ConfigureAwait(false);
        _delivered = completed ?? _delivered;
        _appliedIndex = response.AppliedIndex;
        await WriteAndReleaseAsync(response).ConfigureAwait(false);
    }

    private void OnTimer()
    {
        // A response that is being written serves as a heartbeat.
        if (_writing.Wait(TimeSpan.Zero, CancellationToken.None))
        {
            var heartbeat = new SubscribeResponse { AppliedIndex = _appliedIndex, AclsEnabled = _hub.AclsEnabled };
            _heartbeat = WriteAndReleaseAsync(heartbeat);
        }
    }

    private async Task WriteAndReleaseAsync(SubscribeResponse response)
    {
        try
        {
            response.KnownLeader = _hub.Freshness.KnownLeader;
            response.LastContactMs = (long)(_delivered.Age + _time.GetElapsedTime(_delivered.TakenAt)).TotalMilliseconds;
            await _stream.WriteAsync(response, _ended).ConfigureAwait(false);
        }
        finally
        {
            _writing.Release();
        }
    }

    private Sample TakeSample() => new(_time.GetTimestamp(), _hub.Freshness.LastContact);

    private readonly record struct Sample(long TakenAt, TimeSpan Age);
}
