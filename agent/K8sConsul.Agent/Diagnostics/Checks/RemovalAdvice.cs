using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Server.Overview;

namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>
/// How to remove a machine that is gone. An agent that has restarted does not know such a member, and before 2.3
/// <c>consul force-leave</c> works only for one that gossip knows. Each text continues a sentence.
/// </summary>
internal static class RemovalAdvice
{
    private static readonly Version _firstWithoutGossip = new(2, 3);

    public static string ForAgent(string name, Observations seen)
    {
        if (IsKnownEverywhere(name, seen) || NeedsNoGossip(seen))
        {
            return ForceLeave(name);
        }

        return IsKnownToServers(name, seen) || RemovesWithoutGossip(seen.LeaderStatus().Value?.Release)
            ? ForceLeave(name) + " on the leader"
            : "wait until the leader has removed its node";
    }

    /// <summary>The removal of a peer by its ID works with every release, but leaves the server's node in the catalog.</summary>
    public static string ForServer(OverviewServer server, Observations seen)
    {
        bool hasName = server.Name != server.Id;
        return IsKnownEverywhere(server.Name, seen) || (hasName && NeedsNoGossip(seen))
            ? ForceLeave(server.Name)
            : $"run \"consul operator raft remove-peer -id={server.Id}\"";
    }

    private static string ForceLeave(string name) => $"run \"consul force-leave {name}\"";

    private static bool IsKnownToServers(string name, Observations seen) =>
        seen.Members().Value?.Exists(member => member.Name == name) == true;

    private static bool IsKnownEverywhere(string name, Observations seen) =>
        IsKnownToServers(name, seen) && seen.AgentMembers.Value?.Exists(member => member.Name == name) == true;

    /// <summary>The agent may send its request to the leader through any server.</summary>
    private static bool NeedsNoGossip(Observations seen) =>
        RemovesWithoutGossip(seen.Agent.Value?.Release)
        && seen.Cluster.Value?.Servers.TrueForAll(static server => !server.Responds || RemovesWithoutGossip(server.Release)) == true;

    /// <param name="release">It may have a suffix such as <c>-rc1</c>.</param>
    private static bool RemovesWithoutGossip(string? release) =>
        Version.TryParse(release?.Split('-')[0], out Version? found) && found >= _firstWithoutGossip;
}
