namespace K8sConsul.Server.Assessments;

/// <summary>When agents report to the leader, and when it misses them.</summary>
public static class ReportSchedule
{
    /// <summary>The name of the agent's node follows.</summary>
    public const string Path = "/v1/internal/reports/";

    public const int BodyBytesMax = 1024 * 1024;

    /// <summary>The interval grows with the cluster, so that the leader gets about this many reports in a second.</summary>
    private const int ReportsPerSecond = 125;

    /// <summary>How long an agent has for its first report to a new leader, or after it has joined.</summary>
    public static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(60);

    /// <summary>How long an agent waits for the leader's response.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public static readonly TimeSpan IntervalMin = TimeSpan.FromSeconds(10);

    /// <summary>With one <see cref="Timeout"/> it is still below <see cref="SettlingTime"/>.</summary>
    public static readonly TimeSpan IntervalMax = TimeSpan.FromSeconds(40);

    private static readonly Version _firstRelease = new(2, 2);

    /// <param name="release">An agent's gossip tag, which may have a suffix such as <c>-rc1</c>.</param>
    public static bool IsKnownTo(string release) => Version.TryParse(release.Split('-')[0], out Version? found) && found >= _firstRelease;

    public static TimeSpan IntervalFor(int members) => Clamp(TimeSpan.FromSeconds(members / ReportsPerSecond));

    public static TimeSpan Clamp(TimeSpan interval) =>
        TimeSpan.FromTicks(Math.Clamp(interval.Ticks, IntervalMin.Ticks, IntervalMax.Ticks));

    /// <summary>How long a report counts. One lost report does not make an agent silent.</summary>
    public static TimeSpan LifetimeFor(TimeSpan interval) => (2 * interval) + Timeout;
}
