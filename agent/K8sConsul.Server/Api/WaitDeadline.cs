namespace K8sConsul.Api;

/// <summary>When the wait of a blocking query ends. It is fixed when the query arrives, and holds for every repeat and forward.</summary>
/// <param name="wait">The whole wait, without jitter.</param>
internal sealed class WaitDeadline(TimeSpan wait, TimeProvider time)
{
    private readonly long _began = time.GetTimestamp();

    public TimeSpan Elapsed => time.GetElapsedTime(_began);

    /// <summary>In whole milliseconds, and at least one, because a wait of zero means the default.</summary>
    public TimeSpan Remaining => TimeSpan.FromMilliseconds(Math.Max(Math.Ceiling((wait - Elapsed).TotalMilliseconds), 1));
}
