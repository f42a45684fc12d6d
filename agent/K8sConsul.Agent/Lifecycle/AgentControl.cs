using System.Globalization;
using System.Runtime.InteropServices;
using K8sConsul.Agent.Api;
using K8sConsul.Agent.Cluster;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Lifecycle.Parts;
using K8sConsul.Agent.Lifecycle.Settings;
using K8sConsul.Agent.Membership;
using K8sConsul.Clustering.Sync;
using K8sConsul.Contracts;
using K8sConsul.Go;
using K8sConsul.Gossip;
using K8sConsul.Posix;
using K8sConsul.Raft;
using K8sConsul.Server;
using K8sConsul.Server.Consensus;

namespace K8sConsul.Agent.Lifecycle;

/// <summary>The agent as its API may use it.</summary>
internal sealed class AgentControl(
    AgentContext agent, GossipPools gossip, ConsulServer? server, RpcClusterApi? client, LocalState state, Departure departure, AgentRequests requests) : IAgentControl
{
    public GossipPool Lan => gossip.Lan;

    public GossipPool? Wan => gossip.Wan;

    public Member LocalMember => gossip.Lan.LocalMember;

    public SelfDescription Self => new(
        agent.Config.Identity.Datacenter,
        agent.Config.Identity.NodeName,
        agent.NodeId,
        agent.Config.Server.Enabled,
        ProductVersion.Compatible,
        ConsulVersion.Revision,
        LocalSettings.NodeMeta(agent.Config),
        !agent.Config.Gossip.DisableCoordinates)
    {
        PrimaryDatacenter = agent.Config.Identity.PrimaryDatacenter,
    };

    public Task LeaveAsync() => departure.LeaveAsync();

    public void Stop() => requests.End(AgentEnd.Left);

    public Task<string?> ReloadAsync(CancellationToken cancellationToken) => requests.ReloadAsync(cancellationToken);

    public IReadOnlyList<string> ReloadWarnings => requests.ReloadWarnings();

    public async Task<SortedDictionary<string, SortedDictionary<string, string>>> StatsAsync()
    {
        LocalSnapshot local = state.Current;
        var stats = new SortedDictionary<string, SortedDictionary<string, string>>(StringComparer.Ordinal)
        {
            ["agent"] = Group(
                ("check_monitors", "0"),
                ("check_ttls", Number(local.Checks.Values.Count(c => c.Definition is { Ttl.Ticks: > 0 }))),
                ("checks", Number(local.Checks.Count)),
                ("services", Number(local.Services.Count))),
            ["build"] = Group(("prerelease", string.Empty), ("revision", ConsulVersion.Revision), ("version", ProductVersion.Compatible)),
            ["runtime"] = Group(
                ("arch", RuntimeInformation.ProcessArchitecture == Architecture.X64 ? "amd64" : "arm64"),
                ("cpu_count", Number(Environment.ProcessorCount)),
                ("goroutines", Number(ThreadPool.ThreadCount)),
                ("max_procs", Number(Environment.ProcessorCount)),
                ("os", HostSystem.Name),
                ("version", RuntimeInformation.FrameworkDescription)),
            ["serf_lan"] = Gossip(gossip.Lan.Stats),
        };
        if (gossip.Wan is { } wan)
        {
            stats["serf_wan"] = Gossip(wan.Stats);
        }

        if (server is not null)
        {
            await AddServerAsync(stats, server.Raft).ConfigureAwait(false);
        }
        else
        {
            stats["consul"] = Group(("acl", agent.Config.Acl.Enabled ? "enabled" : "disabled"), ("known_servers", Number(client?.KnownServers ?? 0)), ("server", "false"));
        }

        return stats;
    }

    public SortedDictionary<string, object?> DebugConfig() => Lifecycle.DebugConfig.Of(agent.Config, agent.NodeId);

    private async Task AddServerAsync(SortedDictionary<string, SortedDictionary<string, string>> stats, RaftHost raft)
    {
        RaftStats now = await raft.CallAsync(node => node.Stats()).ConfigureAwait(false);
        string leaderAddress = now.Leader.IsNone ? string.Empty : now.Configuration.Find(now.Leader)?.Address ?? string.Empty;
        stats["consul"] = Group(
            ("acl", agent.Config.Acl.Enabled ? "enabled" : "disabled"),
            ("bootstrap", agent.Config.Server.Bootstrap ? "true" : "false"),
            ("known_datacenters", "1"),
            ("leader", now.Role == RaftRole.Leader ? "true" : "false"),
            ("leader_addr", leaderAddress),
            ("server", "true"));
        stats["raft"] = Group(
            ("applied_index", Number(now.AppliedIndex.Value)),
            ("commit_index", Number(now.CommitIndex.Value)),
            ("fsm_pending", Number(now.ApplyingCount)),
            ("last_contact", LastContact(now, raft)),
            ("last_log_index", Number(now.LastEntry.Index.Value)),
            ("last_log_term", Number(now.LastEntry.Term.Value)),
            ("last_snapshot_index", Number(now.LastSnapshot.Index.Value)),
            ("last_snapshot_term", Number(now.LastSnapshot.Term.Value)),
            ("latest_configuration", "[" + string.Join(' ', now.Configuration.Servers.Select(s =>
                $"{{Suffrage:{(s.IsVoter ? "Voter" : "Nonvoter")} ID:{s.Id} Address:{s.Address}}}")) + "]"),
            ("latest_configuration_index", "0"),
            ("num_peers", Number(now.PeerCount)),
            ("protocol_version", "3"),
            ("protocol_version_max", "3"),
            ("protocol_version_min", "0"),
            ("snapshot_version_max", "1"),
            ("snapshot_version_min", "0"),
            ("state", now.Role switch { RaftRole.Leader => "Leader", RaftRole.Follower => "Follower", _ => "Candidate" }),
            ("term", Number(now.Term.Value)));
    }

    private static string LastContact(RaftStats stats, RaftHost raft)
    {
        if (stats.Role == RaftRole.Leader)
        {
            return "0";
        }

        return raft.Freshness is { HasBeenCurrent: true } freshness ? GoDuration.Format(freshness.LastContact) : "never";
    }

    private static SortedDictionary<string, string> Gossip(GossipStats stats) => Group(
        ("coordinate_resets", Number(stats.CoordinateResets)),
        ("encrypted", stats.Encrypted ? "true" : "false"),
        ("event_queue", Number(stats.EventQueue)),
        ("event_time", Number(stats.EventTime)),
        ("failed", Number(stats.Failed)),
        ("health_score", Number(stats.HealthScore)),
        ("intent_queue", Number(stats.IntentQueue)),
        ("left", Number(stats.Left)),
        ("member_time", Number(stats.MemberTime)),
        ("members", Number(stats.Members)),
        ("query_queue", Number(stats.QueryQueue)),
        ("query_time", Number(stats.QueryTime)));

    private static SortedDictionary<string, string> Group(params ReadOnlySpan<(string Key, string Value)> values)
    {
        var group = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach ((string key, string value) in values)
        {
            group.Add(key, value);
        }

        return group;
    }

    private static string Number(IFormattable value) => value.ToString(null, CultureInfo.InvariantCulture);
}
