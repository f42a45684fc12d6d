using K8sConsul.Api.Memory;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Consensus;
using K8sConsul.State;

namespace K8sConsul.Server.Subscriptions;

/// <summary>What the sessions of one server share. A feed exists while it has a subscriber. Thread-safe.</summary>
public sealed class SubscriptionHub(
    StateStore store, IReadOnlyList<Topic> topics, TokenAuthorizers authorizers, Func<ReadFreshness> freshness, TimeProvider time)
{
    private const int RefusalsMax = 16_384;
    private const int SubscriberBytes = SessionFeed.SizeBytes + SessionSubscription.SizeBytes;

    // The lock guards the fields below.
    private readonly Lock _gate = new();
    private readonly Dictionary<(Topic Topic, string Subject), Feed> _feeds = [];

    /// <summary>Hashes of the feeds that did not fit. Agents before 2.3 ask again at each read, which must not build the feed.</summary>
    private readonly HashSet<int> _refused = [];
    private long _refusedSince;
    private long? _lastEnded;

    public SubscriptionMemory Memory
    {
        get;
        init
        {
            field = value;
            value.OnRestoreBegun = () => EndFeedsBeyondMemory(pause: TimeSpan.Zero);
        }
    } = MemoryBudget.OfProcess(time).Subscriptions;

    public ReadFreshness Freshness => freshness();

    public bool AclsEnabled => authorizers.IsEnabled;

    public int FeedCount
    {
        get
        {
            lock (_gate)
            {
                return _feeds.Count;
            }
        }
    }

    /// <summary>Whether this server may take over from one that had applied <paramref name="appliedIndex"/>.</summary>
    /// <remarks>False for 0: an agent's first server may have just started, and has to catch up with its leader in any case.</remarks>
    public bool HasReached(ulong appliedIndex) => appliedIndex > 0 && store.Current.AppliedIndex >= appliedIndex;

    /// <summary>Opens a session that sends nothing older than the present state.</summary>
    public SubscriptionSession OpenSession() => new(this, store, authorizers, time);

    internal Topic? FindTopic(string name) => topics.FirstOrDefault(topic => topic.Name == name);

    /// <returns>Null if the feed did not fit a moment ago.</returns>
    internal Feed? Subscribe(Topic topic, string subject, SessionFeed subscriber)
    {
        lock (_gate)
        {
            if (!_feeds.TryGetValue((topic, subject), out Feed? feed))
            {
                ForgetOldRefusals();
                if (_refused.Contains((topic, subject).GetHashCode()))
                {
                    return null;
                }

                feed = new Feed(store, topic, subject, Memory, time);
                _feeds.Add(feed.Key, feed);
            }

            feed.Subscribers[subscriber] = true;
            return feed;
        }
    }

    internal void Unsubscribe(Feed feed, SessionFeed subscriber)
    {
        lock (_gate)
        {
            if (!feed.Subscribers.TryRemove(subscriber, out _) || !feed.Subscribers.IsEmpty)
            {
                return;
            }

            _feeds.Remove(feed.Key);
            if (feed.HasEnded)
            {
                ForgetOldRefusals();
                _refused.Add(feed.Key.GetHashCode());
            }
        }

        feed.Dispose();
    }

    /// <summary>When the feeds or the data have grown too much, ends the feeds that take the most for each agent that they serve.</summary>
    /// <param name="pause">Since feeds ended last, whose sessions may not have given back their own memory yet.</param>
    internal void EndFeedsBeyondMemory(TimeSpan pause)
    {
        long excessBytes = Memory.FindExcessBytes();
        if (excessBytes == 0)
        {
            return;
        }

        Feed[] feeds;
        lock (_gate)
        {
            if (_lastEnded is { } last && time.GetElapsedTime(last) < pause)
            {
                return;
            }

            _lastEnded = time.GetTimestamp();
            feeds = [.. _feeds.Values.OrderByDescending(static feed => feed.SizeBytes / feed.Subscribers.Count)];
        }

        for (int at = 0; at < feeds.Length && excessBytes > 0; at++)
        {
            excessBytes -= feeds[at].SizeBytes + ((long)SubscriberBytes * feeds[at].Subscribers.Count);
            feeds[at].Dispose();
        }
    }

    private void ForgetOldRefusals()
    {
        if (_refused.Count is 0 or >= RefusalsMax || time.GetElapsedTime(_refusedSince) >= SubscriptionLimits.RefusalPeriod)
        {
            _refused.Clear();
            _refusedSince = time.GetTimestamp();
        }
    }
}
