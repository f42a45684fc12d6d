using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests.Image;

/// <summary>The datacenter of containers that tutorials build: one server expects three, the others only join, a client joins, the leader's container stops.</summary>
[RunsAgainIn(Part.Packages)]
public sealed class DatacenterTests
{
    private static readonly string[] _servers = ["node1", "node2", "node3"];

    [Fact]
    public async Task Containers_form_a_datacenter_that_survives_its_leader()
    {
        await using var containers = new Containers();
        const string Stay = "-e 'CONSUL_LOCAL_CONFIG={\"skip_leave_on_interrupt\": true}'";
        await containers.StartAsync("node1", Stay, "agent -server -bind=0.0.0.0 -bootstrap-expect=3 -node=node1");
        string first = await containers.AddressAsync("node1");

        // An agent exits if its -join fails.
        await containers.PrintsAsync($"docker exec {containers.Name("node1")} consul members", "alive");
        await containers.StartAsync("node2", Stay, $"agent -server -join={first} -node=node2");
        await containers.StartAsync("node3", Stay, $"agent -server -join={first} -node=node3 -client=0.0.0.0");
        await containers.StartAsync("client", "-e 'CONSUL_LOCAL_CONFIG={\"leave_on_terminate\": true}'", $"agent -retry-join={first} -node=node4 -client=0.0.0.0");
        string http = $"http://{await containers.AddressAsync("client")}:8500";

        await containers.PrintsAsync($"curl -s {http}/v1/status/leader", ":8300");
        string leader = await LeaderAsync();
        string was = "";
        foreach (string name in _servers)
        {
            was = await containers.AddressAsync(name) == leader ? name : was;
        }

        await containers.RunAsync("docker stop " + containers.Name(was));
        await Eventually.TrueAsync("another server leads", async () => await LeaderAsync() is { Length: > 0 } now && now != leader, timeout: TimeSpan.FromMinutes(1));

        await containers.RunAsync($$"""curl -sf -X PUT {{http}}/v1/agent/service/register -d '{"ID": "u1", "Name": "users", "Port": 8000}'""");
        await containers.PrintsAsync($"curl -s {http}/v1/catalog/service/users", "\"u1\"");
        Assert.Contains("Success!", await containers.ExecuteAsync("client", "consul kv put connections 5"), StringComparison.Ordinal);

        await containers.RunAsync("docker stop " + containers.Name("client"));
        string other = Array.Find(_servers, name => name != was)!;
        await containers.PrintsAsync($"docker exec {containers.Name(other)} consul members | grep node4", "left");

        // The client responds with an error while it still asks the stopped server.
        async Task<string> LeaderAsync() =>
            ((string)JsonNode.Parse(await containers.RunAsync($"curl -sf {http}/v1/status/leader || echo '\"\"'"))!).Split(':')[0];
    }
}
