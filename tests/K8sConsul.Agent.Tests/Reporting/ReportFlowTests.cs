using System.Net;
using System.Net.Sockets;
using System.Text.Json.Serialization.Metadata;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Dns;
using K8sConsul.Outcomes;
using static K8sConsul.Agent.Tests.Server.Assessments.Samples;

namespace K8sConsul.Agent.Tests.Reporting;

/// <summary>From a failure in a running agent to the leader's findings.</summary>
public sealed class ReportFlowTests
{
    private const string Root = "11111111-1111-1111-1111-111111111111";

    private const string WithAcls = $$"""
        acl { enabled = true default_policy = "deny" tokens { initial_management = "{{Root}}" agent = "{{Root}}" } }
        """;

    [Fact]
    public async Task The_report_of_a_proxy_reaches_the_leader_if_its_token_may_write_the_service()
    {
        await using OurAgent agent = await OurAgent.StartAsync(WithAcls, Root);
        await PutAsync(agent, "/v1/agent/service/register", """{"Name":"web","Port":80,"Connect":{"SidecarService":{}}}""");
        using var api = new HttpClient { BaseAddress = agent.Http.BaseAddress };
        api.DefaultRequestHeaders.Add("X-Consul-Token", await ServiceTokenAsync(agent, "api"));
        PartReport web = Sidecar("web", Received("api", "web", 60)) with
        {
            ProxyId = "web-sidecar-proxy",
            Jobs = [Failing(JobKinds.Listener)],
        };

        Assert.Equal(HttpStatusCode.Forbidden, await ReportAsync(api, web));
        Assert.Equal(HttpStatusCode.BadRequest, await ReportAsync(api, web with { Service = "api" }));
        Assert.Equal(HttpStatusCode.BadRequest, await ReportAsync(api, Sidecar("api") with { Kind = PartReport.Server }));
        Assert.Equal(HttpStatusCode.OK, await ReportAsync(agent.Http, web));

        FindingCase found = await CaseAsync(agent, "/v1/operator/findings", "listener");
        TrafficSummary traffic = await GetAsync(agent, "/v1/internal/ui/traffic?service=web", OutcomeJson.Default.TrafficSummary);
        Assert.Equal(("n1", "web", "broken"), (found.Node, found.Service, found.Error));
        Assert.Equal(1, Assert.Single(traffic.Edges).Stats.Rate);
    }

    [Fact]
    public async Task A_registrator_is_named_with_its_node_and_the_token_of_an_application_gives_only_a_notice()
    {
        const string Path = "/v1/agent/registrator/report";
        await using OurAgent agent = await OurAgent.StartAsync(WithAcls, Root);
        using var host = new HttpClient { BaseAddress = agent.Http.BaseAddress };
        var report = new PartReport(ControllerKinds.Registrator) { Jobs = [Failing(JobKinds.RegistratorSource)] };
        Assert.Equal(HttpStatusCode.Forbidden, await ReportAsync(host, report, Path));
        host.DefaultRequestHeaders.Add("X-Consul-Token", await ServiceTokenAsync(agent, "api"));

        Assert.Equal(HttpStatusCode.BadRequest, await ReportAsync(host, report with { Kind = PartReport.Agent }, Path));
        Assert.Equal(HttpStatusCode.OK, await ReportAsync(host, report, Path));

        FindingCase found = await CaseAsync(agent, "/v1/operator/findings", "registrator-source");
        Assert.Equal(("registrator", "n1", "broken"), (found.Part, found.Node, found.Error));

        Assessment weak = await GetAsync(agent, "/v1/agent/findings", OutcomeJson.Default.Assessment);
        Assert.False(Assert.Single(weak.Findings, finding => finding.Name == "registrator-source").Degrades);

        Assert.Equal(HttpStatusCode.OK, await ReportAsync(agent.Http, report, Path));
        Assessment strong = await GetAsync(agent, "/v1/agent/findings", OutcomeJson.Default.Assessment);
        Assert.Contains(strong.Findings, finding => finding is { Name: "registrator-source", Degrades: true });
    }

    [Fact]
    public async Task The_leader_takes_the_report_of_the_operator_and_a_weak_token_gives_only_a_notice_about_sync()
    {
        const string Path = "/v1/operator/controller-report";
        await using OurAgent agent = await OurAgent.StartAsync(WithAcls, Root);
        using var api = new HttpClient { BaseAddress = agent.Http.BaseAddress };
        api.DefaultRequestHeaders.Add("X-Consul-Token", await ServiceTokenAsync(agent, "api"));
        var ofOperator = new PartReport(ControllerKinds.Operator) { Jobs = [Failing(JobKinds.DnsForwarding)] };
        var ofSync = new PartReport(ControllerKinds.ServiceSync, "sync") { Jobs = [Failing(JobKinds.ServiceSync, "to-k8s")] };
        Assert.Equal(HttpStatusCode.Forbidden, await ReportAsync(api, ofOperator, Path));

        Assessment all = new();
        await agent.UntilAsync("the leader has both reports", async () =>
        {
            Assert.Equal(HttpStatusCode.OK, await ReportAsync(agent.Http, ofOperator, Path));
            Assert.Equal(HttpStatusCode.OK, await ReportAsync(api, ofSync, Path));
            all = await GetAsync(agent, "/v1/operator/findings", OutcomeJson.Default.Assessment);
            return all.Findings.Count(found => JobKinds.Find(found.Name)?.Controller is not null) == 2;
        });

        var shown = all.Findings.Select(found => (found.Name, found.Area, found.Degrades, found.Cases[0].Part, found.Cases[0].Subject));
        Assert.Contains(("dns-forwarding", "dns", true, "operator", ""), shown);
        Assert.Contains(("service-sync", "services", false, "service-sync", "sync to-k8s"), shown);
        Assert.Equal(0, all.Proxies);
    }

    [Fact]
    public async Task A_denied_sync_names_the_service()
    {
        await using OurAgent agent = await OurAgent.StartAsync(WithAcls + """ service { name = "db" }""", Root);

        Assert.StartsWith("ACLs deny the service db: ", (await CaseAsync(agent, "/v1/agent/findings", "sync")).Error);
    }

    [Fact]
    public async Task A_bootstrap_entry_that_is_refused_is_found()
    {
        await using OurAgent agent = await OurAgent.StartAsync(
            """config_entries { bootstrap = [{ kind = "service-splitter", name = "db", splits = [{ weight = 100 }] }] }""");

        Assert.StartsWith("service-splitter/db: ", (await CaseAsync(agent, "/v1/agent/findings", "bootstrap-entry")).Error);
    }

    [Fact]
    public async Task A_recursor_that_does_not_respond_is_found()
    {
        using var recursor = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        await using OurAgent agent = await OurAgent.StartAsync(
            $$"""recursors = ["{{recursor.Client.LocalEndPoint}}"] dns_config { recursor_timeout = "1ms" }""");
        byte[] query = new byte[QueryWriter.LengthMax];
        int length = QueryWriter.Write(query, 1, DomainName.Parse("example.test."), RRType.A, recursionDesired: true, udpSize: null);
        using var client = new UdpClient(AddressFamily.InterNetwork);

        await client.SendAsync(query.AsMemory(0, length), agent.DnsEndPoint);

        Assert.EndsWith("does not respond", (await CaseAsync(agent, "/v1/agent/findings", "dns-recursor")).Error);
    }

    [Fact]
    public async Task Requests_that_a_limit_refuses_are_found_and_the_status_of_a_service_is_not()
    {
        await using OurAgent agent = await OurAgent.StartAsync("");
        await PutAsync(agent, "/v1/agent/service/register", """{"Name":"web","Check":{"TTL":"1h"}}""");
        using HttpResponseMessage critical = await agent.Http.GetAsync("/v1/agent/health/service/name/web");
        Assessment before = await GetAsync(agent, "/v1/agent/findings", OutcomeJson.Default.Assessment);

        await agent.ReloadAsync("limits { rpc_rate = 0.001 rpc_max_burst = 1 }");
        (await agent.Http.GetAsync("/v1/kv/a")).Dispose();
        (await agent.Http.GetAsync("/v1/kv/a")).Dispose();

        Assert.Equal(HttpStatusCode.ServiceUnavailable, critical.StatusCode);
        Assert.DoesNotContain(before.Findings, found => found.Name == "rate-limit");
        Assert.Equal("/v1/kv/: limits.rpc_rate is exceeded", (await CaseAsync(agent, "/v1/agent/findings", "rate-limit")).Error);
    }

    [Fact]
    public async Task A_refusal_with_the_text_of_Consul_gets_the_name_of_its_limit()
    {
        await using OurAgent agent = await OurAgent.StartAsync("");
        await agent.ReloadAsync("""limits { request_limits { mode = "enforcing" write_rate = 0.001 } }""");

        (await agent.Http.DeleteAsync("/v1/kv/a")).Dispose();
        (await agent.Http.DeleteAsync("/v1/kv/a")).Dispose();

        string error = (await CaseAsync(agent, "/v1/agent/findings", "rate-limit")).Error;
        Assert.EndsWith("try again later. The limit is limits.request_limits.write_rate of the servers", error);
    }

    private static async Task<FindingCase> CaseAsync(OurAgent agent, string path, string name)
    {
        PartFinding? found = null;
        await agent.UntilAsync($"{path} has {name}", async () =>
        {
            found = (await GetAsync(agent, path, OutcomeJson.Default.Assessment)).Findings.FirstOrDefault(it => it.Name == name);
            return found is not null;
        });
        return Assert.Single(found!.Cases);
    }

    private static async Task<T> GetAsync<T>(OurAgent agent, string path, JsonTypeInfo<T> type) =>
        (await agent.Http.GetFromJsonAsync(path, type))!;

    private static async Task<HttpStatusCode> ReportAsync(HttpClient client, PartReport report, string path = "/v1/agent/connect/report")
    {
        using HttpResponseMessage response = await client.PutAsJsonAsync(path, report, OutcomeJson.Default.PartReport);
        return response.StatusCode;
    }

    private static async Task<string> ServiceTokenAsync(OurAgent agent, string service)
    {
        const string Secret = "22222222-2222-2222-2222-222222222222";
        await PutAsync(agent, "/v1/acl/token", $$"""{"SecretID":"{{Secret}}","ServiceIdentities":[{"ServiceName":"{{service}}"}]}""");
        return Secret;
    }

    private static async Task PutAsync(OurAgent agent, string path, string body)
    {
        using var content = new StringContent(body);
        using HttpResponseMessage response = await agent.Http.PutAsync(path, content);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }
}
