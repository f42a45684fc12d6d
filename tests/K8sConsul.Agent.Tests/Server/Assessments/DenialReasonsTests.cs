using K8sConsul.Acl;
using K8sConsul.Agent.Diagnostics;
using K8sConsul.Mesh;
using K8sConsul.Outcomes;
using K8sConsul.Server.Assessments;
using K8sConsul.State;
using K8sConsul.State.Commands;

namespace K8sConsul.Agent.Tests.Server.Assessments;

public sealed class DenialReasonsTests
{
    private readonly StateStore _store = new();

    public DenialReasonsTests()
    {
        var entry = new ServiceIntentionsEntry
        {
            Name = "db",
            Sources =
            [
                new() { Name = "allowed", Action = Intention.Allow },
                new() { Name = "denied", Action = Intention.Deny },
                new() { Name = "limited", Permissions = [new() { Action = Intention.Allow, Http = new() { PathPrefix = "/a" } }] },
            ],
        };
        _store.Apply(1, new ConfigEntryCommand([new ConfigEntryChange(entry)]));
        _store.Publish();
    }

    [Theory]
    [InlineData("web", "no intention allows these calls", "consul intention create -replace web db")]
    [InlineData("denied", "an intention denies these calls: ", "consul intention create -replace denied db")]
    [InlineData("allowed", "an intention allows these calls now", "This notice ends")]
    [InlineData("limited", "The intentions do not allow these calls, or their JWTs", "general advice")]
    [InlineData("web@peer", "The intentions do not allow these calls, or their JWTs", "general advice")]
    public void Denied_calls_name_their_reason_also_at_the_agent_that_reports_them(string caller, string cause, string advice)
    {
        PartFinding reported = Denied(caller);
        PartFinding ofLeader = new DenialReasons(_store.Current, allowsByDefault: false, Authorizer.Unlimited).AddTo(reported);

        Assessment merged = Assessment.Merge(new() { Findings = [ofLeader] }, new() { Findings = [reported] })!;

        Problem notice = Assert.Single(Diagnosis.OfReports(merged.Findings));
        Assert.StartsWith(cause, notice.Cause, StringComparison.Ordinal);
        Assert.Contains(advice, notice.NextStep, StringComparison.Ordinal);
    }

    [Fact]
    public void A_token_that_may_not_read_the_intentions_gets_no_reason()
    {
        var reasons = new DenialReasons(_store.Current, allowsByDefault: false, Authorizer.Compile([], allowsByDefault: false, "r"));

        Assert.Empty(reasons.AddTo(Denied("denied")).Cases[0].Error);
    }

    [Fact]
    public void The_servers_do_not_speak_for_an_agent_with_another_default()
    {
        var reasons = new DenialReasons(_store.Current, allowsByDefault: true, Authorizer.Unlimited);

        Assert.Empty(reasons.AddTo(Denied("web")).Cases[0].Error);
    }

    private static PartFinding Denied(string caller) => new(FindingNames.DeniedCalls, "mesh", Advice: "general advice", Count: 1)
    {
        Cases = [new("connect-proxy", "n1", "db", Subject: caller)],
    };
}
