using K8sConsul.Mesh;
using K8sConsul.Proxy.Configuration;

namespace K8sConsul.Proxy.Upstreams;

/// <summary>Chooses among backends, and ejects those that keep failing.</summary>
internal sealed class LoadBalancer<T>(OutlierPolicy outliers, TimeProvider time, Random random)
    where T : Backend
{
    private const int EjectionMultiplierMax = 10;
    private const int ChoicesMax = 100;

    private readonly Lock _lock = new();
    private readonly long _started = time.GetTimestamp();
    private readonly List<T> _candidates = [];
    private readonly HangDetector<T> _hangs = new(outliers.FailuresMax);
    private T[] _backends = [];
    private ZonePreference? _zones;

    /// <summary>It has let another backend go first, and has the next turn of round robin.</summary>
    private T? _deferred;

    /// <summary>Whether a backend has left calls unanswered, so that responses must be noted. It may be read without the lock.</summary>
    public bool HasSuspects => _hangs.HasSuspects;

    private TimeSpan Now => time.GetElapsedTime(_started);

    /// <param name="zones">Null treats all backends alike, wherever they are.</param>
    public void Update(IReadOnlyList<(T Backend, int Weight)> backends, ZonePreference? zones = null)
    {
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
            _hangs.Retain(_backends);
        }
    }

    /// <summary>A result must be passed to <see cref="Release"/>.</summary>
    public T? Pick(LoadBalancerConfig? config, ulong? hash, List<T>? excluded, bool includeEjected)
    {
        TimeSpan now = Now;
        lock (_lock)
        {
            _candidates.Clear();
            foreach (T backend in _backends)
            {
                if ((includeEjected || backend.EjectedUntil <= now) && excluded?.Contains(backend) != true)
                {
                    _candidates.Add(backend);
                }
            }

            if (_candidates.Count == 0)
            {
                return null;
            }

            _zones?.Narrow(_candidates, hash is { } key ? RequestHash.Mix(key) / (double)ulong.MaxValue : random.NextDouble());
            T chosen = config switch
            {
                { Policy: "least_request" } => LeastRequest(config.LeastRequestConfig?.ChoiceCount ?? 0),
                { Policy: LoadBalancerPolicies.PeakEwma } => Fastest(now),
                { Policy: "random" } or { IsHashBased: true } => Rendezvous(hash ?? (ulong)random.NextInt64()),
                _ => RoundRobin(),
            };
            chosen.Active++;
            return chosen;
        }
    }

    public void Release(T backend)
    {
        lock (_lock)
        {
            backend.Active--;
        }
    }

    /// <param name="waited">For the response that a failed call did not get.</param>
    /// <returns>For how long this result has ejected the backend; null if it has not.</returns>
    public TimeSpan? Report(T backend, bool failed, TimeSpan waited = default)
    {
        lock (_lock)
        {
            if (!failed)
            {
                backend.ConsecutiveFailures = 0;
                return null;
            }

            TimeSpan now = Now;
            backend.Latency = backend.Latency.WithFailure(waited, now);
            backend.ConsecutiveFailures++;
            return backend.ConsecutiveFailures >= outliers.FailuresMax && TryEject(backend, now) ? backend.EjectedUntil - now : null;
        }
    }

    /// <summary>Notes a call whose caller has stopped waiting before a response began.</summary>
    public void NoteAbandoned(T backend, RequestKind kind, TimeSpan waited)
    {
        TimeSpan now = Now;
        lock (_lock)
        {
            backend.Latency = backend.Latency.WithoutResponse(waited, now);
            long abandoned = _hangs.NoteAbandoned(backend, kind, waited, now);

            // A caller that alternates between long polls and quick calls would give one of two backends all the polls, and no call
            // that clears it. A deferred turn gives the backend another call of that cycle, and changes no share.
            backend.DefersTurn |= abandoned == 2;
        }
    }

    /// <summary>Notes the beginning of a response. Only the policy <c>peak_ewma</c> and <see cref="HasSuspects"/> need that.</summary>
    /// <returns>Another backend that this response has shown to hang, and for how long it is ejected. Null if there is none.</returns>
    public (T Backend, TimeSpan Duration)? NoteResponse(T backend, RequestKind kind, TimeSpan latency)
    {
        TimeSpan now = Now;
        lock (_lock)
        {
            backend.Latency = backend.Latency.WithResponse(latency, now);
            return _hangs.NoteResponse(backend, kind, latency, now) is { } hanging && TryEject(hanging, now)
                ? (hanging, hanging.EjectedUntil - now)
                : null;
        }
    }

    /// <summary>The state of each backend, for the admin port. <c>EjectedFor</c> is zero for a backend that is in service.</summary>
    public (T Backend, int Active, TimeSpan EjectedFor)[] Inspect()
    {
        TimeSpan now = Now;
        lock (_lock)
        {
            return Array.ConvertAll(
                _backends, backend => (backend, backend.Active, backend.EjectedUntil > now ? backend.EjectedUntil - now : TimeSpan.Zero));
        }
    }

    private bool TryEject(T backend, TimeSpan now)
    {
        backend.ConsecutiveFailures = 0;
        int ejected = _backends.Count(other => other.EjectedUntil > now);
        bool hasRoom = ejected * 100L < (long)outliers.EjectedPercentMax * _backends.Length;
        if (backend.EjectedUntil > now || !hasRoom || random.Next(100) >= outliers.EnforcingPercent)
        {
            return false;
        }

        int forgiven = (int)Math.Min((now - backend.EjectedUntil) / outliers.Interval, backend.Ejections);
        backend.Ejections = Math.Min(backend.Ejections - forgiven + 1, EjectionMultiplierMax);
        backend.EjectedUntil = now + (outliers.BaseEjectionTime * backend.Ejections);
        return true;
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
        long total = 0;
        foreach (T backend in _candidates)
        {
            total += backend.Weight;
            backend.Credit += backend.Weight;
            best = backend.Credit > best.Credit ? backend : best;
        }

        best.Credit -= total;
        return best;
    }

    private T LeastRequest(int choices) => Enumerable.Range(0, Math.Clamp(choices, 2, ChoicesMax))
        .Select(_ => Rendezvous((ulong)random.NextInt64()))
        .MinBy(static backend => (double)backend.Active / backend.Weight)!;

    /// <summary>
    /// Of two random backends, the one with the lower product of latency and load. Without two latencies, only load counts.
    /// </summary>
    private T Fastest(TimeSpan now)
    {
        int index = random.Next(_candidates.Count);
        T first = _candidates[index];
        T second = _candidates[(index + 1 + random.Next(Math.Max(_candidates.Count - 1, 1))) % _candidates.Count];
        bool areKnown = first.Latency.IsKnown && second.Latency.IsKnown;
        return CostOf(second) < CostOf(first) ? second : first;

        double CostOf(T backend) => (areKnown ? backend.Latency.EstimateAt(now) : 1) * (backend.Active + 1) / backend.Weight;
    }

    /// <summary>Weighted rendezvous hashing: all proxies agree, and a backend that leaves moves only its own keys.</summary>
    private T Rendezvous(ulong key) =>
        _candidates.MaxBy(backend => Math.Log(RequestHash.Mix(key ^ backend.Hash) / (double)ulong.MaxValue) / backend.Weight)!;
}
