using System.Text;
using System.Text.Json;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Membership;
using K8sConsul.Server.Overview;
using K8sConsul.Server.Reports;
using K8sConsul.Server.Settings;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Overview;

public sealed class ClusterOverviewTests
{
    private static readonly DateTimeOffset _start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Servers_are_shown_as_they_report_and_the_silent_ones_as_unknown()
    {
        ClusterOverview overview = OverviewBuilder.Build(Sources(
            ("a", Report(ServerRole.Leader, 812, contact: 0)), ("b", Report(ServerRole.Follower, 810, contact: 12)), ("c", null)));

        Assert.Equal(
            [
                "a 10.0.0.1:8300 leader voter=True healthy=True term=3 last=812 lag=0 contact=0s",
                "b 10.0.0.2:8300 follower voter=True healthy=True term=3 last=810 lag=2 contact=12ms",
                "c 10.0.0.3:8300 unknown voter=True healthy=False term=0 last=0 lag=0 contact=",
                "d 10.0.0.4:8300 unknown voter=False healthy=False term=0 last=0 lag=0 contact=",
            ],
            overview.Servers.Select(server =>
                $"{server.Name} {server.Address} {server.Role} voter={server.IsVoter} healthy={server.IsHealthy} "
                + $"term={server.Term} last={server.LastIndex} lag={server.Lag} contact={server.LastContact}"));
        Assert.Equal([null, null, _start, null], overview.Members.Select(member => member.SuspectSince));
    }

    [Theory]
    [InlineData(MemberStatus.Alive, 900, false, true)]
    [InlineData(MemberStatus.Alive, 0, true, false)]
    [InlineData(MemberStatus.Failed, 0, false, false)]
    public void An_outsider_of_an_earlier_release_is_a_stray_if_it_has_data(MemberStatus status, ulong last, bool isListed, bool isStray)
    {
        OverviewSources sources = Sources(("a", Report(ServerRole.Leader, 9, contact: 0)), ("d", Report(ServerRole.Follower, last, 0)));
        ClusterOverview overview = OverviewBuilder.Build(sources with
        {
            Gossip = [.. sources.Gossip.Select(server => server.Name == "d" ? server with { Status = status } : server)],
            IsOutsider = static id => id == "id-d",
        });

        Assert.Equal(isListed, overview.Servers.Any(static server => server.Name == "d"));
        Assert.Equal(isListed, overview.Members.Any(static member => member.Name == "d"));
        Assert.Equal(isStray, overview.OtherClusters.Findings.Contains(new Finding(Finding.ServerOfAnotherCluster, "d")));
        Assert.Equal(0, overview.Servers[0].Lag);
    }

    [Fact]
    public void A_member_with_another_cluster_ID_keeps_its_name_without_a_leader()
    {
        OverviewSources sources = Sources(("a", Report(ServerRole.Candidate, 9, contact: 0)));
        ClusterOverview overview =
            OverviewBuilder.Build(sources with { Gossip = [sources.Gossip[0]], Strangers = [sources.Gossip[1] with { Cluster = "x" }] });

        Assert.Equal(["a", "b", "id-c"], overview.Servers.Select(static server => server.Name));
        Assert.Equal([new Finding(Finding.ServerOfAnotherCluster, "b", "x")], overview.OtherClusters.Findings);
    }

    [Theory]
    [InlineData("old", "old")]
    [InlineData("d", "id-c")] // Its replacement has the name now.
    [InlineData(null, "id-c")]
    public void A_peer_that_gossip_does_not_know_has_the_name_of_its_node(string? node, string expected)
    {
        OverviewSources sources = Sources(("a", Report(ServerRole.Leader, 9, contact: 0)));
        ClusterOverview overview = OverviewBuilder.Build(sources with { Gossip = [.. sources.Gossip.Take(2)], NodeNameOf = _ => node });

        Assert.Equal(expected, overview.Servers.Single(static server => server.Id == "id-c").Name);
    }

    [Fact]
    public void Without_a_leader_nobody_is_healthy()
    {
        ClusterOverview overview = OverviewBuilder.Build(Sources(
            ("a", Report(ServerRole.Candidate, 812, contact: 20)), ("b", Report(ServerRole.Follower, 812, contact: 12)), ("c", null)));
        Assert.All(overview.Servers, server => Assert.False(server.IsHealthy));
    }

    [Fact]
    public void Role_changes_of_all_servers_are_in_one_list_with_the_newest_first()
    {
        ClusterOverview overview = OverviewBuilder.Build(Sources(
            ("a", Report(ServerRole.Leader, 1, contact: 0, 1, 5)), ("b", Report(ServerRole.Follower, 1, contact: 0, 3)), ("c", null)));
        Assert.Equal(
            [("a", 5), ("b", 3), ("a", 1)],
            overview.RoleChanges.Select(found => (found.Server, (int)(found.Time - _start).TotalSeconds)));
    }

    /// <summary>By this a caller who waits for news is spared the log's growth.</summary>
    [Fact]
    public void Log_positions_and_contacts_are_no_news_but_roles_are()
    {
        Assert.Equal(Settled(ServerRole.Follower, 1, 5), Settled(ServerRole.Follower, 9, 7));
        Assert.NotEqual(Settled(ServerRole.Follower, 1, 5), Settled(ServerRole.Candidate, 1, 5));

        static IReadOnlyList<OverviewServer> Settled(ServerRole role, ulong last, int contact) =>
            OverviewBuilder.Build(Sources(("a", Report(ServerRole.Leader, 9, contact: 0)), ("b", Report(role, last, contact)), ("c", null)))
                .Settled().Servers;
    }

    [Fact]
    public void Vitals_survive_the_wire_and_only_their_turning_points_are_news()
    {
        ServerVitals vitals = Vitals() with { IsJoining = true, IsAuditing = true, AllowsByDefault = false, HasStartedRecently = true };
        vitals = vitals with { Backups = new(_start, IsOverdue: false, "full"), BackupCopies = new(Newest: null, IsOverdue: true, "") };
        ServerReport report = Report(ServerRole.Leader, 9, contact: 0);

        Assert.Equivalent(vitals, ServerReport.FromWire((report with { Vitals = vitals }).ToWire()).Vitals, strict: true);
        Assert.Null(ServerReport.FromWire(report.ToWire()).Vitals);
        ServerVitals later = vitals with { Disk = vitals.Disk! with { FreeBytes = 0 }, Memory = new(8, 6, 6, 3, _start.AddHours(1)) };
        Assert.Equal(ServerVitals.Settled(vitals), ServerVitals.Settled(later));
        Assert.NotEqual(ServerVitals.Settled(vitals), ServerVitals.Settled(later with { Disk = later.Disk with { IsFull = false } }));
    }

    /// <summary>The fields, their order and their formats are those of release 2.2.</summary>
    [Fact]
    public void The_JSON_is_the_released_one_and_is_read_back_whole()
    {
        const string Released = """
            {"Servers":[{"ID":"id-a","Name":"a","Address":"10.0.0.1:8300","Role":"leader","Voter":true,"Healthy":true,"Version":"1.22.0",
            "Term":3,"LastIndex":9,"Lag":0,"LastContact":"12ms","Release":"2.2.0","Error":"",
            "Disk":{"TotalBytes":9,"FreeBytes":1,"Full":true,"Stalled":false},
            "Memory":{"LimitBytes":8,"DataBytes":5,"DataBytesMax":6,"RefusedWrites":2,"LastRefusal":"2026-01-01T00:00:00.000Z"},
            "Certificates":[{"Kind":"ca","Name":"ca.pem","NotBefore":"2026-01-01T00:00:00Z","NotAfter":"2026-01-10T00:00:00Z"}],
            "ReplicationErrors":["no path"],"VaultProblem":"\u003csealed\u003e ä",
            "Peerings":{"Hidden":false,"Count":2,"Findings":[{"Kind":"peer-failing","Subject":"east","Detail":"refused"}]},
            "Gateways":{"Hidden":false,"Count":1,"Findings":[{"Kind":"entry-without-gateway","Subject":"api-gateway/edge","Detail":""}]},
            "Replicas":{"Hidden":false,"Count":3,"Findings":[{"Kind":"replica-differs","Subject":"b","Detail":"kvs"}]}},
            {"ID":"id-b","Name":"b","Address":"10.0.0.2:8300","Role":"unknown","Voter":true,"Healthy":false,"Version":"1.22.0",
            "Term":0,"LastIndex":0,"Lag":0,"LastContact":"","Release":"2.2.0","Error":"",
            "Disk":null,"Memory":null,"Certificates":[],"ReplicationErrors":[]}],
            "Members":[{"Name":"c","Address":"10.0.0.3:8301","Status":"alive","Suspect":true,"SuspectSince":"2026-01-01T00:00:00.000Z",
            "Version":"1.22.0","Release":"2.2.0","Server":true}],
            "RoleChanges":[{"Time":"2026-01-01T00:00:01.000Z","Server":"a","Term":3,"From":"follower","To":"candidate","Reason":"x"}],
            "Kubernetes":{"Phase":"Running","Step":"","Message":"","Updated":"2026-01-01T00:00:00.000Z",
            "Backups":[{"Name":"daily","Time":"2026-01-01T00:00:00.000Z","Size":7}]},
            "MeshCertificates":[],"OtherClusters":{"Hidden":false,"Count":0,"Findings":[]}}
            """;
        ClusterOverview all =
            OverviewBuilder.Build(Sources(("a", Report(ServerRole.Leader, 9, contact: 12, 1) with { Vitals = Vitals() })));
        ClusterOverview overview = all with
        {
            Servers = all.Servers[..2].ConvertAll(server => server with { Version = "1.22.0", Release = "2.2.0" }),
            Members = [all.Members[2] with { Version = "1.22.0", Release = "2.2.0" }],
            Kubernetes = new OverviewNote("Running", "", "", _start, [new() { Name = "daily", Time = _start, Size = 7 }]),
        };
        string expected = Released.ReplaceLineEndings("");

        Assert.Equal(expected, JsonOf(overview));
        Assert.Equal(expected, JsonOf(JsonSerializer.Deserialize(Released, OverviewJsonContext.Default.ClusterOverview)!));

        static string JsonOf(ClusterOverview overview)
        {
            ApiRequest request = TestServer.Request("GET", "/v1/" + ClusterOverview.Path, "");
            using ApiResponse response = GeneratedJson.Respond(request, overview, OverviewJsonContext.Default.ClusterOverview);
            return Encoding.UTF8.GetString(response.Body.Span);
        }
    }

    private static ServerVitals Vitals() => new()
    {
        Disk = new DiskUsage(9, 1, IsFull: true, IsStalled: false),
        Memory = new(8, 5, 6, 2, _start),
        Certificates = [new CertificateValidity(CertificateValidity.AgentCa, "ca.pem", _start, _start.AddDays(9))],
        ReplicationErrors = ["no path"],
        VaultProblem = "<sealed> ä",
        Peerings = new FeatureReport(2, [new Finding(Finding.PeerFailing, "east", "refused")]),
        Gateways = new FeatureReport(1, [new Finding(Finding.EntryWithoutGateway, "api-gateway/edge") { Service = "edge" }]),
        Replicas = new FeatureReport(3, [new Finding(Finding.ReplicaDiffers, "b", "kvs")]),
    };

    /// <summary>Three voters, of which c is suspected, and a new server that is no peer yet.</summary>
    private static OverviewSources Sources(params (string Name, ServerReport? Report)[] reports)
    {
        Member[] members = [.. "abcd".Select((name, i) => Members.Server(name.ToString(), $"10.0.0.{i + 1}", id: "id-" + name))];
        MemberList list = Members.List(members);
        return new OverviewSources
        {
            Configuration = new RaftConfiguration(
                "abc".Select((name, i) => new RaftServer(new ServerId("id-" + name), $"10.0.0.{i + 1}:8300"))),
            Gossip = new GossipServerDirectory(() => list, "dc1").Members,
            Reports = reports.Where(row => row.Report is not null).ToDictionary(row => "id-" + row.Name, row => row.Report!),
            Members = list,
            Suspects = new Dictionary<string, DateTimeOffset> { ["c"] = _start },
            Autopilot = new AutopilotRecord(),
        };
    }

    private static ServerReport Report(ServerRole role, ulong last, int contact, params int[] changes) => new(
        role,
        3,
        new ServerStats(TimeSpan.FromMilliseconds(contact), new EntryId(new Term(3), new LogIndex(last))),
        [.. changes.Select(second => new RoleChange(_start.AddSeconds(second), 3, ServerRole.Follower, ServerRole.Candidate, "x"))]);
}
