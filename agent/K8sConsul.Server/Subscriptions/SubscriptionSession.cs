using System.Collections.Concurrent;
using K8sConsul.Acl;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Subscriptions.Wire;
using K8sConsul.State;
using K8sConsul.Timing;

namespace K8sConsul.Server.Subscriptions;

/// <summary>The subscriptions of one agent: requests in, responses out, without I/O. Used by one task at a time.</summary>
/// <remarks>A poll visits only the tokens that have changed, and the subscriptions whose feed or token has changed.</remarks>
public sealed class SubscriptionSession : IDisposable
{
    /// <summary>About the encoded size of an update without entries, or of one member.</summary>
    private const int UpdateBytes = 24;

    private readonly SubscriptionHub _hub;
    private readonly StateStore _store;
    private readonly TokenAuthorizers _authorizers;
    private readonly TimeProvider _time;
    private readonly ulong _minAppliedIndex;
    private readonly ITimer _heartbeat;
    private readonly Action<SessionToken> _onTokenDue;
    private readonly ChangeSignal _changed = new();
    private readonly CopyPlanner _planner = new();
    private readonly Dictionary<ulong, SessionSubscription> _subscriptions = [];
    private readonly Dictionary<string, SessionToken> _tokens = new(StringComparer.Ordinal);

    /// <summary>Empty unless the agent shares copies.</summary>
    private readonly Dictionary<(Topic Topic, string Subject), SessionFeed> _sharedFeeds = [];
    private readonly ConcurrentQueue<SessionFeed> _dueFeeds = new();
    private readonly ConcurrentQueue<SessionToken> _dueTokens = new();
    private SubscribeResponse _response = new();
    private int _responseBytes;

    /// <summary>Null before the first request.</summary>
    private bool? _sharesCopies;
    private volatile bool _isHeartbeatDue = true;
    private bool _isUpkeepDue;

    internal SubscriptionSession(SubscriptionHub hub, StateStore store, TokenAuthorizers authorizers, TimeProvider time)
    {
        _hub = hub;
        _store = store;
        _authorizers = authorizers;
        _time = time;
        _minAppliedIndex = store.Current.AppliedIndex;
        _onTokenDue = OnTokenDue;
        _heartbeat = time.CreateTimer(_ => OnHeartbeat(), null, SubscriptionLimits.HeartbeatInterval, SubscriptionLimits.HeartbeatInterval);
    }

    /// <summary>Taken before <see cref="Poll"/>: completes when there may be more to send.</summary>
    public Task Changed => _changed.Next;

    /// <summary>The number of feeds and tokens that the next poll visits.</summary>
    internal int DueCount => _dueFeeds.Count + _dueTokens.Count;

    private bool SharesCopies => _sharesCopies == true;

    private bool IsResponseFull =>
        _responseBytes >= (_hub.Memory.HasRoomForLargeResponses ? SubscriptionLimits.ResponseBytes : SubscriptionLimits.SmallResponseBytes);

    public void Handle(SubscribeRequest request)
    {
        _sharesCopies ??= request.SharesCopies;
        foreach (ulong id in request.Remove)
        {
            Remove(id);
        }

        foreach (Subscription subscription in request.Add)
        {
            Remove(subscription.Id);
            if (FindTopic(subscription) is not { } topic)
            {
                _response.Closed.Add(subscription.Id);
            }
            else if (!TryAdd(subscription, topic))
            {
                RefuseForMemory(subscription.Id, subscription.Token);
            }
        }
    }

    /// <summary>The responses that bring the agent up to date. Each is built when the caller has sent the one before.</summary>
    public IEnumerable<SubscribeResponse> Poll()
    {
        DoUpkeepIfDue();

        // What becomes due from here on has set the signal for the next poll.
        for (int turns = _dueTokens.Count; turns > 0 && _dueTokens.TryDequeue(out SessionToken? token); turns--)
        {
            token.Review();
        }

        for (int turns = _dueFeeds.Count; turns > 0 && _dueFeeds.TryDequeue(out SessionFeed? due); turns--)
        {
            if (Read(due) is not { } version)
            {
                continue;
            }

            foreach (CopyUpdate update in _planner.Plan(due.Subscriptions, version))
            {
                AddPart(update.Head, update, due, update.Joining);
                foreach (Entry entry in update.Entries)
                {
                    if (IsResponseFull)
                    {
                        yield return TakeResponse();
                        AddPart(new Update(), update, due, joining: []);
                    }

                    _response.Updates[^1].Entries.Add(entry);
                    _responseBytes += entry.Key.Length + entry.Value.Length;
                }

                _response.Updates[^1].Commit = CommitOf(update, due, version);
                if (IsResponseFull)
                {
                    yield return TakeResponse();
                }
            }
        }

        if (_isHeartbeatDue || _response.Updates.Count + _response.Closed.Count > 0)
        {
            yield return TakeResponse();
        }
    }

    public void Dispose()
    {
        _heartbeat.Dispose();
        foreach (ulong id in _subscriptions.Keys)
        {
            Remove(id);
        }
    }

    /// <returns>Null if the subscription is not valid, or one too many.</returns>
    private Topic? FindTopic(Subscription subscription)
    {
        int countMax = SharesCopies ? SubscriptionLimits.SharingSubscriptionsPerStreamMax : SubscriptionLimits.SubscriptionsPerStreamMax;
        Topic? topic = _hub.FindTopic(subscription.Topic);
        bool isValid = subscription.Token.Length <= SubscriptionLimits.TextLengthMax
            && subscription.Subject.Length <= topic?.SubjectLengthMax;
        return isValid && _subscriptions.Count < countMax ? topic : null;
    }

    /// <returns>False if there is no memory for it.</returns>
    private bool TryAdd(Subscription subscription, Topic topic)
    {
        long sizeBytesMax = SessionSubscription.SizeBytes + SessionFeed.SizeBytes + SessionToken.SizeOf(subscription.Token);
        if (!_hub.Memory.HasRoomFor(sizeBytesMax) || FindOrAddFeed(topic, subscription.Subject) is not { } feed)
        {
            return false;
        }

        SessionToken token = FindOrAddToken(subscription.Token);
        var added = new SessionSubscription(subscription.Id, token, feed);
        if (SharesCopies && BucketDigests.BucketCountOf(subscription.HeldDigests.Span) > 0)
        {
            added.HeldDigests = subscription.HeldDigests;
        }

        _hub.Memory.Count(SessionSubscription.SizeBytes);
        _subscriptions.Add(added.Id, added);
        token.Subscriptions.Add(added);
        feed.Subscriptions.Add(added);
        feed.Wake();
        return true;
    }

    private SessionFeed? FindOrAddFeed(Topic topic, string subject)
    {
        if (_sharedFeeds.TryGetValue((topic, subject), out SessionFeed? known))
        {
            return known;
        }

        var added = new SessionFeed(_dueFeeds, _changed);
        added.Feed = _hub.Subscribe(topic, subject, added);
        if (added.Feed is null)
        {
            return null;
        }

        _hub.Memory.Count(SessionFeed.SizeBytes);
        if (SharesCopies)
        {
            _sharedFeeds.Add(added.Feed.Key, added);
        }

        return added;
    }

    private SessionToken FindOrAddToken(string secret)
    {
        if (!_tokens.TryGetValue(secret, out SessionToken? token))
        {
            token = new SessionToken(_authorizers, secret, _onTokenDue, _time);
            _hub.Memory.Count(SessionToken.SizeOf(secret));
            _tokens.Add(secret, token);
            token.Watch();
        }

        return token;
    }

    private void Remove(ulong id)
    {
        if (!_subscriptions.Remove(id, out SessionSubscription? removed))
        {
            return;
        }

        removed.Leave();
        _hub.Memory.Count(-SessionSubscription.SizeBytes);
        removed.Feed.Subscriptions.Remove(removed);
        if (removed.Feed is { Subscriptions.Count: 0, Feed: { } feed })
        {
            _hub.Memory.Count(-SessionFeed.SizeBytes);
            _hub.Unsubscribe(feed, removed.Feed);
            _sharedFeeds.Remove(feed.Key);
            removed.Feed.Feed = null;
        }

        removed.Token.Subscriptions.Remove(removed);
        if (removed.Token.Subscriptions.Count == 0)
        {
            _hub.Memory.Count(-SessionToken.SizeOf(removed.Token.Secret));
            _tokens.Remove(removed.Token.Secret);
            removed.Token.Dispose();
        }
    }

    /// <summary>An agent may keep the content of a refused subscription for an outage, so an invalid token is the cause first.</summary>
    private void RefuseForMemory(ulong id, string secret)
    {
        Remove(id);
        _response.Closed.Add(id);
        if (new TrackedToken(_authorizers, secret, _time).TryGet(out Authorizer? authorizer) && authorizer is null)
        {
            return;
        }

        _response.OutOfMemory.Add(id);
        _hub.Memory.OnRefused?.Invoke();
    }

    /// <summary>Reads a feed that is due, and ends the subscriptions that may not have the result.</summary>
    /// <returns>Null if there is nothing to send now.</returns>
    private FeedVersion? Read(SessionFeed due)
    {
        due.TakeTurn();
        FeedVersion? version = due.Feed?.TryRead(_minAppliedIndex);
        bool isRefused = due.Feed is { HasEnded: true };
        for (int at = due.Subscriptions.Count - 1; at >= 0; at--)
        {
            SessionSubscription subscription = due.Subscriptions[at];
            if (isRefused)
            {
                RefuseForMemory(subscription.Id, subscription.Token.Secret);
                continue;
            }

            // The token is resolved again after the read: data written after a revocation never meets the rights from before it.
            bool isBehind = version is not null && !(subscription.IsPlaced && subscription.Copy!.IsAt(version));
            if (isBehind && subscription.Token.Resolve() && subscription.Token.Authorizer is null)
            {
                Remove(subscription.Id);
                _response.Closed.Add(subscription.Id);
            }
        }

        return version;
    }

    private void AddPart(Update part, CopyUpdate update, SessionFeed feed, IReadOnlyList<SessionSubscription> joining)
    {
        _response.Updates.Add(part);
        _responseBytes += UpdateBytes * (1 + joining.Count);
        if (!SharesCopies)
        {
            part.Id = feed.Subscriptions[0].Id;
            return;
        }

        part.Copy = update.Copy.Id;
        foreach (SessionSubscription subscription in joining)
        {
            var member = new CopyMember { Id = subscription.Id };
            if (_authorizers.ExpiresIn(subscription.Token.Secret) is { } left)
            {
                member.TokenExpiresInMs = (long)left.TotalMilliseconds;
            }

            part.Members.Add(member);
        }
    }

    private Commit CommitOf(CopyUpdate update, SessionFeed feed, FeedVersion version)
    {
        var commit = new Commit { Index = version.Index, FilteredByAcls = update.Copy.Hidden.Count > 0 };
        if (!SharesCopies && _authorizers.ExpiresIn(feed.Subscriptions[0].Token.Secret) is { } left)
        {
            commit.TokenExpiresInMs = (long)left.TotalMilliseconds;
        }

        return commit;
    }

    /// <summary>At each heartbeat, looks for what no watch reports: tokens that have expired, and data that needs the memory.</summary>
    private void DoUpkeepIfDue()
    {
        if (!Interlocked.Exchange(ref _isUpkeepDue, value: false))
        {
            return;
        }

        _hub.EndFeedsBeyondMemory(pause: SubscriptionLimits.HeartbeatInterval);
        DateTimeOffset now = _time.GetUtcNow();
        foreach (SessionToken token in _tokens.Values)
        {
            if (token.MayHaveLapsedAt(now))
            {
                token.Review();
            }
        }
    }

    private void OnTokenDue(SessionToken token)
    {
        _dueTokens.Enqueue(token);
        _changed.Set();
    }

    private void OnHeartbeat()
    {
        _isHeartbeatDue = true;
        Volatile.Write(ref _isUpkeepDue, value: true);
        _changed.Set();
    }

    private SubscribeResponse TakeResponse()
    {
        SubscribeResponse response = _response;
        (_response, _responseBytes, _isHeartbeatDue) = (new SubscribeResponse(), 0, false);
        ReadFreshness freshness = _hub.Freshness;
        response.AppliedIndex = _store.Current.AppliedIndex;
        response.KnownLeader = freshness.KnownLeader;
        response.LastContactMs = (long)freshness.LastContact.TotalMilliseconds;
        response.AclsEnabled = _authorizers.IsEnabled;
        return response;
    }
}
