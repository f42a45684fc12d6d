using System.Text;
using System.Text.Json;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Gossip;
using K8sConsul.Outcomes;
using K8sConsul.Server.Assessments;
using K8sConsul.State;

using static K8sConsul.Agent.Tests.Server.Assessments.Samples;

namespace K8sConsul.Agent.Tests.Server.Assessments;

public sealed class ReportAdmissionTests
{
    private static readonly AclRule _ownNode = AclRule.One(AclResource.Node, "n1", AclAccess.Write);

    private readonly StateStore _catalog = CatalogOf([SidecarRecord("n1", "web"), SidecarRecord("n2", "api")]);

    [Fact]
    public void An_agent_reports_about_the_proxies_that_are_registered_on_its_node()
    {
        PartReport kept = Admit(Sidecar("web", Received("x", "web", 1)), _ownNode)[1];

        Assert.Equal(("web", 1), (kept.Service, kept.Traffic.Count));
    }

    [Theory]
    [InlineData("api-proxy")] // It is on another node.
    [InlineData("web-proxy")] // It serves another service.
    [InlineData("")]
    public void What_it_says_about_another_service_counts_only_against_its_node(string proxyId)
    {
        PartReport api = Sidecar("api", Received("x", "api", 0, errors: 9)) with { ProxyId = proxyId, Jobs = [Failing(JobKinds.Listener)] };

        PartReport kept = Admit(api, _ownNode)[1];

        Assert.Equal(("", "", 0, 1), (kept.Service, kept.ProxyId, kept.Traffic.Count, kept.Jobs.Count));
        Assert.Equal("api", Admit(api, _ownNode, AclRule.One(AclResource.Service, "api", AclAccess.Write))[1].Service);
    }

    [Fact]
    public void A_proxy_cannot_pose_as_an_agent() => Assert.Single(Admit(AgentWith(Failing(JobKinds.Dns)), _ownNode));

    [Fact]
    public void Traffic_in_which_the_sender_has_no_part_is_dropped()
    {
        PartReport web = Sidecar("web", Sent("web", "api", 1), Sent("api", "web", 1), Received("web", "api", 1));

        Assert.Equal(new TrafficKey(Inbound: false, "web", "api"), Assert.Single(ReportRules.Clean(web).Traffic).Key);
    }

    [Fact]
    public void Lists_texts_and_numbers_are_bounded()
    {
        string job = $$"""{"Name":"dns","Failed":-4,"Seconds":2147483647,"Error":"\u001b[2J{{new string('x', 900)}}"}""";
        string row = $$"""{"Key":{"Source":"web"},"Succeeded":{{long.MaxValue}},"Latency":[{{string.Join(',', new int[99])}}]}""";
        string json = $$"""
            {"Kind":"connect-proxy","Service":"web","Later":1,
             "Jobs":[null,{{string.Join(',', Enumerable.Repeat(job, 99))}}],"Traffic":[null,{{row}}]}
            """;

        PartReport clean = ReportRules.Clean(JsonSerializer.Deserialize(json, OutcomeJson.Default.PartReport)!);

        Assert.Equal(ReportLimits.JobsMax, clean.Jobs.Count);
        Assert.Equal((0, ReportLimits.ErrorLengthMax, ' '), (clean.Jobs[0].Failed, clean.Jobs[0].Error.Length, clean.Jobs[0].Error[0]));
        Assert.InRange(clean.Jobs[0].Seconds, 1, int.MaxValue / 2);
        Assert.Equal((1, LatencyBuckets.Count), (clean.Traffic.Single().Seconds, clean.Traffic[0].Latency.Length));
        Assert.InRange(clean.Traffic[0].Succeeded, 1, long.MaxValue / 1_000_000);
    }

    [Fact]
    public void A_report_beyond_its_share_loses_notices_and_traffic_before_what_degrades()
    {
        JobReport notice = Failing(JobKinds.Handshake) with { Error = new string('x', 300) };
        IEnumerable<PartReport> noisy = Enumerable.Range(0, 200)
            .Select(n => Sidecar($"s{n}", Received("web", $"s{n}", 1)) with { Jobs = [notice with { Subject = $"{n}" }] });
        PartReport broken = Sidecar("last") with { Jobs = [Failing(JobKinds.Listener)] };

        var stored = StoredReport.Of([AgentWith(), .. noisy, broken], clockUnixMs: 0, members: 5000);

        Assert.InRange(stored.Parts.Count, 10, 100);
        Assert.Equal("listener", Assert.Single(stored.Parts.SelectMany(part => part.Jobs)).Name);
        Assert.InRange(stored.Traffic.Rows().Count(), 0, 10);
    }

    [Theory]
    [InlineData("""{"Node":"n1","NodeId":"id-n1","ClockUnixMs":9223372036854775807,"Agent":{},"Proxies":[null]}""", 200)]
    [InlineData("""{"Node":"n1","NodeId":"another","ClockUnixMs":0,"Agent":{}}""", 409)]
    [InlineData("""{"Node":"n2","NodeId":"id-n2","ClockUnixMs":0,"Agent":{}}""", 400)]
    [InlineData("""{"Node":"n1","NodeId":"id-n1","ClockUnixMs":0,"Agent":null}""", 400)]
    [InlineData("""{"Node":"n1","NodeId":"id-n1","ClockUnixMs":0,"Agent":{"Jobs":[{"Name":null}]}}""", 400)]
    [InlineData("null", 400)]
    [InlineData("", 400)]
    public async Task The_leader_accepts_a_report_only_from_the_member_of_that_name(string body, int status)
    {
        var endpoints = new FindingEndpoints(
            _catalog, () => MemberList.From(1, [MemberNamed("n1"), MemberNamed("n2")]), new FakeTimeProvider());
        var request = new ApiRequest
        {
            Method = "PUT",
            Path = ReportSchedule.Path + "n1",
            Argument = "n1",
            Body = Encoding.UTF8.GetBytes(body),
            Source = new ApiSource("n1", "dc1", ""),
            Authorizer = TokenWith(_ownNode),
        };

        Exception? refusal = await Record.ExceptionAsync(async () => (await endpoints.ReceiveAsync(request, default)).Dispose());

        Assert.Equal(status, refusal is null ? 200 : Assert.IsType<ApiRefusedException>(refusal).Status);
    }

    private List<PartReport> Admit(PartReport proxy, params AclRule[] rules) => ReportAdmission.PartsOf(
        new NodeReport("n1", "id-n1", 0, AgentWith()) { Proxies = [proxy] }, PartReport.Agent, _catalog.Current, TokenWith(rules));
}
