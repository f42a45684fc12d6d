namespace K8sConsul.Agent.Watches;

/// <summary>
/// Whether a watch fails at present. A read that works again may block for minutes, so a watch counts as failing until its retry has
/// had time to fail too.
/// </summary>
internal sealed class WatchTrouble(TimeProvider time)
{
    /// <summary>Longer than a request waits for a leader.</summary>
    private static readonly TimeSpan _retryTime = TimeSpan.FromSeconds(10);

    private volatile Failure? _last;

    /// <summary>Null if the watch works.</summary>
    public string? Error => _last is { } last && (last.Pause is null || time.GetElapsedTime(last.Time) < last.Pause + _retryTime)
        ? last.Error
        : null;

    /// <param name="pause">Until the retry; null if the watch has ended.</param>
    public void Failed(string error, TimeSpan? pause) => _last = new Failure(error, time.GetTimestamp(), pause);

    public void Succeeded() => _last = null;

    private sealed record Failure(string Error, long Time, TimeSpan? Pause);
}
