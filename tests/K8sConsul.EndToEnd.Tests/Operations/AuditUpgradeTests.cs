using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests.Operations;

/// <summary>Release 2.2 ignores the section <c>audit</c>, so an upgrade is the first time that its mistakes matter.</summary>
[FullTier(Part.Upgrades)]
public sealed class AuditUpgradeTests : IDisposable
{
    private const string Token = "11111111-1111-1111-1111-111111111111";

    private const string Acls = $$"""-hcl=acl { enabled = true tokens { initial_management = "{{Token}}" } }""";

    private const string Audit =
        """-hcl=audit { enabled = true sink { out { path = "/dev/stdout" } odd { type = "socket" path = "x" } } }""";

    private readonly string _folder = Directory.CreateTempSubdirectory("k8sconsul-audit-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task An_upgraded_server_starts_with_a_bad_sink_and_logs_the_requests_of_an_older_agent()
    {
        await using var server = new AgentProcess("s1", _folder, "-server", "-bootstrap", Acls, Audit);
        await using var client = new AgentProcess("c1", _folder, "-retry-join=" + server.LanAddress, Acls);
        server.Executable = Release.BeforeKeyHistory.Program;
        client.Executable = Release.BeforeKeyHistory.Program;
        await server.StartWithLeaderAsync();
        await client.StartWithLeaderAsync();
        await server.KillAsync();

        server.Executable = AgentProcess.Program;
        await server.StartWithLeaderAsync();
        await Eventually.TrueAsync(
            "the agent reaches the server", async () => (await client.Http.GetAsync("/v1/catalog/nodes")).IsSuccessStatusCode);
        await client.PutAsync("kv/app/port?token=" + Token, "the-value");

        await Eventually.TrueAsync(() => Events().Length == 2, "the write is logged");
        JsonNode logged = Events()[1]["payload"]!;
        Assert.Equal(("c1", "200"), ((string?)logged["via"]!["node"], (string?)logged["response"]!["status"]));
        Assert.NotEmpty((string)logged["auth"]!["accessor_id"]!);
        Assert.All([Token, "the-value"], secret => Assert.DoesNotContain(secret, server.Log));
        using var shell = new Shell(AgentProcess.Program);
        await Eventually.TrueAsync("consul status reports the sink", async () =>
        {
            ShellResult status = await shell.RunAsync($"consul status -http-addr=127.0.0.1:{server.HttpPort} -token={Token}");
            return status.ExitCode == 1 && status.Output.Contains("An agent cannot write its audit log");
        });

        JsonNode[] Events() =>
        [
            .. server.Log.Split('\n')
                .Where(static line => line.Contains("\"endpoint\":\"/v1/kv/app/port\"") && line.EndsWith("}}", StringComparison.Ordinal))
                .Select(static line => JsonNode.Parse(line)!),
        ];
    }
}
