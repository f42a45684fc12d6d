using System.Collections.Concurrent;
using K8sConsul.Api.Memory;
using K8sConsul.State;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.Subscriptions;

/// <summary>
/// One topic and subject, shared by all its subscribers. A write only wakes their sessions; the first session that asks runs the read and
/// computes the changes for all.
/// </summary>
internal sealed class Feed(StateStore store, Topic topic, string subject, SubscriptionMemory memory, TimeProvider time) : IDisposable
{
    private const int OwnBytes = 768;
    private const int WatchBytes = 64;

    private readonly Lock _refreshing = new();
    private volatile Result? _last;
    private volatile bool _hasEnded;

    // Only for a topic with a refresh interval: the timer ends the rest that follows each read.
    private volatile bool _isResting;
    private ITimer? _rest;

    public (Topic Topic, string Subject) Key => (topic, subject);

    /// <summary>A set; the values mean nothing.</summary>
    public ConcurrentDictionary<SessionFeed, bool> Subscribers { get; } = new(concurrencyLevel: 1, capacity: 1);

    /// <summary>What it counts in the memory of subscriptions.</summary>
    public long SizeBytes => _last?.SizeBytes ?? 0;

    /// <summary>For a subscriber, this means that the feed does not fit into memory.</summary>
    public bool HasEnded => _hasEnded;

    /// <param name="minAppliedIndex">The store has reached it. Watches fire just after that, so they alone do not tell.</param>
    /// <returns>
    /// Null if the feed has ended. Also while another thread refreshes it and nothing usable is there; that thread wakes all subscribers.
    /// </returns>
    public FeedVersion? TryRead(ulong minAppliedIndex)
    {
        if (_hasEnded)
        {
            return null;
        }

        Result? last = _last;
        if (_isResting && last is not null && last.Restores == store.Current.Restores)
        {
            return last.Version;
        }

        bool isUsable = last is not null && last.AppliedIndex >= minAppliedIndex && last.Restores == store.Current.Restores;
        if (isUsable && !last!.Watches.Signalled.IsCompleted)
        {
            return last.Version;
        }

        // A thousand sessions must not block their threads on the read of a large service.
        if (!_refreshing.TryEnter())
        {
            return isUsable ? last!.Version : null;
        }

        try
        {
            return _hasEnded ? null : Refresh();
        }
        finally
        {
            _refreshing.Exit();
            WakeSubscribers();
        }
    }

    public void Dispose()
    {
        lock (_refreshing)
        {
            _hasEnded = true;
            _rest?.Dispose();
            Replace(null);
        }

        WakeSubscribers();
    }

    private FeedVersion? Refresh()
    {
        FeedVersion? previous = _last?.Version;
        StateSnapshot state = store.Current;
        if (state.IsUnloaded)
        {
            // The subscribers are woken, and their streams end.
            return null;
        }

        var watches = new WatchSet(WakeSubscribers);
        state.WatchRestore(watches);
        (ulong index, List<FeedEntry> entries, List<FeedChange> changes) = topic.Diff(state, subject, previous?.Entries ?? [], watches);
        FeedVersion version = previous?.Next(Math.Max(index, 1), entries, changes) ?? FeedVersion.First(Math.Max(index, 1), entries);
        long sizeBytes = OwnBytes + (sizeof(char) * subject.Length) + ((long)WatchBytes * watches.Count) + version.SizeBytes;

        // A feed that has subscribers may grow. If that takes too much, the hub chooses which feeds end.
        if (previous is null && !memory.HasRoomFor(sizeBytes))
        {
            watches.Dispose();
            _hasEnded = true;
            return null;
        }

        Replace(new Result(version, state.AppliedIndex, state.Restores, watches, sizeBytes));
        if (topic.RefreshInterval > TimeSpan.Zero)
        {
            _isResting = true;
            _rest?.Dispose();
            _rest = time.CreateTimer(_ => EndRest(), null, topic.RefreshInterval, Timeout.InfiniteTimeSpan);
        }

        return version;
    }

    private void Replace(Result? next)
    {
        memory.Count((next?.SizeBytes ?? 0) - SizeBytes);
        _last?.Watches.Dispose();
        _last = next;
    }

    private void EndRest()
    {
        _isResting = false;
        if (_last is { Watches.Signalled.IsCompleted: true })
        {
            WakeSubscribers();
        }
    }

    private void WakeSubscribers()
    {
        foreach ((SessionFeed subscriber, _) in Subscribers)
        {
            subscriber.Wake();
        }
    }

    private sealed record Result(FeedVersion Version, ulong AppliedIndex, int Restores, WatchSet Watches, long SizeBytes);
}
