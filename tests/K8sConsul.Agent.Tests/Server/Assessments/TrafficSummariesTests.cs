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

        Assert.Equal(["api", "edge", "web"], services.Select(it => it.Name));
        Assert.Equal(new TrafficStats(7 + 1 + 6, 660, 606.0 / 660, 54, 0, 0, P50: 1.75, P95: 2.425, P99: 2.485), services[0].Stats);
        Assert.Null(services[1].Stats!.P50);
    }

    [Fact]
    public void A_sum_tells_how_many_of_the_denied_calls_a_rate_limit_refused()
    {
        PartReport proxy = Sidecar("api", Received("web", "api", 1, denied: 5) with { Limited = 2 });

        TrafficStats sum = Assert.Single(TrafficSummaries.Services(PackedTraffic.Of([proxy, proxy], long.MaxValue).Rows())).Stats!;

        Assert.Equal((12L, 10L, 4L), (sum.Calls, sum.Denied, sum.Limited));
    }

    [Fact]
    public void What_callers_see_is_kept_apart_and_gives_no_finding_about_the_service()
    {
        PartReport[] proxies = [Sidecar("api", Received("web", "api", 60)), Sidecar("liar", Sent("liar", "api", 0, errors: 6000))];

        TrafficSummary summary = Of("api", Authorizer.Unlimited, proxies);

        ServiceTraffic api = Assert.Single(summary.Services);
        Assert.Equal((60L, 1.0), (api.Stats!.Calls, api.Stats.SuccessRate));
        Assert.Equal((6000L, 0.0), (api.SeenByCallers!.Calls, api.SeenByCallers.SuccessRate));
        Assert.Empty(summary.Findings);
    }

    [Theory]
    [InlineData("api", "", "api")]
    [InlineData("api", "api", "api")]
    [InlineData("api", "next", "api next")]
    [InlineData("api", "api@dc2", "api")]
    [InlineData("api@dc2", "", "")]
    [InlineData(ReportLimits.Other, "", "")]
    [InlineData("", "", "")]
    public void Calls_that_never_arrive_count_once_for_each_local_service(string destination, string target, string expected)
    {
        var key = new TrafficKey(Inbound: false, "web", destination, Target: target);
        PartReport[] proxies = [Sidecar("web", new TrafficRow(key, Failed: 9) { Seconds = 60 })];

        ServiceTraffic[] services = TrafficSummaries.Services(PackedTraffic.Of(proxies, long.MaxValue).Rows());

        Assert.Equal(expected, string.Join(' ', services.Select(it => it.Name)));
        foreach (ServiceTraffic service in services)
        {
            Assert.Null(service.Stats);
            Assert.Equal(9, service.SeenByCallers!.Failed);
            Assert.Equal([service], Of(service.Name, TokenWith(Reads(service.Name)), proxies).Services);
        }
    }

    [Theory]
    [InlineData(AclAccess.Read, "shop", 1)]
    [InlineData(AclAccess.Deny, "(hidden)", 0)]
    public void The_names_of_routes_and_certificates_need_the_right_to_read_the_mesh(AclAccess mesh, string route, int certificates)
    {
        PartReport[] proxies = [_proxies[^1] with { Facts = [new PartFact(PartFact.Certificate, "shop", "2030-01-01T00:00:00Z", "")] }];
        Authorizer reader = TokenWith(
            Reads("edge"), Reads("web"), AclRule.All(AclResource.Node, AclAccess.Read), AclRule.One(AclResource.Mesh, "", mesh));

        Assert.Equal(route, Assert.Single(Of("edge", reader, proxies).Routes).Route);
        Assert.Equal(route, Assert.Single(Of("web", reader, proxies).Routes).Route);
        Assert.Equal(certificates, Of("edge", reader, proxies).Instances.Single().Facts.Count);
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
        Assert.Equal(660, Assert.Single(summary.Services).Stats!.Calls);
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

    private static TrafficSummary Of(string service, Authorizer reader) => Of(service, reader, _proxies);

    private static TrafficSummary Of(string service, Authorizer reader, PartReport[] proxies) => TrafficSummaries.Of(
        service, [PackedTraffic.Of(proxies, long.MaxValue)], new Evidence([new NodeEvidence("n1", proxies)], LeaderAge: null), reader);
}
