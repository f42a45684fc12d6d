using System.Net.Sockets;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace K8sConsul.EndToEnd.Tests.MeshGateways;

/// <summary>
/// <c>web</c> in the cluster west calls <c>api</c> (HTTP) and <c>db</c> (TCP) in its peer east, which it reaches only through gateways.
/// </summary>
[FullTier(Part.Mesh)]
public sealed class PeerGatewayTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Api = 9001;
    private const int RemoteMode = 9002;
    private const int LocalMode = 9003;
    private const int NotExported = 9004;
    private const int OldSidecar = 9005;

    private readonly List<BackgroundProcess> _callers = [];
    private readonly List<BackgroundProcess> _callees = [];
    private TwoSites? _sites;

    private Site West => _sites!.First;

    private Site East => _sites!.Second;

    public async ValueTask InitializeAsync() => _sites = await TwoSites.StartAsync(federated: false);

    public ValueTask DisposeAsync() => _sites?.DisposeAsync() ?? ValueTask.CompletedTask;

    [Fact]
    public async Task Calls_cross_between_peers_only_through_gateways()
    {
        await Peers.ConnectAsync(East.Server, "east", West.Server, "west");
        await ExportAsync("api", "db", "old");
        await StartServicesAsync();
        await ExpectAsync(Api, "200 near");
        Assert.Equal("closed", await West.CallAsync(RemoteMode));

        await Task.WhenAll(West.StartGatewayAsync(2), East.StartGatewayAsync(2));
        await ExpectAsync(RemoteMode, "200 db");
        await ExpectAsync(LocalMode, "200 db");
        (int near, int far) = await RelayedAsync();
        Assert.Equal(["200 db", "200 db"], [await West.CallAsync(RemoteMode), await West.CallAsync(LocalMode)]);
        Assert.Equal((near + 1, far + 2), await RelayedAsync());
        Assert.Equal(["closed", "closed"], [await West.CallAsync(NotExported), await West.CallAsync(OldSidecar)]);
        Assert.Contains("the peer exports no such service", _callers[0].Log);

        await West.SetHealthAsync("near", isHealthy: false);
        await ExpectAsync(Api, "200 far");
        await DenyPathAsync();
        await WithoutFailureAsync("a rotation of the exporter's root", () => RotateAsync(East, _callees));
        await WithoutFailureAsync("a rotation of the importer's root", () => RotateAsync(West, _callers));
        await RemoveExportAsync();
        await WithoutFailureAsync("an outage of the exporter's server", StopExporterAsync);
        await WithoutFailureAsync("the return of the exporter's server", RestartExporterAsync);
        await RemovePeeringAsync();
    }

    private static async Task<bool> IsClosedAsync(NetworkStream connection)
    {
        try
        {
            return await connection.ReadAsync(new byte[1]).InTimeAsync() == 0;
        }
        catch (IOException)
        {
            return true;
        }
    }

    private async Task StartServicesAsync()
    {
        const string Http = "{'Kind':'service-defaults','Name':'api','Protocol':'http'}";
        await Task.WhenAll(West.WriteConfigAsync(Http), East.WriteConfigAsync(Http));
        await West.WriteConfigAsync("{'Kind':'service-resolver','Name':'api','Failover':{'*':{'Targets':[{'Peer':'east'}]}}}");
        string[] upstreams =
            [West.Upstream("api", Api), InEast("db", RemoteMode), InEast("hidden", NotExported), InEast("old", OldSidecar)];
        _callers.Add(await West.StartServiceAsync("web", "web", string.Join(',', upstreams)));
        _callers.Add(await West.StartServiceAsync("api", "near", InEast("db", LocalMode, "local")));
        _callees.Add(await East.StartServiceAsync("api", "far"));
        _callees.Add(await East.StartServiceAsync("db", "db"));
        await East.StartServiceAsync("hidden", "hidden", program: Release.BeforeGateways.Program);
        await East.StartServiceAsync("old", "old", program: Release.BeforeGateways.Program);

        string InEast(string name, int port, string mode = "") =>
            West.Upstream(name, port, $"'DestinationPeer':'east','MeshGateway':{{'Mode':'{mode}'}}");
    }

    private Task ExportAsync(params string[] services)
    {
        IEnumerable<string> exports = services.Select(static name => $"{{'Name':'{name}','Consumers':[{{'Peer':'west'}}]}}");
        return East.WriteConfigAsync($"{{'Kind':'exported-services','Services':[{string.Join(',', exports)}]}}");
    }

    private async Task<(int Near, int Far)> RelayedAsync() => (await West.RelayedAsync(2, "east.peer"), await East.RelayedAsync(2, "db"));

    /// <summary>The allow for east's own <c>web</c> must not apply to that of west.</summary>
    private async Task DenyPathAsync()
    {
        await East.WriteConfigAsync(
            "{'Kind':'service-intentions','Name':'api','Sources':[{'Name':'web','Action':'allow'},{'Name':'web','Peer':'west',"
            + "'Permissions':[{'Action':'deny','HTTP':{'PathPrefix':'/admin'}},{'Action':'allow','HTTP':{'PathPrefix':'/'}}]}]}");
        await ExpectAsync(Api, "403", "/admin");
        Assert.Equal("200 far", await West.CallAsync(Api));
    }

    private async Task RotateAsync(Site site, List<BackgroundProcess> sidecars)
    {
        int[] before = [.. sidecars.Select(SerialCount)];
        Site other = site == East ? West : East;
        int stored = Regex.Count(other.Server.Log, "stored the roots of a peer");
        await site.RotateRootAsync();
        await Eventually.TrueAsync(
            "all sidecars have new certificates, and the peer has the new root",
            () => Task.FromResult(
                sidecars.Select(SerialCount).Zip(before).All(static counts => counts.First > counts.Second)
                && Regex.Count(other.Server.Log, "stored the roots of a peer") > stored),
            () => _sites!.Logs);

        static int SerialCount(BackgroundProcess sidecar) =>
            Regex.Matches(sidecar.Log, @"serial=\S+").Select(static match => match.Value).Distinct().Count();
    }

    private async Task RemoveExportAsync()
    {
        await using NetworkStream open = await OpenAsync(RemoteMode);
        await ExportAsync("api");
        Assert.True(await IsClosedAsync(open));
        Assert.Equal(["closed", "200 far"], [await West.CallAsync(RemoteMode), await West.CallAsync(Api)]);

        await ExportAsync("api", "db");
        await ExpectAsync(RemoteMode, "200 db");
        await ExpectAsync(LocalMode, "200 db");
    }

    private async Task StopExporterAsync()
    {
        await East.Server.KillAsync();
        await Eventually.TrueAsync(
            "west has noticed the outage",
            async () => West.Server.Log.Contains("cannot exchange roots with a peer") && await PeeringStateAsync() == "FAILING",
            () => _sites!.Logs);
    }

    private async Task RestartExporterAsync()
    {
        await East.Server.StartWithLeaderAsync();
        await Eventually.TrueAsync("west has noticed the return", async () => await PeeringStateAsync() == "ACTIVE", () => _sites!.Logs);
    }

    private async Task<string?> PeeringStateAsync() =>
        (string?)JsonNode.Parse(await West.Server.Http.GetStringAsync("/v1/peering/east"))!["State"];

    private async Task RemovePeeringAsync()
    {
        await using NetworkStream remote = await OpenAsync(RemoteMode);
        await using NetworkStream local = await OpenAsync(LocalMode);

        (await West.Server.Http.DeleteAsync("/v1/peering/east")).EnsureSuccessStatusCode();

        Assert.Equal((true, true), (await IsClosedAsync(remote), await IsClosedAsync(local)));
        await ExpectAsync(Api, "503");
    }

    /// <summary>A connection to <c>db</c> that has carried a request, and that the application keeps open.</summary>
    private async Task<NetworkStream> OpenAsync(int port)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(West.Address(1), port);
        var stream = new NetworkStream(socket, ownsSocket: true);
        await stream.WriteAsync("HEAD / HTTP/1.1\r\nHost: db\r\n\r\n"u8.ToArray());
        using var reader = new StreamReader(stream, leaveOpen: true);
        Assert.Equal("HTTP/1.1 200 OK", await reader.ReadLineAsync().InTimeAsync());
        while (await reader.ReadLineAsync().InTimeAsync() is { Length: > 0 })
        {
            // The rest of the response's head.
        }

        return stream;
    }

    private Task WithoutFailureAsync(string what, Func<Task> change) =>
        _sites!.WithoutFailureAsync(what, change, [Api, RemoteMode, LocalMode], output);

    private Task ExpectAsync(int port, string answer, string path = "/") => Eventually.TrueAsync(
        $"port {port} answers {answer}", async () => (await West.CallAsync(port, path)).StartsWith(answer), () => _sites!.Logs);
}
