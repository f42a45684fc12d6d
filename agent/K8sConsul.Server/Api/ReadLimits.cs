namespace K8sConsul.Api;

/// <summary>Bounds of blocking queries: <c>default_query_time</c> and <c>max_query_time</c>.</summary>
public sealed record ReadLimits(TimeSpan DefaultQueryTime, TimeSpan MaxQueryTime)
{
    /// <summary>How much longer a blocking query may wait. The time since <see cref="ApiRequest.BeginWait"/> is deducted.</summary>
    /// <exception cref="ApiRefusedException">A parameter is invalid.</exception>
    public TimeSpan WaitOf(ApiRequest request)
    {
        TimeSpan left = Bound(ReadOptions.Parse(request).Wait) - request.Waited;
        return left > TimeSpan.Zero ? left : TimeSpan.Zero;
    }

    /// <summary>The whole wait: the requested time, or the default if there is none, and at most the maximum.</summary>
    private TimeSpan Bound(TimeSpan requested)
    {
        TimeSpan wait = requested <= TimeSpan.Zero ? DefaultQueryTime : requested;
        return wait > MaxQueryTime ? MaxQueryTime : wait;
    }
}
