using System.Text.RegularExpressions;
using K8sConsul.EndToEnd.Tests.MeshProxy;

namespace K8sConsul.EndToEnd.Tests.Telemetry;

/// <summary>
/// Goal: on machines, every query of the dashboard, the alerts and the manual finds data. Method: a real Prometheus scrapes a server, a
/// client agent and sidecars with the manual's settings, while calls succeed, fail and are denied, and a service is down.
/// </summary>
[FullTier(Part.Integrations)]
public sealed partial class DashboardTests
{
    private const string Telemetry = """-hcl=telemetry { prometheus_retention_time = "1m" }""";

    [Fact]
    public async Task Every_query_has_data()
    {
        using var shell = new Shell(AgentProcess.Program);
        await using var server = new AgentProcess("s1", shell.Directory, "-server", "-bootstrap", Telemetry);
        await using var client = new AgentProcess("c1", shell.Directory, "-retry-join=" + server.LanAddress, Telemetry);
        await using var sidecars = new Sidecars { MetricsAddresses = [] };
        await server.StartWithLeaderAsync();
        await client.StartWithLeaderAsync();
        (int http, int tcp) = await StartMeshAsync(server, client, sidecars);
        await server.PutAsync(
            "catalog/register", """{"Node": "far", "Address": "192.0.2.1", "Service": {"Service": "down"}, "Check": {"Name": "disk"}}""");
        (string Path, string Address)[] targets =
        [
            .. new[] { server, client }.Select(static agent => ("/v1/agent/metrics", agent.Http.BaseAddress!.Authority)),
            .. sidecars.MetricsAddresses.Select(static address => ("/metrics", address)),
        ];
        await using var prometheus = new PrometheusProcess(targets.GroupBy(static one => one.Path, static one => one.Address));

        string[] manual = [.. MonitoringFiles.QueriesOfManual()];
        Assert.NotEmpty(manual);
        foreach (string query in MonitoringFiles.Queries().Where(IsForMachines).Concat(manual).Select(WithoutCondition))
        {
            await Eventually.TrueAsync($"the query has data: {query}", async () =>
            {
                await server.PutKeyAsync("key", "value");
                await sidecars.ExpectAsync(tcp, "/v1/status/leader", 200, server.RpcAddress, [server, client]);
                await sidecars.ExpectAsync(http, "/v1/status/leader", 200, server.RpcAddress, [server, client]);
                await sidecars.ExpectAsync(http, "/v1/catalog/nodes?dc=none", 500, "No path", [server, client]);
                await sidecars.ExpectAsync(http, "/v1/kv/secret", 403, "RBAC", [server, client]);
                return Array.Exists(await prometheus.QueryAsync(query), static value => value != "NaN");
            });
        }

        const string ServiceDown = """{__name__=~"consul(_.+)?_status_problems", kind="service-down", severity="degraded"}""";
        await Eventually.TrueAsync("the service that is down has a metric", async () => await prometheus.QueryAsync(ServiceDown) is ["1"]);
    }

    /// <returns>The ports of an HTTP and a TCP upstream.</returns>
    private static async Task<(int Http, int Tcp)> StartMeshAsync(AgentProcess server, AgentProcess client, Sidecars sidecars)
    {
        await server.PutAsync("config", """{"Kind": "service-defaults", "Name": "api", "Protocol": "http"}""");
        await server.PutAsync("config", """
            {"Kind": "service-intentions", "Name": "api", "Sources": [
              {"Name": "web", "Permissions": [{"Action": "deny", "HTTP": {"PathPrefix": "/v1/kv"}}]}]}
            """);
        (int http, int tcp) = (Ports.Take(), Ports.Take());
        await sidecars.StartAsync(server, "api");
        await sidecars.StartAsync(server, "db");
        await sidecars.StartAsync(
            client,
            "web",
            $$"""{"DestinationName": "api", "LocalBindPort": {{http}}}, {"DestinationName": "db", "LocalBindPort": {{tcp}}}""");
        return (http, tcp);
    }

    private static bool IsForMachines(string query) =>
        !query.Contains("k8sconsul_", StringComparison.Ordinal) && !query.Contains("registrator_", StringComparison.Ordinal);

    /// <summary>Thresholds and the labels of particular problems would need every problem to be staged.</summary>
    private static string WithoutCondition(string query) => Condition().Replace(query, string.Empty);

    [GeneratedRegex(@" > [\d.]+$|(?<=_status_problems""), [^}]+", RegexOptions.None, 60_000)]
    private static partial Regex Condition();
}
