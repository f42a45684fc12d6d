using K8sConsul.Mesh;
using K8sConsul.Proxy.Configuration;

namespace K8sConsul.Proxy.Upstreams;

/// <summary>Chooses among backends by their records. It gives its <see cref="InstanceJudge"/> the time and a lock. Thread-safe.</summary>
/// <param name="announce">Is called outside the lock.</param>
internal sealed class LoadBalancer<T>(
    OutlierPolicy outliers, TimeProvider time, Random random, Action<LoadBalancer<T>, InstanceChange> announce)
    where T : Backend
{
    private const int ChoicesMax = 100;

    private readonly Lock _lock = new();
    private readonly long _started = time.GetTimestamp();
    private readonly List<T> _candidates = [];
    private readonly InstanceJudge _judge = new(outliers, random);
    private readonly bool _isAutomatic = outliers.IsAutomatic;
    private T[] _backends = [];
    private ZonePreference? _zones;

    /// <summary>It has let another backend go first, and has the next turn of round robin.</summary>
    private T? _deferred;

    /// <inheritdoc cref="InstanceJudge.HasSuspects"/>
    public bool HasSuspects => _judge.HasSuspects;

    private TimeSpan Now => time.GetElapsedTime(_started);

    /// <summary>Policies that do not see the load move calls only to where there is room, and never against a user's settings.</summary>
    private bool FollowsShares => _isAutomatic && _judge.HasRoom;

    /// <param name="zones">Null treats all backends alike, wherever they are.</param>
    public void Update(IReadOnlyList<(T Backend, int Weight)> backends, ZonePreference? zones = null)
    {
        TimeSpan now = Now;
        lock (_lock)
        {
            _zones = zones;
            foreach ((T backend, int weight) in backends)
            {
                backend.Weight = weight;
            }

            // Shuffled, so that the proxies of a service do not all start with the same backend.
            _backends = [.. backends.Select(static pair => pair.Backend)];
            random.Shuffle(_backends);
            _judge.Update([.. _backends], now);
        }
    }

    /// <summary>A result must be passed to <see cref="Release"/>.</summary>
    public T? Pick(LoadBalancerConfig? config, ulong? hash, List<T>? excluded, bool includeEjected)
    {
        TimeSpan now = Now;
        T? chosen = null;
        lock (_lock)
        {
            _judge.NoteCall(now);
            _candidates.Clear();
            foreach (T backend in _backends)
            {
                if ((includeEjected || _judge.IsEligible(backend, now)) && excluded?.Contains(backend) != true)
                {
                    _candidates.Add(backend);
                }
            }

            if (_candidates.Count > 0)
            {
                chosen = Choose(config, hash, now);
                chosen.Active++;
                _judge.NoteChosen(chosen, now);
            }
        }

        AnnounceChanges();
        return chosen;
    }

    public void Release(T backend)
    {
        lock (_lock)
        {
            backend.Active--;
        }
    }

    /// <param name="call">Null if the balancer had no suspects when the call ended.</param>
    public void NoteAnswer(T backend, Call? call)
    {
        lock (_lock)
        {
            if (call is { } described)
            {
                _judge.NoteAnswer(backend, described, Now);
            }
            else
            {
                InstanceJudge.NoteAnswer(backend);
            }
        }

        AnnounceChanges();
    }

    public void NoteRefusal(T backend)
    {
        lock (_lock)
        {
            InstanceJudge.NoteRefusal(backend, Now);
        }
    }

    /// <param name="hasResponded">Otherwise the call's age is a lower bound of the backend's latency.</param>
    public void NoteFailure(T backend, Call call, string cause, bool hasResponded = false)
    {
        lock (_lock)
        {
            TimeSpan now = Now;
            backend.Record.Latency = backend.Record.Latency.WithFailure(hasResponded ? TimeSpan.Zero : call.Age, now);
            _judge.NoteFailure(backend, call, cause, now);

            // As for abandoned calls: a request that fails everywhere may be in step with round robin.
            backend.DefersTurn |= ++backend.Failures % 2 == 0;
        }

        AnnounceChanges();
    }

    /// <summary>Notes a call whose caller has stopped waiting before a response began.</summary>
    public void NoteAbandoned(T backend, Call call)
    {
        lock (_lock)
        {
            // A caller that alternates between long polls and quick calls would give one of two backends all the polls, and no call
            // that clears it. A deferred turn gives the backend another call of that cycle, and changes no share.
            backend.DefersTurn |= _judge.NoteAbandoned(backend, call, Now) == 2;
        }
    }

    /// <summary>Notes the beginning of a response. Only the policy <c>peak_ewma</c> and <see cref="HasSuspects"/> need that.</summary>
    public void NoteResponse(T backend, Call call)
    {
        lock (_lock)
        {
            _judge.NoteResponse(backend, call, Now);
        }

        AnnounceChanges();
    }

    public InstanceState[] Inspect()
    {
        TimeSpan now = Now;
        lock (_lock)
        {
            return Array.ConvertAll(_backends, backend => StateOf(backend, now));
        }
    }

    private static InstanceState StateOf(T backend, TimeSpan now)
    {
        InstanceRecord record = backend.Record;
        TimeSpan ejectedFor = record.IsEjected(now) ? record.Ejection!.End - now : TimeSpan.Zero;
        double? successRate = record.Counts.Total >= 0.5 ? record.Counts.SuccessRate : null;
        bool isFailing = record.IsEjected(now) || record.RetainedUntil > now;
        return new InstanceState(backend, backend.Active, successRate, ejectedFor, isFailing ? record.Cause : string.Empty);
    }

    private static double WeightOf(T backend, bool followsShares) => followsShares ? backend.Weight * backend.Record.Share : backend.Weight;

    /// <summary>The thread that has caused a change sees it without the lock, so none is left behind.</summary>
    private void AnnounceChanges()
    {
        if (_judge.Changes.Count == 0)
        {
            return;
        }

        InstanceChange[] changes;
        lock (_lock)
        {
            changes = [.. _judge.Changes];
            _judge.Changes.Clear();
        }

        foreach (InstanceChange change in changes)
        {
            announce(this, change);
        }
    }

    private T Choose(LoadBalancerConfig? config, ulong? hash, TimeSpan now)
    {
        _zones?.Narrow(_candidates, hash is { } point ? RequestHash.Mix(point) / (double)ulong.MaxValue : random.NextDouble());
        return config switch
        {
            { Policy: "least_request" } => LeastRequest(config.LeastRequestConfig?.ChoiceCount ?? 0),
            { Policy: LoadBalancerPolicies.PeakEwma } => Fastest(now),

            // A key stays with its backend until that is ejected.
            { Policy: "random" } or { IsHashBased: true } when hash is { } key => Rendezvous(key, followsShares: false),
            { Policy: "random" } or { IsHashBased: true } => Rendezvous((ulong)random.NextInt64(), FollowsShares),
            _ => RoundRobin(),
        };
    }

    private T RoundRobin()
    {
        if (_deferred is { } deferred)
        {
            _deferred = null;
            return _candidates.Contains(deferred) ? deferred : TakeTurn();
        }

        T next = TakeTurn();
        if (!next.DefersTurn)
        {
            return next;
        }

        next.DefersTurn = false;
        _deferred = next;
        return TakeTurn();
    }

    /// <summary>Smooth weighted round robin: the turns of a heavy backend are spread out.</summary>
    private T TakeTurn()
    {
        T best = _candidates[0];
        bool followsShares = FollowsShares;
        double total = 0;
        foreach (T backend in _candidates)
        {
            double weight = WeightOf(backend, followsShares);
            total += weight;
            backend.Credit += weight;
            best = backend.Credit > best.Credit ? backend : best;
        }

        best.Credit -= total;
        return best;
    }

    /// <summary>A backend that fails or refuses at once has no open calls, so its lost share counts as load.</summary>
    private T LeastRequest(int choices) => Enumerable.Range(0, Math.Clamp(choices, 2, ChoicesMax))
        .Select(_ => Rendezvous((ulong)random.NextInt64(), followsShares: true))
        .MinBy(static backend => (backend.Active + 1 - backend.Record.Share) / WeightOf(backend, followsShares: true))!;

    /// <summary>
    /// Of two random backends, the one with the lower product of latency and load. Without two latencies, or in an overload, only
    /// load counts.
    /// </summary>
    private T Fastest(TimeSpan now)
    {
        int index = random.Next(_candidates.Count);
        T first = _candidates[index];
        T second = _candidates[(index + 1 + random.Next(Math.Max(_candidates.Count - 1, 1))) % _candidates.Count];
        bool areKnown = HasLatency(first.Record) && HasLatency(second.Record) && !_judge.IsOverloaded;
        return CostOf(second) < CostOf(first) ? second : first;

        // The failures of an ejected backend have raised its latency so far that it would never get its probe.
        static bool HasLatency(InstanceRecord record) => record is { Latency.IsKnown: true, Ejection: null };

        // A latency includes the failures. With its share on top, a repaired backend would get too few calls to regain that share.
        double CostOf(T backend) =>
            (areKnown ? backend.Record.Latency.EstimateAt(now) : 1) * (backend.Active + 1) / WeightOf(backend, followsShares: !areKnown);
    }

    /// <summary>Weighted rendezvous hashing: all proxies agree, and a backend that leaves moves only its own keys.</summary>
    private T Rendezvous(ulong key, bool followsShares) => _candidates.MaxBy(backend =>
        Math.Log(RequestHash.Mix(key ^ backend.Hash) / (double)ulong.MaxValue) / WeightOf(backend, followsShares))!;
}
