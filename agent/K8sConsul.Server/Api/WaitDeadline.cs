namespace K8sConsul.Api;

/// <summary>When the wait of a blocking query ends. It is fixed when the query arrives, and holds for every repeat and forward.</summary>
/// <param name="requested">The caller's <c>wait</c>; not positive if it has none. Only the agent that blocks applies its limits.</param>
internal sealed class WaitDeadline(TimeSpan requested, TimeProvider time)
{
    private static readonly TimeSpan _negligibleWait = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// The receiver's default is unknown here, so the rest of it cannot be computed. A query without <c>wait</c> that has waited this long
    /// is passed on with this wait, and returns early. The caller's next query gets the whole default again.
    /// </summary>
    private static readonly TimeSpan _shortWait = TimeSpan.FromSeconds(1);

    private readonly long _began = time.GetTimestamp();

    public TimeSpan Elapsed => time.GetElapsedTime(_began);

    /// <returns>The <c>wait</c> for another agent; null if the query keeps its parameters.</returns>
    public TimeSpan? WaitToForward()
    {
        TimeSpan elapsed = Elapsed;
        if (requested <= TimeSpan.Zero)
        {
            return elapsed < _shortWait ? null : _shortWait;
        }

        // At least one millisecond, because a wait of zero means the default.
        double milliseconds = Math.Max(Math.Ceiling((requested - elapsed).TotalMilliseconds), 1);
        return elapsed < _negligibleWait ? null : TimeSpan.FromMilliseconds(milliseconds);
    }
}
