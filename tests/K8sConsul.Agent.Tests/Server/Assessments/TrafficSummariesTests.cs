using K8sConsul.Acl;
using K8sConsul.Mesh;
using K8sConsul.Outcomes;
using K8sConsul.Server.Assessments;

using static K8sConsul.Agent.Tests.Server.Assessments.Samples;

namespace K8sConsul.Agent.Tests.Server.Assessments;

public sealed class TrafficSummariesTests
{
    private static readonly PartReport[] _proxies =
    [
        Sidecar("web", Sent("web", "api", 420, subset: "v1"), Sent("web", "api", 126, errors: 54, subset: "v2")),
        Sidecar("secret", Sent("secret", "api", 0, errors: 6000, subset: "v1")),
        Sidecar("api", Received("web", "api", 420) with { Latency = [0, 420] }, Received("old", "api", 60)),
        Sidecar("api", Received("web", "api", 126, errors: 54) with { Seconds = 30 }),
        new(ServiceKinds.ApiGateway, "edge", "edge-1")
        {
            Traffic = [new TrafficRow(new TrafficKey(Inbound: false, "edge", "web", Route: "shop"), Succeeded: 60) { Seconds = 60 }],
            Facts = [new PartFact(PartFact.Listener, "http", "http 0.0.0.0:80", "permission denied")],
        },
    ];

    [Fact]
    public void A_service_has_the_figures_of_its_own_proxies_and_a_gateway_those_of_its_calls()
    {
        ServiceTraffic[] services = TrafficSummaries.Services(PackedTraffic.Of(_proxies, long.MaxValue).Rows());

        Assert.Equal(["api", "edge"], services.Select(it => it.Name));
        Assert.Equal(new TrafficStats(7 + 1 + 6, 660, 606.0 / 660, 54, 0, 0, P50: 1.75, P95: 2.425, P99: 2.485), services[0].Stats);
        Assert.Null(services[1].Stats.P50);
    }

    [Fact]
    public void An_edge_is_as_the_caller_sees_it_unless_only_the_callee_reports() => Assert.Equal(
        [("old", 60L), ("secret", 6000L), ("web", 600L)],
        Of("api", Authorizer.Unlimited).Edges.Select(it => (it.Source, it.Stats.Calls)));

    [Fact]
    public void Edges_and_routes_leave_out_the_callers_that_the_token_may_not_read()
    {
        TrafficSummary summary = Of("api", TokenWith(Reads("api"), Reads("web")));

        Assert.Equal("web", Assert.Single(summary.Edges).Source);
        Assert.Equal([("api", "v1", 1.0), ("api", "v2", 0.7)], summary.Routes.Select(it => (it.Target, it.Subset, it.Stats.SuccessRate)));
        Assert.Equal(660, Assert.Single(summary.Services).Stats.Calls);
        Assert.Equal("application-errors", Assert.Single(summary.Findings).Name);
    }

    [Fact]
    public void A_gateway_has_its_routes_and_listeners()
    {
        TrafficSummary summary = Of("edge", Authorizer.Unlimited);
        TrafficSummary limited = Of("edge", TokenWith(Reads("edge"), AclRule.All(AclResource.Node, AclAccess.Read)));

        Assert.Equal([("edge", "shop", "web")], summary.Routes.Select(it => (it.Source, it.Route, it.Target)));
        Assert.Equal("permission denied", summary.Instances.Single().Facts.Single().Error);
        Assert.Empty(limited.Routes);
        Assert.Contains("may not read", limited.Instances.Single().Facts.Single().Error);
    }

    private static TrafficSummary Of(string service, Authorizer reader) => TrafficSummaries.Of(
        service, [PackedTraffic.Of(_proxies, long.MaxValue)], new Evidence([new NodeEvidence("n1", _proxies)], LeaderAge: null), reader);
}
