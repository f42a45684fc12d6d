using System.Collections.Concurrent;
using K8sConsul.Server.Subscriptions;
using K8sConsul.Server.Subscriptions.Wire;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Views;

/// <summary>
/// The views of a client agent. Readers open them; <see cref="ViewStream"/> takes the requests for the server and delivers its responses.
/// Whenever there is no usable view, the reader forwards its request to a server. Thread-safe, without I/O.
/// </summary>
internal sealed partial class ViewStore
{
    private const int AdditionsPerRequestMax = 256;

    private readonly ViewOptions _options;
    private readonly TimeProvider _time;
    private readonly long _created;
    private readonly ConcurrentDictionary<ViewKey, View> _byKey = new();
    private readonly ChangeSignal _requested = new();

    // The lock guards all writes, and the fields below.
    private readonly Lock _gate = new();
    private readonly Dictionary<ulong, View> _byId = [];
    private readonly ViewCopies _copies;

    // What the server has yet to be told. A removal cancels an unsent addition, so both are bounded by the number of views.
    private readonly HashSet<View> _toAdd = [];
    private readonly List<ulong> _toRemove = [];
    private volatile ServerContact _contact;
    private View? _pinned;

    /// <summary>From when the pinned view, which is set aside, is subscribed again. Null once it has been.</summary>
    private TimeSpan? _pinnedRetry;
    private volatile bool _isDown;
    private bool _serverSharesCopies;
    private ulong _lastId;
    private ulong _appliedIndex;

    /// <summary>The sum of <see cref="View.SizeBytes"/>.</summary>
    private long _viewBytes;

    public ViewStore(ViewOptions options, TimeProvider time)
    {
        _options = options;
        _time = time;
        _created = time.GetTimestamp();
        _copies = new ViewCopies(_byId);
        _contact = new ServerContact(time);
        Bodies = new BodyAllowance(() => options.SizeBytesMax() / 4);
    }

    public int Count => _byKey.Count;

    public BodyAllowance Bodies { get; }

    /// <summary>What the store holds. Each record counts once, however many copies have it.</summary>
    public (int Copies, int Records, long SizeBytes) Held
    {
        get
        {
            lock (_gate)
            {
                return (_copies.All.Count, _copies.RecordCount, SizeBytes);
            }
        }
    }

    /// <summary>Taken before <see cref="TakeRequest"/>: completes when there may be another request.</summary>
    public Task Requested => _requested.Next;

    private long SizeBytes => _viewBytes + _copies.SizeBytes;

    private TimeSpan Now => _time.GetElapsedTime(_created);

    /// <summary>Finds or creates a view. A new one has no content yet.</summary>
    /// <returns>Null when there is none and none can be created now.</returns>
    public View<T>? Open<T>(Topic<T> topic, string subject, string token)
    {
        var key = new ViewKey(topic, topic.Normalize(subject), token);
        if (_byKey.TryGetValue(key, out View? known))
        {
            return (View<T>)known;
        }

        lock (_gate)
        {
            return FindOrAdd(topic, key, needsRoom: true);
        }
    }

    /// <summary>Opens the one view that neither its age nor other views displace. It replaces that of another token.</summary>
    /// <returns>Null when there is none and none can be created now.</returns>
    public View<T>? Pin<T>(Topic<T> topic, string token)
    {
        lock (_gate)
        {
            if (_pinned is { IsClosed: false } former && former.Key.Token != token)
            {
                Drop(former);
            }

            View<T>? view = FindOrAdd(topic, new ViewKey(topic, string.Empty, token), needsRoom: false);
            _pinned = view;
            if (view is { IsSetAside: true } && Now >= _pinnedRetry)
            {
                _pinnedRetry = null;
                _toAdd.Add(view);
                _requested.Set();
            }

            return view;
        }
    }

    /// <summary>Waits until a view has content or is closed, but not beyond the snapshot timeout since it was created.</summary>
    public async ValueTask WaitForSnapshotAsync(View view, CancellationToken cancellationToken)
    {
        if (view.Contact is not null)
        {
            return;
        }

        Task changed = view.Changed.Next;
        TimeSpan left = _options.SnapshotTimeout - _time.GetElapsedTime(view.LastUsed);
        if (view.Contact is null && !view.IsClosed && left > TimeSpan.Zero)
        {
            await changed.WaitAsync(left, _time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Every use of a view's content passes here. Takes no lock and does not allocate.</summary>
    /// <returns>Null when the view has no content, or its token's rights no longer hold.</returns>
    public ViewSnapshot<T>? Read<T>(View<T> view, out ViewFreshness freshness)
    {
        freshness = default;
        if (view.Contact is not { } contact)
        {
            return null;
        }

        long now = _time.GetTimestamp();
        view.LastUsed = now;
        freshness = contact.FreshnessAt(now);
        bool isDenied = _time.GetElapsedTime(_created, now) >= view.TokenExpiry
            || (contact.AclsEnabled && !freshness.IsFollowing && freshness.Age > _options.AclTimeout);
        bool isOutdated = view.IsSetAside && !_isDown && _contact.FreshnessAt(now).IsConnected;
        return isDenied || isOutdated ? null : view.Current;
    }

    /// <summary>
    /// Begins a stream. All views are subscribed again, and keep their content and age until their new snapshot is complete.
    /// </summary>
    /// <returns>The stream's first request.</returns>
    public SubscribeRequest Connect()
    {
        lock (_gate)
        {
            _contact = new ServerContact(_time);
            _copies.EndStream();
            _toRemove.Clear();
            _toAdd.UnionWith(_byId.Values);
            _pinnedRetry = null;
            SubscribeRequest first = TakeRequest() ?? new SubscribeRequest();
            first.MinAppliedIndex = _appliedIndex;
            first.SharesCopies = true;
            return first;
        }
    }

    /// <returns>Null when the server has been told everything.</returns>
    public SubscribeRequest? TakeRequest()
    {
        lock (_gate)
        {
            if (_toAdd.Count + _toRemove.Count == 0)
            {
                return null;
            }

            var request = new SubscribeRequest { Remove = { _toRemove } };
            _toRemove.Clear();

            // The server sends in this order, and the large pinned view must not delay those that are being read. But a server
            // before 2.3 closes the last ones if they are too many.
            int pinnedPlace = _byId.Count > SubscriptionLimits.SubscriptionsPerStreamMax ? -1 : 1;
            foreach (View view in _toAdd.OrderBy(one => one == _pinned ? pinnedPlace : 0).Take(AdditionsPerRequestMax).ToArray())
            {
                request.Add.Add(new Subscription
                {
                    Id = view.Id,
                    Topic = view.Key.Topic.Name,
                    Subject = view.Key.Subject,
                    Token = view.Key.Token,
                    HeldDigests = _copies.Offer(view),
                });
                _toAdd.Remove(view);
            }

            return request;
        }
    }

    public void Apply(SubscribeResponse response)
    {
        lock (_gate)
        {
            _isDown = false;
            _appliedIndex = response.AppliedIndex;
            _contact.Record(response);

            // A token that has ended must not see the updates of the copy that it shared.
            View[] refused = ViewsOf(response.OutOfMemory);
            foreach (View view in ViewsOf(response.Closed).Except(refused))
            {
                Drop(view);
            }

            foreach (View view in refused)
            {
                EndRefused(view);
            }

            foreach (Update update in response.Updates)
            {
                Apply(update);
            }

            EnforceLimits();
        }
    }

    /// <summary>The stream has ended. Until the next one delivers, views age and no new ones are created.</summary>
    public void Disconnect()
    {
        lock (_gate)
        {
            _isDown = true;
            _contact.MarkLost();
            _copies.EndStream();
            DropAll(static view => view.Contact is null);
        }
    }

    /// <summary>Drops all views.</summary>
    public void Clear()
    {
        lock (_gate)
        {
            DropAll(static _ => true);
        }
    }

    private View<T>? FindOrAdd<T>(Topic<T> topic, ViewKey key, bool needsRoom)
    {
        if (_byKey.TryGetValue(key, out View? known))
        {
            return (View<T>)known;
        }

        bool isTooLong = key.Subject.Length > topic.SubjectLengthMax || key.Token.Length > SubscriptionLimits.TextLengthMax;
        if (_isDown || isTooLong || IsUnfit(key))
        {
            return null;
        }

        var created = new View<T>(++_lastId, key, topic) { LastUsed = _time.GetTimestamp() };
        if (needsRoom && !TryMakeRoomFor(created))
        {
            _options.OnRefused();
            return null;
        }

        if (!_options.MaySubscribe())
        {
            return null;
        }

        _byKey[key] = created;
        _byId.Add(created.Id, created);
        _viewBytes += created.SizeBytes;
        _toAdd.Add(created);
        _requested.Set();
        return created;
    }

    private View[] ViewsOf(IReadOnlyList<ulong> ids) =>
        ids.Count == 0 ? [] : [.. ids.Distinct().Select(id => _byId.GetValueOrDefault(id)).OfType<View>()];

    /// <summary>The pinned view is what the agent has for an outage, so it outlasts a lack of memory at its server for a while.</summary>
    private void EndRefused(View view)
    {
        NoteUnfit(view, SubscriptionLimits.RefusalPeriod);
        if (view == _pinned && view.Contact?.FreshnessAt(_time.GetTimestamp()).Age < _options.IdleTimeout)
        {
            view.SetAside();
            _pinnedRetry = Now + SubscriptionLimits.RefusalPeriod;
        }
        else
        {
            Drop(view);
        }
    }

    private void Apply(Update update)
    {
        _serverSharesCopies = update.Copy != 0;
        if (_copies.Apply(update, _contact, Now) is [var first, ..] stranded)
        {
            // The server would also send the views that wait to that copy, and would keep it for as long as any of them stays.
            DropAll(view => stranded.Contains(view) || (view.Contact is null && view.Key.Source == first.Key.Source));
        }
    }

    private void DropAll(Func<View, bool> condition)
    {
        foreach (View view in _byId.Values.Where(condition).ToArray())
        {
            Drop(view);
        }
    }

    private void Drop(View view)
    {
        _byKey.TryRemove(view.Key, out _);
        _byId.Remove(view.Id);
        _copies.Leave(view);
        _viewBytes -= view.SizeBytes;
        if (!_toAdd.Remove(view))
        {
            _toRemove.Add(view.Id);
            _requested.Set();
        }

        view.Close();
    }
}
