namespace K8sConsul.Contracts.Watches;

/// <summary>How far a watch has come: which answers are news, and when to ask again after a failure. Pure.</summary>
/// <param name="decidesByIndex">For events. Their answer is what follows the last index, so it becomes empty at each timeout.</param>
internal sealed class WatchProgress(bool decidesByIndex = false)
{
    private static readonly TimeSpan RetryBase = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RetryMax = TimeSpan.FromMinutes(3);

    /// <summary>Replaced after a failure: what comes next is told whatever it is, as by 1.8.7.</summary>
    private ChangeDetector<byte[]> _answers = NewDetector();

    private int _failures;

    /// <summary>To wait from; 0 asks for an answer at once.</summary>
    public ulong Index { get; private set; }

    /// <summary>Notes an answer, and compares it with the one that was told last.</summary>
    /// <param name="index">Of the answer.</param>
    /// <param name="answer">As it is told.</param>
    /// <param name="isReset">See <see cref="KeyUpdate.IsReset"/>.</param>
    public ResultChange Compare(ulong index, byte[] answer, bool isReset = false)
    {
        bool hasMoved = !_answers.HasResult || index != Index;
        Advance(index);
        ResultChange change = _answers.Compare(index, answer, isReset);
        if (!decidesByIndex)
        {
            return change;
        }

        return hasMoved && change != ResultChange.None ? ResultChange.Changed : ResultChange.None;
    }

    /// <summary>Notes an answer that needs no comparison.</summary>
    public void Advance(ulong index)
    {
        _failures = 0;
        Index = index;
    }

    /// <returns>How long to wait before the next try.</returns>
    public TimeSpan Fail()
    {
        _failures++;
        _answers = NewDetector();
        Index = 0;
        TimeSpan pause = RetryBase * Math.Pow(_failures, 2);
        return pause < RetryMax ? pause : RetryMax;
    }

    private static ChangeDetector<byte[]> NewDetector() => new(static json => json);
}
