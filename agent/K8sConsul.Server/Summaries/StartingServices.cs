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

    /// <summary>A deployment that crashes and registers anew within this time gets no new grace.</summary>
    public static readonly TimeSpan Memory = TimeSpan.FromMinutes(10);

    /// <summary>Further services get no grace.</summary>
    private const int ServicesMax = 16_384;

    /// <summary>The shortest time between two passes of the loop.</summary>
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();

    // Guarded by _gate.
    private readonly Dictionary<string, Deployment> _neverHealthy = new(StringComparer.Ordinal);
    private int _restores;

    /// <summary>The catalog's index at the last pass; null if the state was not current then. Guarded by the gate.</summary>
    private ulong? _seenIndex;

    /// <summary>The names. It makes a pass first, so a service counts at once, and not after a reader has seen it healthy.</summary>
    public IReadOnlySet<string> Read()
    {
        lock (_gate)
        {
            Update(watches: null);
            return _neverHealthy.Where(pair => time.GetElapsedTime(pair.Value.SeenAt) < Grace)
                .Select(static pair => pair.Key)
                .ToHashSet(StringComparer.Ordinal);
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

    private static bool IsHealthy(HealthRecord instance) => instance.Checks.All(static check => check.Status != CheckStatus.Critical);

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
            _neverHealthy.Clear();
        }
        else if (_seenIndex is { } seen && seen != index)
        {
            ForgetLongGone();
            AddNew(state, seen);
            ForgetHealthy(state);
        }

        _restores = state.Restores;
        _seenIndex = isCurrent ? index : null;
    }

    private void ForgetLongGone()
    {
        foreach ((string name, Deployment deployment) in _neverHealthy)
        {
            if (deployment.GoneAt is { } gone && time.GetElapsedTime(gone) >= Memory)
            {
                _neverHealthy.Remove(name);
            }
        }
    }

    private void AddNew(StateSnapshot state, ulong seenIndex)
    {
        foreach (string name in state.ServicesWithChecks(CheckStatus.Critical))
        {
            if (_neverHealthy.Count < ServicesMax && state.ServiceInstances(name).Services.All(one => one.CreateIndex > seenIndex))
            {
                _neverHealthy.TryAdd(name, new Deployment(time.GetTimestamp()));
            }
        }
    }

    private void ForgetHealthy(StateSnapshot state)
    {
        foreach ((string name, Deployment deployment) in _neverHealthy)
        {
            IReadOnlyList<HealthRecord> instances = state.ServiceHealth(name).Instances;
            if (instances.Any(IsHealthy))
            {
                _neverHealthy.Remove(name);
            }
            else
            {
                deployment.GoneAt = instances.Count > 0 ? null : deployment.GoneAt ?? time.GetTimestamp();
            }
        }
    }

    private sealed record Deployment(long SeenAt)
    {
        /// <summary>Null while the service has an instance.</summary>
        public long? GoneAt { get; set; }
    }
}
