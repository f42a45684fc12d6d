using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Server.Overview;
using K8sConsul.Server.Reports;

namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>Whether the servers can write their Raft logs.</summary>
internal static class DiskCheck
{
    private const string FreeSpace = "Free space on the disk of the data directory, or enlarge it. Delete nothing below raft/.";

    public static PartStatus Run(Observations seen)
    {
        if (!seen.Cluster.HasValue)
        {
            return PartStatus.Unseen(seen.Cluster.Gap);
        }

        ClusterOverview cluster = seen.Cluster.Value;
        OverviewServer[] servers = [.. cluster.Servers.Where(static server => server.Disk is not null)];
        Severity severity = cluster.SpareVoters < 0 ? Severity.Down : Severity.Degraded;
        Gap? gap = Array.Find(servers, static server => server.Disk!.TotalBytes == 0) is { } unmeasured
            ? new Gap(GapKind.Failed, $"{unmeasured.Name} cannot measure its disk")
            : cluster.VitalsGap();
        string summary = servers.MinBy(static server => server.Disk!.FreeBytes) switch
        {
            null => gap is null ? "the data is in memory only" : string.Empty,
            { Disk.IsFull: true } fullest => $"full on {fullest.Name}",
            var fullest => $"at least {Phrases.Size(fullest.Disk!.FreeBytes)} free",
        };
        IEnumerable<Problem> problems = servers
            .Select(server => Judge(server.Name, server.Disk!, severity) is { } found ? found with { Nodes = [server.Name] } : null)
            .OfType<Problem>()
            .GroupBy(static problem => problem.Kind, StringComparer.Ordinal)
            .Select(static same => Join([.. same]));
        return new PartStatus(summary, [.. problems], gap);
    }

    /// <summary>All servers store the same data, so their disks often fill together.</summary>
    private static Problem Join(Problem[] same)
    {
        string[] nodes = [.. same.SelectMany(static problem => problem.Nodes)];
        string others = nodes.Length > 1 ? $" The same applies to {Phrases.List(nodes[1..])}." : string.Empty;
        return same[0] with { Symptom = same[0].Symptom + others, Nodes = nodes };
    }

    private static Problem? Judge(string server, DiskUsage disk, Severity severity)
    {
        string symptom = $"Server {server} cannot store writes.";
        string free = $"{Phrases.Size(disk.FreeBytes)} of {Phrases.Size(disk.TotalBytes)} are free.";
        if (disk.IsFull)
        {
            return new Problem("disk-full", severity, symptom, $"Its disk is full: {free}", FreeSpace + " The server resumes by itself.");
        }

        if (disk.IsStalled)
        {
            return new Problem(
                "disk-stalled",
                severity,
                symptom,
                "Its disk does not finish writes.",
                "Check the disk and the kernel's log on that machine.");
        }

        return disk.FreeBytes < new DiskSize(disk.TotalBytes, disk.FreeBytes).LowBytes
            ? new Problem(
                "disk-low", Severity.Degraded, $"Server {server} is low on disk space.", $"Its disk is nearly full: {free}", FreeSpace)
            : null;
    }
}
