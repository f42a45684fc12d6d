using K8sConsul.Clustering.Identity;

namespace K8sConsul.Clustering.Bootstrap;

/// <summary>What a server can tell an empty server that would found a cluster alone.</summary>
public enum FoundingState
{
    /// <summary>Its log is empty, and it will not found a cluster alone.</summary>
    Empty,

    /// <summary>Its log is empty, and it will found a cluster unless it finds one.</summary>
    Looking,

    /// <summary>It has a Raft configuration, or has decided to write one. The cluster need not have a leader.</summary>
    HasCluster,
}

/// <param name="KnownServers">The live servers in its view of the pool. Null if it does not say, as releases before 2.3 do not.</param>
public sealed record FoundingReport(FoundingState State, IReadOnlyList<string>? KnownServers)
{
    public static FoundingReport Of(PeerReport peer)
    {
        if (peer.Addresses.Count > 0 || peer.IsFounding)
        {
            return new FoundingReport(FoundingState.HasCluster, KnownServers: null);
        }

        // A server that reports its view is in that view itself.
        IReadOnlyList<string>? known = peer.KnownServers.Count > 0 ? peer.KnownServers : null;
        return new FoundingReport(peer.IsLooking ? FoundingState.Looking : FoundingState.Empty, known);
    }
}

public enum FoundingStep
{
    /// <summary>Ask the servers again.</summary>
    Wait,

    /// <summary>Write a Raft configuration that has only this server.</summary>
    Found,

    /// <summary>Wait to be added to the cluster of another server.</summary>
    Join,
}

/// <param name="Reason">For the log; empty for <see cref="FoundingStep.Found"/>.</param>
public readonly record struct FoundingDecision(FoundingStep Step, string Reason);

/// <summary>Decides whether an empty server founds a cluster alone. Of several such servers in one gossip pool, exactly one does.</summary>
/// <remarks>
/// Among servers that are looking, the one with the lowest name founds the cluster. Gossip is not symmetric at every moment, so a report
/// counts only if its sender knows this server, and knows no server that this one does not. The sender then cannot found a cluster without
/// asking this server, and two servers that have joined the same third one cannot miss each other.
/// A server must not report between reading its view of the pool for a decision and acting on <see cref="FoundingStep.Found"/>.
/// </remarks>
public static class FoundingRule
{
    /// <param name="servers">The names of the live servers of the datacenter, in this server's present view of the pool.</param>
    /// <param name="reports">By name. A server that did not respond has none.</param>
    /// <param name="hasSearched">Whether the attempt to reach the join addresses has ended.</param>
    public static FoundingDecision Decide(
        string self, IReadOnlyList<string> servers, IReadOnlyDictionary<string, FoundingReport> reports, bool hasSearched)
    {
        string[] others = [.. servers.Where(name => !string.Equals(name, self, StringComparison.Ordinal)).Order(StringComparer.Ordinal)];
        if (Array.Find(others, name => reports.GetValueOrDefault(name)?.State == FoundingState.HasCluster) is { } member)
        {
            return new FoundingDecision(FoundingStep.Join, $"{member} has a cluster");
        }

        if (!hasSearched)
        {
            return new FoundingDecision(FoundingStep.Wait, "the join addresses are being tried");
        }

        if (!servers.Contains(self, StringComparer.Ordinal))
        {
            return new FoundingDecision(FoundingStep.Wait, "this server is not a live member of the pool");
        }

        foreach (string other in others)
        {
            if (FindObstacle(self, servers, other, reports.GetValueOrDefault(other)) is { } obstacle)
            {
                return new FoundingDecision(FoundingStep.Wait, obstacle);
            }
        }

        return new FoundingDecision(FoundingStep.Found, string.Empty);
    }

    private static string? FindObstacle(string self, IReadOnlyList<string> servers, string other, FoundingReport? report)
    {
        if (report is null)
        {
            return $"{other} has not responded, and may have a cluster";
        }

        if (report.State == FoundingState.Looking && string.CompareOrdinal(other, self) < 0)
        {
            return $"{other} is looking for a cluster too, and has precedence";
        }

        if (report.KnownServers is not { } known)
        {
            return null;
        }

        if (!known.Contains(self, StringComparer.Ordinal))
        {
            return $"{other} does not know this server yet";
        }

        return known.Except(servers, StringComparer.Ordinal).FirstOrDefault() is { } unknown
            ? $"{other} knows the server {unknown}, which this server does not know yet"
            : null;
    }
}
