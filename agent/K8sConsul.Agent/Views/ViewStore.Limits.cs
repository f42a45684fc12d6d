using K8sConsul.Server.Subscriptions;

namespace K8sConsul.Agent.Views;

// Keeps the views within their limits. A view that is in use gives way only to one that is costly to forward, because its reader would
// subscribe again. Otherwise the newer one is refused, and its reads are forwarded. All of this runs under the lock.
internal sealed partial class ViewStore
{
    private const int UnfitSubjectsMax = 4096;

    private static readonly TimeSpan _sweepInterval = TimeSpan.FromMinutes(1);

    /// <summary>The subjects that did not fit here or at the server, and until when they get no new view.</summary>
    private readonly Dictionary<(Topic Topic, string Subject), TimeSpan> _unfit = [];
    private TimeSpan _swept;
    private TimeSpan? _searchedForIdle;

    /// <summary>The server's limit leaves a place for the pinned view.</summary>
    private int ViewsMax => Math.Min(
        _options.ViewsMax,
        (_serverSharesCopies ? SubscriptionLimits.SharingSubscriptionsPerStreamMax : SubscriptionLimits.SubscriptionsPerStreamMax) - 1);

    private bool IsUnfit(ViewKey key) => _unfit.TryGetValue(key.Source, out TimeSpan until) && Now < until;

    private void NoteUnfit(View view, TimeSpan period)
    {
        if (_unfit.Count >= UnfitSubjectsMax)
        {
            _unfit.Clear();
        }

        _unfit[view.Key.Source] = Now + period;
        _options.OnRefused();
    }

    private bool TryMakeRoomFor(View view)
    {
        // The search visits all views, and every forwarded read comes here.
        if (!Fits() && (_searchedForIdle is null || Now - _searchedForIdle >= SubscriptionLimits.HeartbeatInterval))
        {
            _searchedForIdle = Now;
            DropIdleUntil(() => _byId.Count < ViewsMax - (ViewsMax / 8) && SizeBytes <= _options.SizeBytesMax() / 8 * 7);
        }

        return Fits();

        bool Fits() =>
            _byId.Count < ViewsMax && (view.Key.Topic.IsCostlyToForward || SizeBytes + view.SizeBytes <= _options.SizeBytesMax());
    }

    private void EnforceLimits()
    {
        while (_copies.Empty.Count > _options.EmptyViewsMax)
        {
            DropUsersOf(_copies.Empty.MinBy(static copy => copy.Views.Max(static view => (long?)view.LastUsed))!);
        }

        if (SizeBytes > _options.SizeBytesMax())
        {
            DropIdleUntil(() => SizeBytes <= _options.SizeBytesMax() / 8 * 7);
            RefuseCheapestCopies();
        }

        if (Now - _swept >= _sweepInterval)
        {
            _swept = Now;
            DropAll(view => view != _pinned && _time.GetElapsedTime(view.LastUsed) >= _options.IdleTimeout);
            foreach (((Topic, string) source, TimeSpan until) in _unfit)
            {
                if (until <= Now)
                {
                    _unfit.Remove(source);
                }
            }
        }
    }

    /// <summary>Drops views that are not in use, the least recently read first.</summary>
    private void DropIdleUntil(Func<bool> hasRoom)
    {
        IEnumerable<View> idle = _byId.Values.Where(view => view != _pinned && _time.GetElapsedTime(view.LastUsed) >= _options.InUsePeriod);
        foreach (View view in idle.OrderBy(static view => view.LastUsed).TakeWhile(_ => !hasRoom()))
        {
            Drop(view);
        }
    }

    /// <summary>
    /// Of copies whose loss costs the same, the newest goes first. A copy is as old as its oldest view, so neither a new stream nor a
    /// change of rights makes it newer.
    /// </summary>
    private void RefuseCheapestCopies()
    {
        IEnumerable<ViewCopy> cheapest = _copies.All
            .Where(copy => !_copies.UsersOf(copy).Any(view => view == _pinned))
            .OrderBy(CostOfLosing)
            .ThenByDescending(copy => _copies.UsersOf(copy).Min(static view => (ulong?)view.Id) ?? ulong.MaxValue);
        foreach (ViewCopy copy in cheapest.TakeWhile(_ => SizeBytes > _options.SizeBytesMax()))
        {
            foreach (View view in _copies.UsersOf(copy))
            {
                NoteUnfit(view, _options.InUsePeriod);
            }

            DropUsersOf(copy);
        }
    }

    /// <summary>A copy that may never fit is not preferred, or it would displace all others before it is refused.</summary>
    private int CostOfLosing(ViewCopy copy) =>
        copy.Source.Topic.IsCostlyToForward && copy.MeasureRecords() <= _options.SizeBytesMax() / 2 ? _copies.UsersOf(copy).Count() : 0;

    private void DropUsersOf(ViewCopy copy)
    {
        foreach (View view in _copies.UsersOf(copy).ToArray())
        {
            Drop(view);
        }

        _copies.Abandon(copy);
    }
}
