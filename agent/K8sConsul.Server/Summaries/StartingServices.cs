using K8sConsul.Server.Consensus;
using K8sConsul.State;
using K8sConsul.State.Records;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.Summaries;

/// <summary>Which services are new in the catalog, and still have time to get their first healthy instance. It is thread-safe.</summary>
/// <remarks>
/// Each server notes that in memory. A service counts only if this server has seen it appear, so a restart or a restore excuses none.
/// </remarks>
internal sealed class StartingServices(StateStore store, Func<ReadFreshness> freshness, TimeProvider time)
{
    public static readonly TimeSpan Grace = TimeSpan.FromMinutes(2);

    /// <summary>A service that registers again within this time is not new, whether it has crashed or was deployed anew.</summary>
    public static readonly TimeSpan Memory = TimeSpan.FromMinutes(10);

    /// <summary>Further services without an instance are forgotten at once.</summary>
    private const int GoneMax = 16_384;

    /// <summary>The shortest time between two passes of the loop.</summary>
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();

    // Guarded by _gate.
    private readonly Dictionary<string, Service> _known = new(StringComparer.Ordinal);
    private int _restores;

    /// <summary>The catalog's index at the last pass; null if the state was not current then. Guarded by the gate.</summary>
    private ulong? _seenIndex;

    /// <summary>The names. It makes a pass first, so a service counts at once, and not after a reader has seen it healthy.</summary>
    public IReadOnlySet<string> Read()
    {
        lock (_gate)
        {
            Update(watches: null);
            return _known.Where(pair => IsStarting(pair.Value)).Select(static pair => pair.Key).ToHashSet(StringComparer.Ordinal);
        }
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            using var watches = new WatchSet();
            bool isFollowing;
            lock (_gate)
            {
                Update(watches);
                isFollowing = _seenIndex is not null;
            }

            if (isFollowing)
            {
                await Task.Delay(_interval, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            // A server can become current without a change of its state.
            TimeSpan timeout = isFollowing ? Timeout.InfiniteTimeSpan : _interval;
            await watches.Signalled.WaitAsync(timeout, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Whether no instance is healthy, and not only because the checks of their nodes fail.</summary>
    private static bool WaitsForOwnChecks(StateSnapshot state, string name)
    {
        IReadOnlyList<HealthRecord> instances = state.ServiceHealth(name).Instances;
        return instances.All(static instance => instance.Checks.Any(IsCritical))
            && instances.Any(static instance => instance.Checks.Any(static check => check.ServiceId.Length > 0 && IsCritical(check)));
    }

    private static bool IsCritical(CheckRecord check) => check.Status == CheckStatus.Critical;

    private void Update(WatchSet? watches)
    {
        // Read before the state, because the server may catch up in between.
        bool isCurrent = freshness().HasBeenCurrent;
        StateSnapshot state = store.Current;
        if (watches is not null)
        {
            state.WatchRestore(watches);
        }

        ulong index = state.HealthIndex(watches);
        if (state.Restores != _restores)
        {
            _known.Clear();
            _seenIndex = null;
        }

        if (isCurrent && index != _seenIndex)
        {
            ForgetLongGone();
            NotePresent(state, index, mayBeNew: _seenIndex is not null);
            NoteGone(index);
        }

        _restores = state.Restores;
        _seenIndex = isCurrent ? index : null;
    }

    private void ForgetLongGone()
    {
        foreach ((string name, Service service) in _known)
        {
            if (service.GoneAt is { } gone && time.GetElapsedTime(gone) >= Memory)
            {
                _known.Remove(name);
            }
        }
    }

    /// <param name="mayBeNew">False if this server has not followed the catalog up to this state.</param>
    private void NotePresent(StateSnapshot state, ulong index, bool mayBeNew)
    {
        HashSet<string>? failing = null;
        foreach (string name in state.ServiceNames.Select(static counted => counted.Value))
        {
            if (!_known.TryGetValue(name, out Service? service))
            {
                failing ??= state.ServicesWithChecks(CheckStatus.Critical).ToHashSet(StringComparer.Ordinal);
                service = new Service { StartedAt = mayBeNew && failing.Contains(name) ? time.GetTimestamp() : null };
                _known.Add(name, service);
            }

            service.Index = index;
            service.GoneAt = null;
            if (service.StartedAt is not null && (!IsStarting(service) || !WaitsForOwnChecks(state, name)))
            {
                service.StartedAt = null;
            }
        }
    }

    private void NoteGone(ulong index)
    {
        int gone = 0;
        foreach ((string name, Service service) in _known.Where(pair => pair.Value.Index != index))
        {
            service.GoneAt ??= time.GetTimestamp();
            if (++gone > GoneMax)
            {
                _known.Remove(name);
            }
        }
    }

    private bool IsStarting(Service service) => service.StartedAt is { } started && time.GetElapsedTime(started) < Grace;

    private sealed class Service
    {
        /// <summary>When it appeared; null if it has no grace, or no more.</summary>
        public long? StartedAt { get; set; }

        /// <summary>The catalog's index at the last pass that found an instance.</summary>
        public ulong Index { get; set; }

        /// <summary>Null while it has an instance.</summary>
        public long? GoneAt { get; set; }
    }
}
