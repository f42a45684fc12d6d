using K8sConsul.Gossip;
using K8sConsul.Go;
using K8sConsul.Raft;
using K8sConsul.State.Records;

namespace K8sConsul.Clustering.Autopilot;

/// <summary>The autopilot rules of Consul 1.8: which servers are healthy, which become voters, and which are removed.</summary>
/// <remarks>Unlike Consul, it keeps three voters unless <c>min_quorum</c> is set.</remarks>
public static class AutopilotRules
{
    /// <summary>Two voters tolerate no failure, just like three with a failed one. But the third helps as soon as it is back.</summary>
    private const ulong DefaultVotersMin = 3;

    /// <param name="previous">The last result since this server became leader; <see cref="ClusterHealth.Unknown"/> at first.</param>
    public static AutopilotDecision Decide(AutopilotView view, ClusterHealth previous)
    {
        ClusterHealth health = Assess(view, previous);
        return new AutopilotDecision(health, Promotions(view, health), Removals(view));
    }

    private static ClusterHealth Assess(AutopilotView view, ClusterHealth previous)
    {
        Dictionary<ServerId, ServerHealth> before = previous.Servers.ToDictionary(server => server.Id);
        List<ServerHealth> servers = [.. view.Configuration.Servers.Select(server => Assess(view, server, before.GetValueOrDefault(server.Id)))];
        int healthyVoters = servers.Count(server => server is { IsHealthy: true, IsVoter: true });
        return new ClusterHealth(
            servers.TrueForAll(server => server.IsHealthy),
            Math.Max(0, healthyVoters - view.Configuration.QuorumSize),
            servers);
    }

    private static ServerHealth Assess(AutopilotView view, RaftServer server, ServerHealth? before)
    {
        ServerParts? member = MembersWithId(view, server.Id).FirstOrDefault(parts => parts.Status != MemberStatus.Left);
        ServerStats? stats = member is null ? null : view.Stats.GetValueOrDefault(server.Id);
        bool isHealthy = stats is not null && member!.Status == MemberStatus.Alive && IsCurrent(stats, view.LastEntry, view.Config);
        bool isAsBefore = stats is null || (before is not null && before.IsHealthy == isHealthy);
        return new ServerHealth(
            server.Id,
            member?.Name ?? string.Empty,
            server.Address,
            member?.Status,
            member?.Build.ToString() ?? string.Empty,
            server.Id == view.Leader,
            server.IsVoter,
            stats,
            isHealthy,

            // A server that did not respond has no StableSince time.
            stats is null ? null : isAsBefore ? before!.StableSince : view.Now,
            stats is null ? default : isAsBefore ? before!.StableAt : view.Elapsed,
            member is { NonVoter: false })
        {
            Release = member?.Release ?? string.Empty,
        };
    }

    /// <summary>
    /// Whether a server is close enough to the leader, whose log ends with <paramref name="leaderEntry"/>, to count as healthy.
    /// </summary>
    public static bool IsCurrent(ServerStats stats, EntryId leaderEntry, AutopilotRecord config) =>
        stats.LastContact is { } contact
        && contact >= TimeSpan.Zero
        && GoDuration.FromTimeSpan(contact) <= config.LastContactThreshold
        && stats.LastEntry.Term == leaderEntry.Term
        && (leaderEntry.Index.Value <= config.MaxTrailingLogs
            || stats.LastEntry.Index.Value >= leaderEntry.Index.Value - config.MaxTrailingLogs);

    private static List<ServerHealth> Promotions(AutopilotView view, ClusterHealth health) =>
    [
        .. health.Servers.Where(server =>
            server is { IsVoter: false, WantsVote: true, IsHealthy: true }
            && GoDuration.FromTimeSpan(view.Elapsed - server.StableAt) >= view.Config.ServerStabilizationTime),
    ];

    /// <summary>
    /// Dead servers without a vote are removed at once, since the quorum does not depend on them. Dead voters are removed together or not
    /// at all, and only if they are a minority of the voters, so that the remaining servers already formed a quorum.
    /// </summary>
    private static AutopilotRemovals Removals(AutopilotView view)
    {
        if (!view.Config.CleanupDeadServers)
        {
            return AutopilotRemovals.None;
        }

        RaftConfiguration peers = view.Configuration;
        List<RaftServer> stale = [.. peers.Servers.Where(server => server.Id != view.Leader && !MembersWithId(view, server.Id).Any())];
        List<ServerParts> failed =
            [.. view.Gossip.Where(member => member.Status == MemberStatus.Failed && IsOurs(member) && !IsRenamed(view, member))];
        int deadVoters = stale.Count(server => server.IsVoter) + failed.Count(member => PeerOf(member) is { IsVoter: true });
        string? denied = deadVoters > 0 ? FindDenial(peers.VoterCount, deadVoters, view.Config.MinQuorum) : null;
        if (denied is null && deadVoters > 0 && !LeavesEnoughVoters(peers.VoterCount - deadVoters, view.Config))
        {
            denied = $"denied, because fewer than {DefaultVotersMin} voters would remain; "
                + "start the server again, add a replacement, or run \"consul force-leave\"";
        }

        return new AutopilotRemovals(
            [.. failed.Where(member => denied is null || PeerOf(member) is not { IsVoter: true }).Select(member => member.Name)],
            [.. stale.Where(server => denied is null || !server.IsVoter).Select(server => server.Id)],
            denied);

        RaftServer? PeerOf(ServerParts member) => member.Id.Length > 0 ? peers.Find(new ServerId(member.Id)) : null;

        // Any other server may be one of HashiCorp's that failed before it was probed. A forced leave would remove it from their Raft.
        bool IsOurs(ServerParts member) => member.Cluster.Length > 0 || PeerOf(member) is not null;
    }

    /// <summary>Whether a removal that nobody asked for may leave only this many voters.</summary>
    /// <param name="config">Null before the first leader has stored it.</param>
    public static bool LeavesEnoughVoters(int remaining, AutopilotRecord? config) =>
        (ulong)Math.Max(0, remaining) >= (config is { MinQuorum: > 0 } ? config.MinQuorum : DefaultVotersMin);

    private static string? FindDenial(int voters, int dead, ulong minQuorum) =>
        (ulong)Math.Max(0, voters - dead) < minQuorum
            ? $"denied, because removing {dead}/{voters} servers would leave less then minimal allowed quorum of {minQuorum} servers"
            : dead > (voters - 1) / 2 ? $"denied, because removing the majority of servers {dead}/{voters} is not safe" : null;

    /// <summary>A server that rejoined under another name still appears as failed under its old name, but it is not dead.</summary>
    private static bool IsRenamed(AutopilotView view, ServerParts member) =>
        member.Id.Length > 0 && MembersWithId(view, new ServerId(member.Id)).First().Status == MemberStatus.Alive;

    /// <summary>The gossip members with this server ID, live ones first.</summary>
    private static IEnumerable<ServerParts> MembersWithId(AutopilotView view, ServerId id) => view.Gossip
        .Where(member => string.Equals(member.Id, id.Value, StringComparison.Ordinal))
        .OrderBy(member => member.Status == MemberStatus.Alive ? 0 : 1);
}
