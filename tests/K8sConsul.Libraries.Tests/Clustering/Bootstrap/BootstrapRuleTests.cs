using K8sConsul.Clustering.Bootstrap;
using K8sConsul.Clustering.Identity;
using K8sConsul.Gossip;
using K8sConsul.Raft;

namespace K8sConsul.Clustering.Tests.Bootstrap;

/// <summary>The server a, which expects three servers.</summary>
public sealed class BootstrapRuleTests
{
    private static readonly ServerId _self = new("a");

    [Theory]
    [InlineData("is like the others", BootstrapStep.Form)]
    [InlineData("expects nothing", BootstrapStep.Form)]
    [InlineData("expects five", BootstrapStep.ConflictingExpect)]
    [InlineData("is in bootstrap mode", BootstrapStep.OtherFounder)]
    [InlineData("has failed", BootstrapStep.Wait)]
    [InlineData("is a read replica", BootstrapStep.Wait)]
    [InlineData("has no ID", BootstrapStep.Indistinct)]
    [InlineData("has the ID of another", BootstrapStep.Indistinct)]
    [InlineData("has the address of another", BootstrapStep.Indistinct)]
    public void The_members_decide_if_the_third_server(string trait, BootstrapStep expected)
    {
        List<ServerParts> known = ServerNotation.Parse("a:0 b:0 c:0").ConvertAll(static server => server with { Expect = 3 });
        known[2] = trait switch
        {
            "expects nothing" => known[2] with { Expect = 0 },
            "expects five" => known[2] with { Expect = 5 },
            "is in bootstrap mode" => known[2] with { Expect = 0, Bootstrap = true },
            "has failed" => known[2] with { Status = MemberStatus.Failed },
            "is a read replica" => known[2] with { NonVoter = true },
            "has no ID" => known[2] with { Id = string.Empty },
            "has the ID of another" => known[2] with { Id = "b" },
            "has the address of another" => known[2] with { RpcAddress = known[1].RpcAddress },
            _ => known[2],
        };

        Assert.Equal(expected, BootstrapRule.Decide(_self, 3, known, Reports(new PeerReport())).Step);
    }

    [Theory]
    [InlineData("is empty", BootstrapStep.Form, "a b c")]
    [InlineData("is forming a cluster with this one", BootstrapStep.Form, "a c d")]
    [InlineData("is forming a cluster without this one", BootstrapStep.Join, "")]
    [InlineData("has had a leader", BootstrapStep.Join, "")]
    [InlineData("is looking", BootstrapStep.OtherFounder, "")]
    [InlineData("is founding", BootstrapStep.OtherFounder, "")]
    [InlineData("is silent", BootstrapStep.Ask, "")]
    public void The_reports_decide_if_the_third_server(string state, BootstrapStep expected, string voters)
    {
        PeerReport? report = state switch
        {
            "is empty" => new PeerReport(),
            "is forming a cluster with this one" => PeerReport.Of(ConfigurationOf("a", "c", "d"), RaftBootstrap.Last),
            "is forming a cluster without this one" => PeerReport.Of(ConfigurationOf("b", "c", "d"), RaftBootstrap.Last),
            "has had a leader" => PeerReport.Of(ConfigurationOf("a", "b", "c"), new EntryId(new Term(2), new LogIndex(2))),
            "is looking" => new PeerReport { IsLooking = true },
            "is founding" => new PeerReport { IsFounding = true },
            _ => null,
        };

        BootstrapDecision decision = BootstrapRule.Decide(_self, 3, ServerNotation.Parse("a:0 b:0 c:0"), Reports(report));

        Assert.Equal(expected, decision.Step);
        Assert.Equal(voters, string.Join(' ', decision.Configuration?.Servers.Select(static server => server.Id) ?? []));
    }

    private static RaftConfiguration ConfigurationOf(params string[] ids) =>
        new(ids.Select(static id => new RaftServer(new ServerId(id), id + ":8300")));

    private static Dictionary<string, PeerReport> Reports(PeerReport? third)
    {
        var reports = new Dictionary<string, PeerReport>(StringComparer.Ordinal) { ["b"] = new() };
        if (third is not null)
        {
            reports["c"] = third;
        }

        return reports;
    }
}
