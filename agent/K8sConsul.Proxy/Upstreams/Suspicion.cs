namespace K8sConsul.Proxy.Upstreams;

/// <summary>The evidence that an instance fails more calls than its siblings.</summary>
/// <remarks>
/// The score is Page's CUSUM test: the log-likelihood ratio of "it fails half of the calls that its siblings answer" against "it fails as
/// many as they do", summed since the sum was last zero. So a success takes back a part of the evidence, and never all of it.
/// The score cannot tell whether the siblings got the same requests. A failure is therefore confirmed only once a sibling has answered a
/// request of its kind.
/// </remarks>
internal sealed class Suspicion
{
    /// <summary>So many failures in a row suffice if the siblings have none, as in Envoy.</summary>
    public const int FailuresMin = 5;

    /// <summary>Siblings count as failing at least this share. Ejection then begins at a failure rate of about a quarter.</summary>
    private const double SiblingRateMin = 0.05;

    /// <summary>So many different requests hardly fail everywhere. A sibling's answer to any request then confirms them.</summary>
    private const int VariedKindsMin = 5;

    private static readonly double _successStep = Math.Log(2);
    private static readonly double _threshold = (FailuresMin - 0.01) * FailureStep(siblingRate: 0);

    /// <summary>The failures that are not confirmed yet. It has at most <see cref="VariedKindsMin"/> kinds.</summary>
    private List<(RequestKind Kind, int Count)>? _open;
    private double _score;
    private int _confirmed;

    public bool IsEmpty => _score == 0;

    public bool IsConclusive => _score >= _threshold && _confirmed >= FailuresMin;

    /// <param name="siblingRate">The share of their calls that the siblings fail.</param>
    public void AddFailure(RequestKind kind, double siblingRate)
    {
        Raise(_score + FailureStep(siblingRate));
        _open ??= [];
        int index = Math.Max(IndexOf(kind), _open.Count == VariedKindsMin ? 0 : -1);
        if (index < 0)
        {
            _open.Add((kind, 1));
        }
        else
        {
            _open[index] = (_open[index].Kind, Math.Min(_open[index].Count + 1, FailuresMin));
        }
    }

    /// <summary>Adds a call that a sibling would have answered in time. A success cancels it, so only a majority of them ejects.</summary>
    public void AddUnanswered()
    {
        Raise(_score + _successStep);
        Confirm(1);
    }

    /// <summary>Takes failures in a row as confirmed. Siblings may never get such requests, because of affinity or zones.</summary>
    public void ConfirmStreak(int failures, double siblingRate)
    {
        Raise(Math.Max(_score, failures * FailureStep(siblingRate)));
        Confirm(failures);
    }

    /// <summary>A sibling has answered a request of this kind.</summary>
    /// <returns>Whether that has confirmed a failure.</returns>
    public bool ConfirmKind(RequestKind kind)
    {
        if (_open is null)
        {
            return false;
        }

        int count = _open.Count;
        for (int i = count - 1; i >= 0; i--)
        {
            if (count == VariedKindsMin || _open[i].Kind == kind || _open[i].Kind == RequestKind.Any)
            {
                Confirm(_open[i].Count);
                _open.RemoveAt(i);
            }
        }

        return _open.Count < count;
    }

    public void AddSuccess()
    {
        if (_score > _successStep)
        {
            _score -= _successStep;
        }
        else
        {
            Clear();
        }
    }

    public void Clear()
    {
        _score = 0;
        _confirmed = 0;
        _open = null;
    }

    private static double FailureStep(double siblingRate)
    {
        double usual = Math.Clamp(siblingRate, SiblingRateMin, 1);
        return Math.Log((1 + usual) / 2 / usual);
    }

    /// <summary>The bound lets an instance that could not be ejected clear itself with a few dozen successes.</summary>
    private void Raise(double score) => _score = Math.Min(score, 1.5 * _threshold);

    private void Confirm(int failures) => _confirmed = Math.Min(_confirmed + failures, FailuresMin);

    private int IndexOf(RequestKind kind) => _open!.FindIndex(failures => failures.Kind == kind);
}
