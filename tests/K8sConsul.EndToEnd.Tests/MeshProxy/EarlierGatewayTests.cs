using System.Net;

namespace K8sConsul.EndToEnd.Tests.MeshProxy;

/// <summary>An API gateway of release 2.1, with an agent of this one.</summary>
public sealed class EarlierGatewayTests
{
    /// <summary>The service has no instance, so a route that is served responds with 503.</summary>
    [Fact]
    [FullTier(Part.Mesh)]
    public async Task It_denies_a_route_with_allowed_addresses_and_serves_one_with_limits()
    {
        using var shell = new Shell(AgentProcess.Program);
        await using var agent = new AgentProcess("agent", shell.Directory, "-dev");
        await agent.StartWithLeaderAsync();
        int port = Ports.Take(1)[0];
        await agent.PutAsync("config", $$"""
            {"Kind": "api-gateway", "Name": "edge", "Listeners": [{"Name": "web", "Port": {{port}}, "Protocol": "http"}]}
            """);
        await agent.PutAsync("config", Route("restricted", """{"AllowedAddresses": ["192.0.2.1"]}"""));
        await agent.PutAsync("config", Route(string.Empty, "{}"));
        await agent.PutAsync("config", Route("limited", """{"Limits": {"MaxRequestBytes": 1}, "CORS": {"AllowOrigins": ["*"]}}"""));
        string command = $"connect proxy -http-addr {agent.Address}:{agent.HttpPort} -gateway api -register -service edge";
        await using var gateway = new BackgroundProcess(Release.BeforeClusterIds.Program, command.Split(' '));
        await gateway.WaitUntilAsync(
            "the gateway is healthy", async () => (await agent.Http.GetAsync("/v1/agent/health/service/id/edge")).IsSuccessStatusCode);

        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using HttpResponseMessage restricted = await client.GetAsync($"http://127.0.0.1:{port}/restricted");
        using HttpResponseMessage limited = await client.GetAsync($"http://127.0.0.1:{port}/limited");

        using HttpResponseMessage respelled = await client.GetAsync($"http://127.0.0.1:{port}//restricted");
        using HttpResponseMessage other = await client.GetAsync($"http://127.0.0.1:{port}/a%20b");
        Assert.Equal(HttpStatusCode.InternalServerError, restricted.StatusCode);
        Assert.Equal(HttpStatusCode.InternalServerError, respelled.StatusCode);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, other.StatusCode);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, limited.StatusCode);
        await Eventually.TrueAsync(
            () => agent.Log.Contains("do not serve a route or port", StringComparison.Ordinal), "the server warns of the gateway");
    }

    private static string Route(string name, string filters) => $$"""
        {"Kind": "http-route", "Name": "to-{{name}}", "Parents": [{"Name": "edge"}], "Rules": [
          {"Matches": [{"Path": {"Match": "prefix", "Value": "/{{name}}"} }], "Filters": {{filters}}, "Services": [{"Name": "api"}]}]}
        """;
}
