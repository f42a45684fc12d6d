namespace K8sConsul.Proxy.Upstreams;

/// <summary>The calls that callers have abandoned at an instance since its last response.</summary>
/// <remarks>
/// An abandoned call alone proves nothing, because it may be a long poll, or its caller may be impatient. It counts only once a sibling
/// has responded to the same kind of request in half the time.
/// </remarks>
/// <param name="since">When the first of them was abandoned. The instance may have responded until then.</param>
internal sealed class Silence(TimeSpan since)
{
    private const int CallsMax = 16;

    /// <summary>So many different requests are hardly all long polls. A sibling's response to any request then counts.</summary>
    private const int VariedKindsMin = 5;

    /// <summary>The latest of those that do not count yet.</summary>
    private readonly List<Call> _open = [];

    public TimeSpan Since => since;

    public long Abandoned { get; private set; }

    public int Counted { get; private set; }

    public void Add(Call call)
    {
        if (_open.Count == CallsMax)
        {
            _open.RemoveAt(0);
        }

        _open.Add(call);
        Abandoned++;
    }

    /// <summary>Counts a call that would have succeeded at the sibling that has just responded.</summary>
    /// <returns>Null if there is none.</returns>
    public Call? CountOne(Call response)
    {
        bool isVaried = _open.Count >= VariedKindsMin && _open.DistinctBy(static call => call.Kind).Count() >= VariedKindsMin;
        int index = _open.FindIndex(call => (isVaried || call.Kind == response.Kind) && call.Age > 2 * response.Age);
        if (index < 0)
        {
            return null;
        }

        Call counted = _open[index];
        _open.RemoveAt(index);
        Counted++;
        return counted;
    }

    /// <summary>Forgets the kinds of requests that a sibling has not answered either, although it is well.</summary>
    public void Excuse(Silence sibling)
    {
        if (_open.RemoveAll(call => sibling._open.Exists(other => other.Kind == call.Kind)) > 0)
        {
            Counted = 0;
        }
    }
}
