namespace K8sConsul.EndToEnd.Tests.MeshProxy;

/// <summary>A server, a client agent and its proxies, each of this release or of an earlier one.</summary>
public sealed class MixedFeedTests
{
    private const string Path = "/v1/status/leader";

    [Theory]
    [FullTier(Part.Mesh)]
    [InlineData("old", "old", "new")]
    [InlineData("old", "new", "old")]
    [InlineData("old", "new", "new")]
    [InlineData("new", "old", "old")]
    [InlineData("new", "old", "new")]
    [InlineData("new", "new", "old")]
    [InlineData("2.3", "2.3", "new")]
    [InlineData("2.3", "new", "2.3")]
    [InlineData("2.3", "new", "new")]
    [InlineData("new", "2.3", "2.3")]
    [InlineData("new", "2.3", "new")]
    [InlineData("new", "new", "2.3")]
    [InlineData("2.2", "2.2", "new")]
    [InlineData("2.2", "new", "2.2")]
    [InlineData("2.2", "new", "new")]
    [InlineData("new", "2.2", "2.2")]
    [InlineData("new", "2.2", "new")]
    [InlineData("new", "new", "2.2")]
    [InlineData("2.1", "2.1", "new")]
    [InlineData("2.1", "new", "2.1")]
    [InlineData("2.1", "new", "new")]
    [InlineData("new", "2.1", "2.1")]
    [InlineData("new", "2.1", "new")]
    [InlineData("new", "new", "2.1")]
    public async Task A_gateway_and_a_sidecar_follow_routes_and_intentions(string servers, string clients, string proxies)
    {
        using var shell = new Shell(AgentProcess.Program);
        await using var server = new AgentProcess("server", shell.Directory, "-server", "-bootstrap") { Executable = ProgramOf(servers) };
        await using var client = new AgentProcess("client", shell.Directory, "-retry-join=" + server.LanAddress)
        {
            Executable = ProgramOf(clients),
        };
        await server.StartWithLeaderAsync();
        await client.StartWithLeaderAsync();
        int port = Ports.Take();
        await client.PutAsync("config", """{"Kind": "service-defaults", "Name": "api", "Protocol": "http"}""");
        await client.PutAsync("config", $$"""
            {"Kind": "api-gateway", "Name": "edge", "Listeners": [{"Name": "web", "Port": {{port}}, "Protocol": "http"}]}
            """);
        await using var sidecars = new Sidecars();
        await sidecars.StartAsync(client, "api", program: ProgramOf(proxies));
        string command = $"connect proxy -http-addr {client.Address}:{client.HttpPort} -gateway api -register -service edge";
        await using var gateway = new BackgroundProcess(ProgramOf(proxies), [.. command.Split(' '), "-wait-for-registration"]);
        await sidecars.ExpectAsync(port, Path, 404, "no route", [server, client]);

        await client.PutAsync("config", """
            {"Kind": "http-route", "Name": "api", "Parents": [{"Name": "edge"}], "Rules": [{"Services": [{"Name": "api"}]}]}
            """);
        await sidecars.ExpectAsync(port, Path, 200, server.RpcAddress, [server, client]);

        await client.PutAsync("config", """{"Kind": "service-intentions", "Name": "api", "Sources": [{"Name": "*", "Action": "deny"}]}""");
        await sidecars.ExpectAsync(port, Path, 403, string.Empty, [server, client]);
    }

    private static string ProgramOf(string release) => release switch
    {
        "old" => Release.Previous.Program,
        "2.3" => Release.BeforeRehearsals.Program,
        "2.2" => Release.BeforeKeyHistory.Program,
        "2.1" => Release.BeforeClusterIds.Program,
        _ => AgentProcess.Program,
    };
}
