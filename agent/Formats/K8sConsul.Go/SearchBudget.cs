namespace K8sConsul.Go;

/// <summary>
/// The steps that several searches may take together. A search is linear in its text, but a large pattern takes up to 100,000 steps for
/// each character. Threads may share a budget; it then loses some updates, which only makes it less exact.
/// </summary>
/// <param name="stepsMax">What it holds at first, and at most.</param>
/// <param name="exhausted">Creates the exception that a search throws when no step is left.</param>
public sealed class SearchBudget(long stepsMax, Func<Exception> exhausted)
{
    private long _spent;

    internal long StepsLeft => stepsMax - _spent;

    /// <summary>Gives back steps that were spent.</summary>
    public void Refill(long steps) => _spent = Math.Max(0, _spent - steps);

    internal void Spend(long steps)
    {
        long spent = _spent + steps;
        _spent = spent;
        if (spent > stepsMax)
        {
            throw exhausted();
        }
    }
}
