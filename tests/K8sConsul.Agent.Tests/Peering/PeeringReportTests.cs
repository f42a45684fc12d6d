using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Acl;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Peering;

/// <summary>What the leader of east reports about its peerings, from which <c>consul status</c> makes its diagnosis.</summary>
public sealed class PeeringReportTests : IAsyncLifetime
{
    private OurAgent _east = null!;

    public async ValueTask InitializeAsync() => _east = await OurAgent.StartAsync(
        $$"""
        acl { enabled = true default_policy = "deny" tokens { initial_management = "{{AclHttp.Root}}" agent = "{{AclHttp.Root}}" } }
        """,
        AclHttp.Root);

    public ValueTask DisposeAsync() => _east.DisposeAsync();

    [Fact]
    public async Task The_report_follows_a_peering_from_before_its_start_to_its_failure()
    {
        object[] services = [new { Name = "db", Consumers = new[] { new { Peer = "west" } } }];
        await _east.JsonAsync("PUT config", new { Kind = "exported-services", Name = "default", Services = services });
        await ReportsAsync("unknown-consumer west");

        await using (OurAgent west = await OurAgent.StartAsync(string.Empty))
        {
            await ConnectAsync(west, "west");
            await ReportsAsync(string.Empty);
            await west.JsonAsync("DELETE peering/east-as-west");
            await ReportsAsync("peer-terminated west");
            await ConnectAsync(west, "west");
        }

        Assert.Equal("FAILING", (await _east.JsonAsync("GET peering/west")).Text("State"));
        await ReportsAsync("peer-failing west");
    }

    [Fact]
    public async Task A_peer_that_queries_us_but_cannot_be_reached_is_not_reported_as_failing()
    {
        await using OurAgent west = await OurAgent.StartAsync(string.Empty);
        string token = (await _east.JsonAsync("POST peering/token", new { PeerName = "west" })).Text("PeeringToken");
        string[] unreachable = [$"127.0.0.1:{Ports.Take()}"];

        await west.JsonAsync(
            "POST peering/establish", new { PeerName = "east", PeeringToken = token, ServerExternalAddresses = unreachable });

        await ReportsAsync("peer-one-way west");
    }

    [Fact]
    public async Task A_trust_domain_that_is_taken_is_reported_with_both_peerings()
    {
        await using OurAgent west = await OurAgent.StartAsync(string.Empty);
        await west.JsonAsync("GET connect/ca/roots");
        await _east.JsonAsync("GET connect/ca/roots");
        await _east.JsonAsync("PUT agent/service/register", new { Name = "mesh-gateway", Kind = "mesh-gateway", Port = 1 });
        await ConnectAsync(west, "first");
        await Eventually.TrueAsync(
            "the roots are stored", async () => (await _east.JsonAsync("GET peering/first"))["PeerTrustDomain"] is not null);

        await ConnectAsync(west, "second");

        Assert.Equal("first", (await ReportsAsync("trust-domain-taken second"))[0].Text("Detail"));
    }

    [Theory]
    [InlineData("", false, false)]
    [InlineData("peering = \"deny\"", true, false)]
    [InlineData("mesh = \"deny\"", false, true)]
    public async Task A_rule_that_denies_a_feature_hides_its_report(string rule, bool hidesPeerings, bool hidesGateways)
    {
        object request = new { Policies = await _east.LinkAsync($"operator = \"read\"\n{rule}") };
        string token = (await _east.JsonAsync("PUT acl/token", request)).Text("SecretID");

        JsonNode leader = await LeaderAsync(token);

        Assert.Equal((hidesPeerings, hidesGateways), ((bool)leader["Peerings"]!["Hidden"]!, (bool)leader["Gateways"]!["Hidden"]!));
    }

    [Fact]
    public async Task A_finding_names_only_the_services_that_the_token_may_read()
    {
        foreach (string name in new[] { "open", "secret-a", "secret-b" })
        {
            await _east.JsonAsync("PUT config", new { Kind = "terminating-gateway", Name = name });
        }

        object request = new { Policies = await _east.LinkAsync("operator = \"read\"\nservice \"open\" { policy = \"read\" }") };
        JsonNode leader = await LeaderAsync((await _east.JsonAsync("PUT acl/token", request)).Text("SecretID"));

        Assert.Equal(
            ["terminating-gateway/open", "a service that the token may not read"],
            leader["Gateways"]!["Findings"]!.AsArray().Select(static found => found.Text("Subject")));
    }

    private async Task ConnectAsync(OurAgent west, string name)
    {
        JsonNode token = await _east.JsonAsync("POST peering/token", new { PeerName = name });
        await west.JsonAsync("POST peering/establish", new { PeerName = "east-as-" + name, PeeringToken = token.Text("PeeringToken") });
    }

    private Task<JsonNode> LeaderAsync(string token) => Eventually.GetAsync("the leader reports", async () =>
        (await _east.JsonAsync("GET operator/cluster", token: token))["Servers"]!.AsArray()
            .FirstOrDefault(static server => server!["Peerings"] is not null));

    private Task<JsonArray> ReportsAsync(string expected) => Eventually.GetAsync($"the findings are \"{expected}\"", async () =>
    {
        JsonArray findings = (await LeaderAsync(AclHttp.Root))["Peerings"]!["Findings"]!.AsArray();
        string actual = string.Join(", ", findings.Select(static found => $"{found.Text("Kind")} {found.Text("Subject")}"));
        return actual == expected ? findings : null;
    });
}
