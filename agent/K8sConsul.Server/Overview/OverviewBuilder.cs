using K8sConsul.Clustering.Autopilot;
using K8sConsul.Go;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Reports;

namespace K8sConsul.Server.Overview;

/// <summary>Makes the overview from what a server knows and what the others report. Pure.</summary>
public static class OverviewBuilder
{
    public static ClusterOverview Build(OverviewSources sources)
    {
        sources = WithoutOldStrays(sources);
        List<OverviewServer> servers =
        [
            .. sources.Configuration.Servers.Select(static server => server.Id.Value!)
                .Concat(sources.Gossip.Where(static server => server.Status != MemberStatus.Left).Select(static server => server.Id))
                .Where(static id => id.Length > 0)
                .Distinct(StringComparer.Ordinal)
                .Select(id => ServerOf(id, sources))
                .OrderBy(static server => server.Name, StringComparer.Ordinal),
        ];
        return new ClusterOverview
        {
            Servers = servers,
            Members = [.. sources.Members.All.Select(member => MemberOf(member, sources))],
            RoleChanges = [.. servers.SelectMany(server => ChangesOf(server, sources)).OrderByDescending(static change => change.Time)],
            OtherClusters = FindOtherClusters(sources),
        };
    }

    private static OverviewServer ServerOf(string id, OverviewSources sources)
    {
        ServerParts? member =
            sources.Gossip.Where(server => server.Id == id).MinBy(static server => server.Status == MemberStatus.Alive ? 0 : 1);
        ServerParts? stranger = sources.Strangers.FirstOrDefault(server => server.Id == id);
        RaftServer? peer = sources.Configuration.Find(new ServerId(id));
        ServerReport? report = sources.Reports.GetValueOrDefault(id);
        var known = new OverviewServer(report?.Vitals ?? new ServerVitals())
        {
            Id = id,
            Name = member?.Name ?? stranger?.Name ?? NameInCatalog(id, sources) ?? id,
            Address = member?.RpcAddress.ToString() ?? peer?.Address ?? string.Empty,
            Role = TextOf(report?.Role ?? ServerRole.Unknown),
            IsVoter = peer is { IsVoter: true },
            Version = member?.Build.ToString() ?? string.Empty,
            Release = member?.Release ?? string.Empty,
            Error = sources.Errors.GetValueOrDefault(id, string.Empty),
        };
        return report is null ? known : WithProgress(known, report, sources);
    }

    /// <summary>Gossip forgets a failed server when the others restart. If a member has its name, that is its replacement.</summary>
    private static string? NameInCatalog(string id, OverviewSources sources) =>
        sources.NodeNameOf(id) is { } name && sources.Members.Find(name) is null ? name : null;

    private static OverviewServer WithProgress(OverviewServer server, ServerReport report, OverviewSources sources)
    {
        IEnumerable<ServerReport> all = sources.Reports.Values;
        ServerReport? leader = all.Where(static other => other.Role == ServerRole.Leader).MaxBy(static other => other.Term);
        ulong last = report.Stats.LastEntry.Index.Value;
        return server with
        {
            IsHealthy = leader is not null && AutopilotRules.IsCurrent(report.Stats, leader.Stats.LastEntry, sources.Autopilot),
            Term = report.Term,
            LastIndex = last,
            Lag = (long)(all.Max(static other => other.Stats.LastEntry.Index.Value) - last),
            LastContact = report.Stats.LastContact is { } age
                ? GoDuration.Format(TimeSpan.FromMilliseconds((long)age.TotalMilliseconds))
                : string.Empty,
        };
    }

    private static OverviewMember MemberOf(Member member, OverviewSources sources)
    {
        bool isSuspect = sources.Suspects.TryGetValue(member.Name, out DateTimeOffset since);
        return new OverviewMember(
            member.Name,
            member.Address.ToString(),
            member.Status.ToConsulText(),
            isSuspect,
            isSuspect ? since : null,
            member.Tag("build").Split(':')[0],
            member.Tag(ConsulTags.ReleaseTag),
            IsServer: ServerParts.TryParse(member, out _))
        {
            Probe = sources.Probes.GetValueOrDefault(member.Name),
        };
    }

    private static IEnumerable<OverviewChange> ChangesOf(OverviewServer server, OverviewSources sources) =>
        from change in sources.Reports.GetValueOrDefault(server.Id)?.Changes ?? []
        select new OverviewChange(change.Time, server.Name, change.Term, TextOf(change.From), TextOf(change.To), change.Reason);

    private static string TextOf(ServerRole role) => role switch
    {
        ServerRole.Leader => "leader",
        ServerRole.Follower => "follower",
        ServerRole.Candidate => "candidate",
        _ => "unknown",
    };

    /// <summary>
    /// A stray server of a release without cluster IDs shows by its log, which the leader refuses: it has more than a first configuration,
    /// although the server has never been a member. Once such a server has stopped, nobody misses it.
    /// </summary>
    private static OverviewSources WithoutOldStrays(OverviewSources sources)
    {
        List<ServerParts> strays =
        [
            .. sources.Gossip
                .Where(server => server.Cluster.Length == 0 && sources.IsOutsider(server.Id))
                .Where(server => server.Status != MemberStatus.Alive
                    || sources.Reports.GetValueOrDefault(server.Id)?.Stats.LastEntry.Index.Value > 1),
        ];
        return sources with
        {
            Gossip = [.. sources.Gossip.Except(strays)],
            Reports = sources.Reports
                .ExceptBy(strays.Select(static server => server.Id), static report => report.Key, StringComparer.Ordinal)
                .ToDictionary(StringComparer.Ordinal),
            Members = sources.Members.Without(strays.Select(static server => server.Name)),
            Strangers = [.. sources.Strangers, .. strays],
        };
    }

    private static FeatureReport FindOtherClusters(OverviewSources sources)
    {
        List<Finding> findings =
        [
            .. sources.Strangers
                .Where(static server => server.Status == MemberStatus.Alive)
                .Select(static server => new Finding(Finding.ServerOfAnotherCluster, server.Name, server.Cluster)),
            .. sources.Datacenters
                .Where(static datacenter => datacenter.Ignored.Count > 0)
                .Select(static datacenter => new Finding(Finding.DatacenterOfTwoClusters, datacenter.Name, datacenter.Describe())),
        ];
        return FeatureReport.Of(findings.Count, findings);
    }
}
