using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace K8sConsul.EndToEnd.Tests.MeshGateways;

/// <summary>
/// <c>web</c> in dc1 calls <c>api</c> (HTTP) and <c>db</c> (TCP) in dc2, which it reaches only through gateways. The sidecars of
/// <c>db</c> and of one instance of <c>api</c> are those of release 2.0.
/// </summary>
[FullTier(Part.Mesh)]
public sealed class DatacenterGatewayTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Api = 9001;
    private const int LocalMode = 9002;
    private const int RemoteMode = 9003;
    private const int Direct = 9004;

    private readonly List<BackgroundProcess> _sidecars = [];
    private TwoSites? _sites;

    private Site Here => _sites!.First;

    private Site There => _sites!.Second;

    public async ValueTask InitializeAsync() => _sites = await TwoSites.StartAsync(federated: true);

    public ValueTask DisposeAsync() => _sites?.DisposeAsync() ?? ValueTask.CompletedTask;

    [Fact]
    public async Task Calls_cross_between_datacenters_only_through_gateways()
    {
        string traefik = Testbed.Program("traefik");
        await StartServicesAsync();
        await ExpectAsync(Api, "200 near");
        Assert.Equal("closed", await Here.CallAsync(LocalMode));
        Assert.Contains("No healthy mesh gateway, dialing directly", _sidecars[0].Log);

        BackgroundProcess[] gateways = await Task.WhenAll(Here.StartGatewayAsync(2), There.StartGatewayAsync(2));
        await ExpectAsync(LocalMode, "200 db");
        await ExpectAsync(RemoteMode, "200 db");
        Assert.Equal("closed", await Here.CallAsync(Direct));
        (int near, int far) = await RelayedAsync();
        Assert.Equal(["200 db", "200 db"], [await Here.CallAsync(LocalMode), await Here.CallAsync(RemoteMode)]);
        Assert.Equal((near + 1, far + 2), await RelayedAsync());

        await FailOverAsync();
        await DenyPathAsync();
        await WithoutFailureAsync("a rotation of the root", RotateAsync);
        await WithoutFailureAsync("a rolling restart of the gateways", async () => gateways = await ReplaceAsync(gateways));

        await Task.WhenAll(gateways.Select(static gateway => gateway.KillAsync()));
        Assert.Equal("closed", await Here.CallAsync(LocalMode));
        gateways = await Task.WhenAll(Here.StartGatewayAsync(4), There.StartGatewayAsync(4));
        await ExpectAsync(LocalMode, "200 db");
        await ExpectAsync(Api, "200 far");

        await StopAsync(gateways[1]);
        await UseForeignGatewayAsync(traefik);
    }

    private static async Task StopAsync(BackgroundProcess gateway)
    {
        await gateway.SignalAsync("TERM");
        Assert.Equal(0, await gateway.WaitForExitAsync());
    }

    private async Task<(int Near, int Far)> RelayedAsync() => (await Here.RelayedAsync(2, "dc2.dc"), await There.RelayedAsync(2, "db"));

    private async Task StartServicesAsync()
    {
        string release = Release.BeforeGateways.Program;
        await Here.WriteConfigAsync("{'Kind':'proxy-defaults','Name':'global','MeshGateway':{'Mode':'local'}}");
        await Here.WriteConfigAsync("{'Kind':'service-defaults','Name':'api','Protocol':'http'}");
        await Here.WriteConfigAsync("{'Kind':'service-resolver','Name':'api','Failover':{'*':{'Datacenters':['dc2']}}}");
        string upstreams = string.Join(',', Here.Upstream("api", Api), Here.Upstream("db", LocalMode, "'Datacenter':'dc2'"));
        _sidecars.Add(await Here.StartServiceAsync("web", "web", upstreams));
        _sidecars.Add(await Here.StartServiceAsync("api", "near", InDc2(RemoteMode, "remote")));
        _sidecars.Add(await Here.StartServiceAsync("other", "other", InDc2(Direct, "none"), release));
        _sidecars.Add(await There.StartServiceAsync("api", "far-new"));
        _sidecars.Add(await There.StartServiceAsync("api", "far-old", program: release));
        _sidecars.Add(await There.StartServiceAsync("db", "db", program: release));

        string InDc2(int port, string mode) => Here.Upstream("db", port, $"'Datacenter':'dc2','MeshGateway':{{'Mode':'{mode}'}}");
    }

    private async Task FailOverAsync()
    {
        await Here.SetHealthAsync("near", isHealthy: false);
        await ExpectAsync(Api, "200 far-new");
        await ExpectAsync(Api, "200 far-old");
    }

    private async Task DenyPathAsync()
    {
        await Here.WriteConfigAsync(
            "{'Kind':'service-intentions','Name':'api','Sources':[{'Name':'web','Permissions':["
            + "{'Action':'deny','HTTP':{'PathPrefix':'/admin'}},{'Action':'allow','HTTP':{'PathPrefix':'/'}}]}]}");
        await Eventually.TrueAsync("both instances deny the path", async () =>
        {
            string[] answers = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Here.CallAsync(Api, "/admin")));
            return answers.All(static answer => answer.StartsWith("403"));
        });
        Assert.StartsWith("200 far", await Here.CallAsync(Api));
    }

    private async Task RotateAsync()
    {
        int[] before = [.. _sidecars.Select(SerialCount)];
        await Here.RotateRootAsync();
        await Eventually.TrueAsync(
            "all sidecars have new certificates",
            () => Task.FromResult(_sidecars.Select(SerialCount).Zip(before).All(static counts => counts.First > counts.Second)),
            () => _sites!.Logs);

        static int SerialCount(BackgroundProcess sidecar) =>
            Regex.Matches(sidecar.Log, @"serial=\S+").Select(static match => match.Value).Distinct().Count();
    }

    /// <summary>The far gateway stops first, so the caller's connections pass a gateway that stays and one that leaves.</summary>
    private async Task<BackgroundProcess[]> ReplaceAsync(BackgroundProcess[] old)
    {
        BackgroundProcess[] next = await Task.WhenAll(Here.StartGatewayAsync(3), There.StartGatewayAsync(3));
        await StopAsync(old[1]);
        await StopAsync(old[0]);
        Assert.DoesNotContain("drain timeout", old[0].Log + old[1].Log);
        Assert.DoesNotContain("gateway-2", await There.Server.Http.GetStringAsync("/v1/agent/services"));
        return next;
    }

    private async Task UseForeignGatewayAsync(string traefik)
    {
        string domain = (string)JsonNode.Parse(await There.Server.Http.GetStringAsync("/v1/connect/ca/roots"))!["TrustDomain"]!;
        using var files = new Shell(AgentProcess.Program);
        string routes = Path.Combine(files.Directory, "routes.yaml");
        await File.WriteAllTextAsync(routes, $$"""
            tcp:
              routers:
                api: { rule: "HostSNI(`api.default.dc2.internal.{{domain}}`)", service: api, tls: { passthrough: true } }
                db: { rule: "HostSNI(`db.default.dc2.internal.{{domain}}`)", service: db, tls: { passthrough: true } }
              services:
                api: { loadBalancer: { servers: [{ address: "{{await SidecarAddressAsync("far-new")}}" }] } }
                db: { loadBalancer: { servers: [{ address: "{{await SidecarAddressAsync("db")}}" }] } }
            """);
        There.Start(
            "traefik",
            traefik,
            "--global.checkNewVersion=false",
            $"--entryPoints.mesh.address={There.Address(5)}:{Site.GatewayPort}",
            "--providers.file.filename=" + routes);
        await There.Server.PutAsync("agent/service/register", $$"""
            {"Kind": "mesh-gateway", "Name": "traefik", "Address": "{{There.Address(5)}}", "Port": {{Site.GatewayPort}} }
            """);

        await ExpectAsync(RemoteMode, "200 db");
        await ExpectAsync(LocalMode, "200 db");
        await ExpectAsync(Api, "200 far-new");
        Assert.StartsWith("403", await Here.CallAsync(Api, "/admin"));

        async Task<string> SidecarAddressAsync(string id)
        {
            string sidecar = await There.Server.Http.GetStringAsync($"/v1/agent/service/{id}-sidecar-proxy");
            return $"{There.Address(1)}:{JsonNode.Parse(sidecar)!["Port"]}";
        }
    }

    private Task WithoutFailureAsync(string what, Func<Task> change) =>
        _sites!.WithoutFailureAsync(what, change, [Api, LocalMode, RemoteMode], output);

    private Task ExpectAsync(int port, string answer) => Eventually.TrueAsync(
        $"port {port} answers {answer}", async () => (await Here.CallAsync(port)).StartsWith(answer), () => _sites!.Logs);
}
