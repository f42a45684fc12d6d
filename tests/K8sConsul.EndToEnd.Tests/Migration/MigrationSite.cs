using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests.Migration;

/// <summary>A folder with certificates, a shell, and the agents of both products that a test starts there.</summary>
internal sealed class MigrationSite : IAsyncDisposable
{
    private readonly List<AgentProcess> _agents = [];

    public static string HashiCorp => RealConsulProgram.Locate();

    public Shell Shell { get; } = new(AgentProcess.Program);

    public string CaFile => PathOf("consul-agent-ca.pem");

    public string PathOf(string name) => Path.Combine(Shell.Directory, name);

    /// <returns>The settings for mutual TLS between agents, with one certificate for dc1 and dc2.</returns>
    public string CreateCertificates()
    {
        Assert.Equal(0, RealConsulProgram.Run(Shell.Directory, "tls", "ca", "create").ExitCode);
        Assert.Equal(
            0,
            RealConsulProgram.Run(Shell.Directory, "tls", "cert", "create", "-server", "-additional-dnsname=server.dc2.consul").ExitCode);
        return $"""
            ca_file = "{CaFile}"
            cert_file = "{PathOf("dc1-server-consul-0.pem")}"
            key_file = "{PathOf("dc1-server-consul-0-key.pem")}"
            verify_incoming_rpc = true
            verify_outgoing = true
            verify_server_hostname = true
            """;
    }

    public AgentProcess Start(string program, string name, params string[] arguments)
    {
        var agent = new AgentProcess(name, Shell.Directory, ["-hcl=disable_update_check = true", .. arguments]) { Executable = program };
        _agents.Add(agent);
        agent.Start();
        return agent;
    }

    /// <returns>The body of a successful response.</returns>
    public static async Task<string> PutAsync(AgentProcess agent, string path, string body = "", HttpMethod? method = null)
    {
        using var request = new HttpRequestMessage(method ?? HttpMethod.Put, "/v1/" + path) { Content = new StringContent(body) };
        using HttpResponseMessage response = await agent.Http.SendAsync(request);
        string text = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode ? text.Trim() : throw new HttpRequestException($"{path}: {text}");
    }

    public static async Task<JsonNode> GetAsync(AgentProcess agent, string path) =>
        JsonNode.Parse(await agent.Http.GetStringAsync("/v1/" + path))!;

    public static Task WaitForLeaderAsync(AgentProcess agent) => Eventually.TrueAsync(
        $"{agent.Name} reaches a leader", async () => (await GetAsync(agent, "catalog/nodes")).AsArray().Count > 0, () => agent.Log);

    public async ValueTask DisposeAsync()
    {
        foreach (AgentProcess agent in _agents)
        {
            await agent.DisposeAsync();
        }

        Shell.Dispose();
    }
}
