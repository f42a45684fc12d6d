namespace K8sConsul.Api;

/// <summary>Bounds of blocking queries: <c>default_query_time</c> and <c>max_query_time</c>.</summary>
public sealed record ReadLimits(TimeSpan DefaultQueryTime, TimeSpan MaxQueryTime)
{
    /// <summary>How long a blocking query waits: the requested time, or the default if there is none, and at most the maximum.</summary>
    public TimeSpan WaitOf(in ReadOptions options)
    {
        TimeSpan wait = options.Wait <= TimeSpan.Zero ? DefaultQueryTime : options.Wait;
        return wait > MaxQueryTime ? MaxQueryTime : wait;
    }
}
