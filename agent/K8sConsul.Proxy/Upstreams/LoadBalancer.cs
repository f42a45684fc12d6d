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
    private T[] _backends = [];
    private ZonePreference? _zones;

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

    /// <returns>For how long this result has ejected the backend; null if it has not.</returns>
    public TimeSpan? Report(T backend, bool failed)
    {
        lock (_lock)
        {
            backend.ConsecutiveFailures = failed ? backend.ConsecutiveFailures + 1 : 0;
            if (backend.ConsecutiveFailures < outliers.FailuresMax)
            {
                return null;
            }

            TimeSpan now = Now;
            return TryEject(backend, now) ? backend.EjectedUntil - now : null;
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

    /// <summary>Smooth weighted round robin: the turns of a heavy backend are spread out.</summary>
    private T RoundRobin()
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

    /// <summary>Weighted rendezvous hashing: all proxies agree, and a backend that leaves moves only its own keys.</summary>
    private T Rendezvous(ulong key) =>
        _candidates.MaxBy(backend => Math.Log(RequestHash.Mix(key ^ backend.Hash) / (double)ulong.MaxValue) / backend.Weight)!;
}
