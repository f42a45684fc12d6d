using K8sConsul.Agent.Tests.Acl;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Http;

/// <summary>The rule at a real HTTP port. <c>TenancyTests</c> covers every route.</summary>
[Collection(nameof(SecuredAgents))]
public sealed class NamespaceRuleTests(SecuredAgents agents)
{
    private OurAgent Agent => agents.Primary;

    [Theory]
    [InlineData("PUT acl/policy?ns=&ns=team-a", """{"Name": "refused"}""")]
    [InlineData("PUT acl/policy", """{"Name": "refused", "name\u0073pace": "team-a"}""")]
    [InlineData("PUT acl/policy", """{"Name": "refused", "Namespace": "default", "Namespace": "team-a"} trailing""")]
    [InlineData("PUT acl/policy", """{"Name": "refused", "Description": "\ud800", "\ud800": "", "Partition": "\ud800"}""")]
    [InlineData("PUT acl/policy", """{"Name": "refused", "_NAME_space": "team-a"}""")]
    [InlineData("PUT kv/refused?partition=team-a", "1")]
    [InlineData("PUT agent/service/register", """
        {"Name": "refused", "Connect": {"sidecar_service": {"Proxy": {"Upstreams": [{"destination_namespace": "team-a"}]}}}}
        """)]
    [InlineData("PUT txn", """[{"KV": {"Verb": "get", "Key": "a", "Namespace": "team-a"}}, {"KV": {"Verb": "set", "Key": "refused"}}]""")]
    public async Task A_write_for_another_tenant_is_refused(string line, string body)
    {
        (int status, string text) = await Agent.SendAsync(AclHttp.Root, line, body);

        Assert.Equal(400, status);
        Assert.EndsWith("are a Consul Enterprise feature", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("X-Consul-Namespace")]
    [InlineData("X-Consul-Partition")]
    public async Task A_deletion_for_another_tenant_leaves_the_real_entry(string header)
    {
        string path = $"config/service-defaults/{header}";
        await Agent.JsonAsync("PUT config", new { Kind = "service-defaults", Name = header });
        using var request = new HttpRequestMessage(HttpMethod.Delete, "/v1/" + path) { Headers = { { header, "team-a" } } };

        using HttpResponseMessage response = await Agent.Http.SendAsync(request, TestContext.Current.CancellationToken);

        Assert.Equal(400, (int)response.StatusCode);
        Assert.Equal(200, await Agent.StatusAsync(AclHttp.Root, $"GET {path}"));
        await Agent.JsonAsync($"DELETE {path}?ns=default&partition=default");
        Assert.Equal(404, await Agent.StatusAsync(AclHttp.Root, $"GET {path}"));
    }

    [Theory]
    [InlineData("GET acl/policies?ns=team-a&partition=team-a", null)]
    [InlineData("POST internal/acl/authorize?ns=team-a", """[{"Resource": "acl", "Access": "read"}]""")]
    [InlineData("PUT txn?ns=team-a", """[{"KV": {"Verb": "get-tree", "Key": "absent/", "Namespace": "team-a"}}]""")]
    [InlineData("PUT kv/tenancy/value", """{"Namespace": "team-a"}""")]
    [InlineData("PUT acl/token", """{"Namespace": "default", "Partition": ""}""")]
    [InlineData("PUT config", """
        {"Kind": "service-resolver", "Name": "tenancy", "Subsets": {"partition": {}}, "Failover": {"partition": {"Service": "b"}}}
        """)]
    public async Task Reads_values_and_the_default_tenant_are_accepted(string line, string? body) =>
        Assert.Equal(200, await Agent.StatusAsync(AclHttp.Root, line, body));
}
