using System.Net;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.EndToEnd.Tests.MeshGateways;

/// <summary>One of <see cref="TwoSites"/>, and the processes in it. Its applications run in this process.</summary>
internal sealed class Site(string datacenter, string space, string subnet, string directory) : IAsyncDisposable
{
    public const int AddressCount = 9;
    public const int GatewayPort = 8443;

    private const int MetricsPort = 9102;

    private readonly List<(string Name, BackgroundProcess Process)> _processes = [];
    private readonly List<WebApplication> _applications = [];
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Eventually.Timeout };
    private AgentProcess? _server;
    private int _lastPort = 21000;

    public string Namespace => space;

    public string Subnet => subnet;

    /// <summary>This process's address in the site.</summary>
    public string HostAddress => subnet + ".1";

    /// <summary>It is also the agent of all services. Its address has the number 1, like those of the sidecars.</summary>
    public AgentProcess Server => _server!;

    public string Logs => string.Concat(_processes.Select(static it => (it.Name, it.Process.Log)).Append(("server", _server?.Log ?? ""))
        .Select(it => $"\n--- {datacenter} {it.Item1}\n{string.Join('\n', it.Item2.Split('\n').TakeLast(10))}"));

    private string AgentFlag => $"-http-addr={Address(1)}:8500";

    /// <param name="number">From 1 to <see cref="AddressCount"/>.</param>
    public string Address(int number) => $"{subnet}.{10 + number}";

    public async Task StartServerAsync(string[] arguments)
    {
        string[] common =
        [
            "-server", "-bootstrap", "-datacenter=" + datacenter, "-retry-interval-wan=1s",
            "-hcl=connect { test_ca_leaf_root_change_spread = \"1ms\" }",
        ];
        _server = AgentProcess.At(
            Address(1), AgentProcess.Program, datacenter, directory, [.. common, .. arguments], ["ip", "netns", "exec", space]);
        await _server.StartWithLeaderAsync();
    }

    /// <summary>Starts a program in the site, which ends with it.</summary>
    public BackgroundProcess Start(string name, string program, params string[] arguments)
    {
        _processes.Add((name, new BackgroundProcess("ip", ["netns", "exec", space, program, .. arguments])));
        return _processes[^1].Process;
    }

    /// <summary>Starts a gateway that registers itself, and waits until it passes its check.</summary>
    /// <param name="number">Of its address.</param>
    public async Task<BackgroundProcess> StartGatewayAsync(int number)
    {
        string id = $"gateway-{number}";
        string address = $"{Address(number)}:{GatewayPort}";
        BackgroundProcess gateway = Start(
            id,
            AgentProcess.Program,
            ["connect", "proxy", AgentFlag, "-gateway=mesh", "-register", "-proxy-id=" + id, "-address=" + address,
                "-wan-address=" + address, $"-metrics-addr={Address(number)}:{MetricsPort}"]);
        await gateway.WaitUntilAsync(
            $"{id} of {datacenter} is healthy",
            async () => (await Server.Http.GetStringAsync("/v1/health/service/mesh-gateway?passing")).Contains(id));
        return gateway;
    }

    /// <summary>The connections that a gateway has relayed to a target, such as <c>db</c> or <c>dc2.dc</c>.</summary>
    public async Task<int> RelayedAsync(int gatewayNumber, string target) =>
        (await _http.GetStringAsync($"http://{Address(gatewayNumber)}:{MetricsPort}/metrics")).Split('\n')
            .Where(line => line.StartsWith("consul_proxy_tcp_connections_total{") && line.Contains($"destination=\"{target}\""))
            .Sum(static line => int.Parse(line.Split(' ')[^1]));

    /// <summary>Starts an instance with its sidecar. Its application responds with the instance's ID.</summary>
    /// <param name="upstreams">From <see cref="Upstream"/>, with commas between them.</param>
    /// <param name="program">The sidecar's, if it is not this release.</param>
    /// <returns>The sidecar.</returns>
    public async Task<BackgroundProcess> StartServiceAsync(string name, string id, string upstreams = "", string? program = null)
    {
        int port = await StartApplicationAsync(id);
        await Server.PutAsync("agent/service/register", $$"""
            {"Name": "{{name}}", "ID": "{{id}}", "Port": {{port}}, "Connect": {"SidecarService": {
              "Port": {{++_lastPort}}, "Check": {"TTL": "1h"},
              "Proxy": {"LocalServiceAddress": "{{HostAddress}}", "Upstreams": [{{upstreams}}]} } } }
            """);

        // A restarted agent restores a reported result, but not a status from the registration.
        await SetHealthAsync(id, isHealthy: true);
        BackgroundProcess sidecar = Start(id, program ?? AgentProcess.Program, "connect", "proxy", AgentFlag, "-sidecar-for=" + id);
        await sidecar.WaitUntilAsync($"the sidecar of {id} is ready", () => Task.FromResult(sidecar.Log.Contains("ready to serve")));
        return sidecar;
    }

    public Task SetHealthAsync(string id, bool isHealthy) =>
        Server.PutAsync($"agent/check/{(isHealthy ? "pass" : "fail")}/service:{id}-sidecar-proxy", "");

    /// <summary>An upstream that <see cref="CallAsync"/> reaches.</summary>
    /// <param name="members">More JSON members, with single quotes.</param>
    public string Upstream(string name, int port, string members = "'DestinationType':'service'") =>
        $"{{'DestinationName':'{name}','LocalBindAddress':'{Address(1)}','LocalBindPort':{port},{members}}}".Replace('\'', '"');

    /// <param name="entry">JSON with single quotes.</param>
    public Task WriteConfigAsync(string entry) => Server.PutAsync("config", entry.Replace('\'', '"'));

    /// <summary>Calls an upstream on a new connection.</summary>
    /// <returns>The status and the body, or <c>closed</c>.</returns>
    public async Task<string> CallAsync(int port, string path = "/")
    {
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{Address(1)}:{port}{path}");
            request.Headers.ConnectionClose = true;
            using HttpResponseMessage response = await _http.SendAsync(request);
            return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}";
        }
        catch (HttpRequestException)
        {
            return "closed";
        }
    }

    /// <summary>Gives the CA a new key, and so a new root.</summary>
    public async Task RotateRootAsync()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var settings = new JsonObject { ["PrivateKey"] = key.ExportECPrivateKeyPem() };
        var configuration = new JsonObject { ["Provider"] = "consul", ["Config"] = settings };
        await Server.PutAsync("connect/ca/configuration", configuration.ToJsonString());
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable? part in (IAsyncDisposable?[])[.. _processes.Select(static it => it.Process), _server, .. _applications])
        {
            await (part?.DisposeAsync() ?? ValueTask.CompletedTask);
        }

        _http.Dispose();
    }

    private async Task<int> StartApplicationAsync(string answer)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Parse(HostAddress), port: 0));
        WebApplication application = builder.Build();
        _applications.Add(application);
        application.Run(context => context.Response.WriteAsync(answer));
        await application.StartAsync();
        return new Uri(application.Urls.Single()).Port;
    }
}
