using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Acl;

namespace K8sConsul.Agent.Tests.Proxies;

/// <summary>A proxy gets the JWT providers that its intentions and routes name, and no others.</summary>
public sealed class JwtFeedTests(MeshAgents agents) : IClassFixture<MeshAgents>
{
    // Each test has services and a provider of its own.
    private readonly string _db = $"db-{Guid.NewGuid():N}";

    private string Jwt => "'JWT':{'Providers':[{'Name':'" + _db + "'}]}";

    [Theory]
    [InlineData("server")]
    [InlineData("client")]
    public async Task A_sidecar_follows_the_provider_of_its_intentions_with_the_rights_of_its_service(string role)
    {
        await ProtectServiceAsync();
        await agents[role].JsonAsync("PUT agent/service/register", new { Name = _db, Connect = new { SidecarService = new { } } });
        string token = await agents["server"].TokenAsync($$"""service_prefix "{{_db}}" { policy = "write" }""");
        string path = $"GET agent/connect/proxy-config/{_db}-sidecar-proxy";
        JsonNode first = await agents[role].JsonAsync($"{path}?format-version=9", token: token);
        Assert.Equal("first", IssuersOf(first));

        Task<JsonNode> next = agents[role].JsonAsync($"{path}?format-version=9&hash={first["Hash"]}", token: token);
        await WriteProviderAsync(_db, "second");

        Assert.Equal("second", IssuersOf(await next));
        Assert.Empty(IssuersOf(await agents[role].JsonAsync($"{path}?format-version=8", token: token)));
    }

    [Fact]
    public async Task A_terminating_gateway_gets_the_providers_of_its_services()
    {
        await ProtectServiceAsync();
        await WriteAsync($"'Kind':'terminating-gateway','Name':'{_db}-gateway','Services':[{{'Name':'{_db}'}}]");

        Assert.Equal("first", await IssuersOfGatewayAsync("terminating-gateway"));
    }

    [Fact]
    public async Task An_API_gateway_gets_the_providers_of_its_routes()
    {
        await WriteAsync($"'Kind':'api-gateway','Name':'{_db}-gateway','Listeners':[{{'Name':'a','Port':1,'Protocol':'http'}}]");
        await WriteAsync($"'Kind':'http-route','Name':'{_db}','Parents':[{{'Name':'{_db}-gateway'}}],'Rules':[{{'Filters':{{{Jwt}}}}}]");
        await WriteProviderAsync(_db, "first");

        Assert.Equal("first", await IssuersOfGatewayAsync("api-gateway"));
    }

    [Theory]
    [InlineData("client", "sidecar-proxy")]
    [InlineData("server", "gateway")]
    public async Task Only_an_older_proxy_gets_a_deny_for_the_header_of_the_payload(string role, string proxy)
    {
        await ProtectServiceAsync();
        await WriteAsync($"'Kind':'jwt-provider','Name':'{_db}','JSONWebKeySet':{{'Local':{{'Filename':'/keys'}}}},"
            + "'Forwarding':{'HeaderName':'X-User'}");
        await WriteAsync($"'Kind':'service-intentions','Name':'{_db}','Sources':[{{'Name':'web','Permissions':["
            + $"{{'Action':'allow','HTTP':{{'PathPrefix':'/admin'}},{Jwt}}}]}}]");
        await WriteAsync($"'Kind':'terminating-gateway','Name':'{_db}-gateway','Services':[{{'Name':'{_db}'}}]");
        await agents[role].JsonAsync("PUT agent/service/register", new { Name = _db, Connect = new { SidecarService = new { } } });
        await agents[role].JsonAsync("PUT agent/service/register", new { Name = _db + "-gateway", Kind = "terminating-gateway", Port = 1 });
        string path = $"GET agent/connect/proxy-config/{_db}-{proxy}?format-version=";

        Assert.Contains("X_User", (await agents[role].JsonAsync(path + "8")).ToJsonString(), StringComparison.Ordinal);
        Assert.DoesNotContain("X_User", (await agents[role].JsonAsync(path + "9")).ToJsonString(), StringComparison.Ordinal);
    }

    private static string IssuersOf(JsonNode config) => string.Join(' ', config["Entries"]!.AsArray()
        .Where(static entry => entry.Text("Kind") == "jwt-provider")
        .Select(static entry => entry.Text("Issuer")));

    private async Task<string> IssuersOfGatewayAsync(string kind)
    {
        await agents["client"].JsonAsync("PUT agent/service/register", new { Name = _db + "-gateway", Kind = kind, Port = 8443 });
        return IssuersOf(await agents["client"].JsonAsync($"GET agent/connect/proxy-config/{_db}-gateway?format-version=9"));
    }

    private async Task ProtectServiceAsync()
    {
        await WriteProviderAsync(_db, "first");
        await WriteProviderAsync(_db + "-unused", "unused");
        await WriteAsync($"'Kind':'service-defaults','Name':'{_db}','Protocol':'http'");
        await WriteAsync($"'Kind':'service-intentions','Name':'{_db}',{Jwt},'Sources':[{{'Name':'web','Action':'allow'}}]");
    }

    private Task<JsonNode> WriteProviderAsync(string name, string issuer) =>
        WriteAsync($"'Kind':'jwt-provider','Name':'{name}','Issuer':'{issuer}','JSONWebKeySet':{{'Local':{{'Filename':'/keys'}}}}");

    private Task<JsonNode> WriteAsync(string members) => agents["server"].JsonAsync("PUT config", $"{{{members}}}".Replace('\'', '"'));
}
