using K8sConsul.Outcomes;

namespace K8sConsul.Proxy.Tests.Reports;

/// <summary>What a data plane would report, as text.</summary>
internal static class Boards
{
    /// <summary>Each row has its counts in the order of <see cref="CallOutcome"/>.</summary>
    public static string[] Traffic(this DataPlane plane) =>
    [
        .. plane.Jobs.Read().Traffic
            .Select(static row => $"{TextOf(row.Key)}: {row.Succeeded} {row.ApplicationErrors} {row.Denied} {row.Failed}")
            .Order(StringComparer.Ordinal),
    ];

    /// <summary>The jobs that can make the datacenter degraded.</summary>
    public static string[] Failures(this DataPlane plane) =>
        [.. plane.Jobs.Read().Jobs.Where(static job => !job.Minor).Select(static job => $"{job.Name} [{job.Subject}] {job.Error}")];

    private static string TextOf(TrafficKey key)
    {
        string[] parts = [key.Inbound ? "in" : "out", $"{key.Source}>{key.Destination}", key.Route, key.Target, key.Subset];
        return string.Join(' ', parts.Where(static part => part.Length > 0));
    }
}
