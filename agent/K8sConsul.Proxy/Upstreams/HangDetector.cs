namespace K8sConsul.Proxy.Upstreams;

/// <summary>Finds the backends that hang, from the calls that their callers abandon. Guarded by the lock of its load balancer.</summary>
/// <remarks>
/// An abandoned call alone proves nothing, because it may be a long poll, or its caller may be impatient. It counts only once a sibling
/// has responded to the same kind of request in half the time. Any response of the backend itself clears it.
/// </remarks>
/// <param name="failuresMax">How many calls must count.</param>
internal sealed class HangDetector<T>(int failuresMax)
    where T : Backend
{
    private const int CallsMax = 16;

    /// <summary>So many different requests are hardly all long polls. A sibling's response to any request then counts.</summary>
    private const int VariedKindsMin = 5;

    /// <summary>A pause of the garbage collector must not eject a busy backend.</summary>
    private static readonly TimeSpan _silenceMin = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan _memory = TimeSpan.FromMinutes(10);

    private readonly Dictionary<T, Silence> _silences = [];

    public bool HasSuspects => _silences.Count > 0;

    /// <returns>How many calls have been abandoned since the backend's last response.</returns>
    public long NoteAbandoned(T backend, RequestKind kind, TimeSpan waited, TimeSpan now)
    {
        if (!_silences.TryGetValue(backend, out Silence? silence))
        {
            silence = new Silence(now);
            _silences.Add(backend, silence);
        }

        if (silence.Calls.Count == CallsMax)
        {
            silence.Calls.RemoveAt(0);
        }

        silence.Calls.Add((kind, waited));
        silence.LastCallAt = now;
        return ++silence.Abandoned;
    }

    /// <returns>Another backend, if this response shows that it hangs.</returns>
    public T? NoteResponse(T backend, RequestKind kind, TimeSpan latency, TimeSpan now)
    {
        _silences.Remove(backend, out Silence? own);
        foreach ((T other, Silence silence) in _silences)
        {
            if (own is null)
            {
                silence.CountOne(kind, latency);
            }
            else
            {
                silence.Excuse(own);
            }

            if (now - silence.LastCallAt > _memory)
            {
                _silences.Remove(other);
            }
            else if (silence.Counted >= failuresMax && now - silence.Since >= _silenceMin)
            {
                _silences.Remove(other);
                return other;
            }
        }

        return null;
    }

    /// <summary>Forgets all backends but these.</summary>
    public void Retain(T[] backends)
    {
        foreach (T gone in _silences.Count > 0 ? _silences.Keys.Except(backends).ToArray() : [])
        {
            _silences.Remove(gone);
        }
    }

    /// <summary>The abandoned calls of a backend since its last response.</summary>
    /// <param name="since">When the first of them was abandoned. The backend may have responded until then.</param>
    private sealed class Silence(TimeSpan since)
    {
        public TimeSpan Since => since;

        public TimeSpan LastCallAt { get; set; }

        public long Abandoned { get; set; }

        /// <summary>The latest of those that do not count yet.</summary>
        public List<(RequestKind Kind, TimeSpan Waited)> Calls { get; } = [];

        public int Counted { get; private set; }

        /// <summary>Counts a call that would have succeeded at the sibling that has just responded.</summary>
        public void CountOne(RequestKind kind, TimeSpan latency)
        {
            bool isVaried = Calls.Count >= VariedKindsMin && Calls.DistinctBy(static call => call.Kind).Count() >= VariedKindsMin;
            int index = Calls.FindIndex(call => (isVaried || call.Kind == kind) && call.Waited > 2 * latency);
            if (index >= 0)
            {
                Calls.RemoveAt(index);
                Counted++;
            }
        }

        /// <summary>Forgets the kinds of requests that a sibling has not answered either, although it is well.</summary>
        public void Excuse(Silence sibling)
        {
            if (Calls.RemoveAll(call => sibling.Calls.Exists(other => other.Kind == call.Kind)) > 0)
            {
                Counted = 0;
            }
        }
    }
}
