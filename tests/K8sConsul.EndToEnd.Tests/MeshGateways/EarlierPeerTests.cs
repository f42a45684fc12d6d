namespace K8sConsul.EndToEnd.Tests.MeshGateways;

/// <summary>A cluster with a mesh and a mesh gateway, whose peer runs an earlier release.</summary>
[FullTier(Part.Upgrades)]
public sealed class EarlierPeerTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("k8sconsul-peers-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Discovery_works_in_both_directions_and_the_log_says_why_the_mesh_does_not(bool hasMesh)
    {
        await using var ours = new AgentProcess("ours", _directory, "-server", "-bootstrap");
        await using var earlier = new AgentProcess("earlier", _directory, "-server", "-bootstrap")
        {
            Executable = (hasMesh ? Release.BeforeGateways : Release.BeforeMesh).Program,
        };
        await Task.WhenAll(ours.StartWithLeaderAsync(), earlier.StartWithLeaderAsync());
        await ours.Http.GetStringAsync("/v1/connect/ca/roots");
        await ours.PutAsync("agent/service/register", """{"Kind": "mesh-gateway", "Name": "gateway", "Port": 8443}""");
        await (hasMesh ? Peers.ConnectAsync(ours, "ours", earlier, "earlier") : Peers.ConnectAsync(earlier, "earlier", ours, "ours"));

        await Eventually.TrueAsync("the leader warns", () => Task.FromResult(ours.Log.Contains("older than 2.1")), () => ours.Log);

        foreach ((AgentProcess exporter, AgentProcess importer) in new[] { (ours, earlier), (earlier, ours) })
        {
            await exporter.PutAsync("catalog/register", """{"Node": "n", "Address": "127.0.0.1", "Service": {"Service": "db"}}""");
            await exporter.PutAsync("config", $$"""
                {"Kind": "exported-services", "Name": "default", "Services": [{"Name": "db", "Consumers": [{"Peer": "{{importer.Name}}"}]}]}
                """);
            Assert.Contains("\"Service\":\"db\"", await importer.Http.GetStringAsync($"/v1/health/service/db?peer={exporter.Name}"));
        }

        string peering = await ours.Http.GetStringAsync("/v1/peering/earlier");
        Assert.Contains("ACTIVE", peering);
        Assert.DoesNotContain("PeerTrustDomain", peering);
    }
}
