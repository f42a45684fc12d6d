using System.Security.Cryptography;
using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Agent.Tests.Acl;

/// <summary>What HashiCorp's Go client and its test server expect of a current Consul.</summary>
[Collection(nameof(SecuredAgents))]
public sealed class GoClientTests(SecuredAgents agents)
{
    [Fact]
    public async Task Before_the_bootstrap_the_error_of_an_unknown_token_says_so()
    {
        await using OurAgent agent = await OurAgent.StartAsync("acl { enabled = true }");
        string[] requests = ["GET acl/tokens", "GET agent/self"];
        foreach (string request in requests)
        {
            (int status, string text) = await agent.SendAsync("unknown", request);
            Assert.Equal("ACL system must be bootstrapped before making any requests that require authorization: ACL not found", text);
            Assert.Equal(RefusalCode.TokenNotFound, RefusalTexts.CodeOf(status, text));
            Assert.Equal((403, "ACL not found"), await agents.Primary.SendAsync("unknown", request));
        }
    }

    [Fact]
    public async Task The_configured_cluster_ID_becomes_the_trust_domain()
    {
        string id = Guid.NewGuid().ToString();
        await using OurAgent agent = await OurAgent.StartAsync($$"""connect { ca_config { cluster_id = "{{id}}" } }""");

        Assert.Equal(id + ".consul", (await agent.JsonAsync("GET agent/connect/ca/roots", token: "")).Text("TrustDomain"));

        // The configuration that a client reads can be written back, and keeps the trust domain.
        await agent.JsonAsync("PUT connect/ca/configuration", await agent.JsonAsync("GET connect/ca/configuration", token: ""), token: "");
        Assert.Equal(id + ".consul", (await agent.JsonAsync("GET connect/ca/roots", token: "")).Text("TrustDomain"));
    }

    [Fact]
    public async Task A_peering_token_does_not_name_an_HTTPS_port_without_a_certificate()
    {
        await using OurAgent agent = await OurAgent.StartAsync($"ports {{ https = {Ports.Take(1)[0]} }}");

        JsonNode invitation = await agent.JsonAsync("POST peering/token", new { PeerName = "guest" }, token: "");

        await agents.Primary.JsonAsync("POST peering/establish", new { PeerName = "host", PeeringToken = invitation.Text("PeeringToken") });
        Assert.Single((await agents.Primary.JsonAsync("GET peering/host"))["PeerServerAddresses"]!.AsArray(), address =>
            ((string)address!).EndsWith($":{agent.Http.BaseAddress!.Port}", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_list_of_auth_methods_has_the_lifetime_of_their_tokens()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var config = new { JWTValidationPubKeys = new[] { key.ExportSubjectPublicKeyInfoPem() } };
        await agents.Primary.JsonAsync("PUT acl/auth-method", new { Name = "listed", Type = "jwt", MaxTokenTTL = "10m", Config = config });

        JsonArray methods = (await agents.Primary.JsonAsync("GET acl/auth-methods")).AsArray();

        Assert.Equal("10m0s", methods.Single(method => method.Text("Name") == "listed").Text("MaxTokenTTL"));
    }
}
