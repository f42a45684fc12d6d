using System.Net;
using System.Text.Json.Nodes;
using K8sConsul.EndToEnd.Tests.Telemetry;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace K8sConsul.EndToEnd.Tests.MeshProxy;

/// <summary>Sidecars as processes. The application behind each is its agent's HTTP API, so a response shows which instance gave it.</summary>
public sealed class SidecarPairTests : IAsyncDisposable
{
    private const string Leader = "/v1/status/leader";
    private const string HttpDefaults = """{"Kind": "service-defaults", "Name": "db", "Protocol": "http"}""";

    private readonly Shell _shell = new(AgentProcess.Program);
    private readonly List<AgentProcess> _agents = [];
    private readonly Sidecars _sidecars = new();

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable process in (IAsyncDisposable[])[_sidecars, .. _agents])
        {
            await process.DisposeAsync();
        }

        _shell.Dispose();
    }

    [Fact]
    public async Task Calls_cross_datacenters_obey_replicated_intentions_fail_over_and_outlast_a_new_root()
    {
        AgentProcess near = await StartServerAsync("dc1");
        AgentProcess far = await StartServerAsync("dc2", $"-retry-join-wan=127.0.0.1:{near.WanPort}");
        (int local, int remote, int later) = (Ports.Take(), Ports.Take(), Ports.Take());
        BackgroundProcess nearDb = await _sidecars.StartAsync(near, "db");
        await _sidecars.StartAsync(far, "db");
        await _sidecars.StartAsync(near, "web", $"{Upstream(local)}, {Upstream(remote, "dc2")}");
        await ExpectAsync(local, Leader, 200, near.RpcAddress);
        await ExpectAsync(remote, Leader, 200, far.RpcAddress);

        await near.PutAsync("config", HttpDefaults);
        await near.PutAsync("config", """{"Kind": "service-resolver", "Name": "db", "Failover": {"*": {"Datacenters": ["dc2"]}}}""");
        await near.PutAsync("config", """
            {"Kind": "service-intentions", "Name": "db", "Sources": [
              {"Name": "web", "Permissions": [{"Action": "deny", "HTTP": {"PathPrefix": "/v1/kv"}}]}]}
            """);
        await ExpectAsync(remote, "/v1/kv/secret", 403, "RBAC: access denied");
        await ExpectAsync(local, Leader, 200, near.RpcAddress);

        await nearDb.KillAsync();
        await ExpectAsync(local, Leader, 200, far.RpcAddress);

        // The new caller's leaf comes from the new root, and the callee's from an intermediate.
        await near.PutAsync("connect/ca/configuration", """{"Provider": "consul", "Config": {"PrivateKeyBits": 384}}""");
        Assert.Equal(2, JsonNode.Parse(await near.Http.GetStringAsync("/v1/connect/ca/roots"))!["Roots"]!.AsArray().Count);
        await _sidecars.StartAsync(near, "admin", Upstream(later, "dc2"));
        await ExpectAsync(later, Leader, 200, far.RpcAddress);
    }

    [Fact]
    public async Task Both_proxies_export_a_span_of_the_caller_s_trace_without_the_query()
    {
        const string Trace = "0af7651916cd43dd8448eb211c80319c";
        const string Parent = "b7ad6b7169203331";
        await using TraceReceiver receiver = await TraceReceiver.StartAsync(IPAddress.Loopback, HttpProtocols.Http2);
        AgentProcess agent = await StartServerAsync("dc1");
        await agent.PutAsync("config", HttpDefaults);
        int port = Ports.Take();
        await _sidecars.StartAsync(agent, "db", collector: receiver.Endpoint);
        await _sidecars.StartAsync(agent, "web", Upstream(port), receiver.Endpoint);
        await ExpectAsync(port, Leader, 200, agent.RpcAddress);

        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://127.0.0.1:{port}{Leader}?password=secret");
        request.Headers.Add("traceparent", $"00-{Trace}-{Parent}-01");
        (await _sidecars.Http.SendAsync(request)).EnsureSuccessStatusCode();

        await Eventually.TrueAsync(() => receiver.Spans.Count(span => span.Trace == Trace) >= 2, "both spans have arrived");
        ReceivedSpan outbound = Assert.Single(receiver.Spans, span => span.Parent == Parent);
        ReceivedSpan inbound = Assert.Single(receiver.Spans, span => span.Parent == outbound.Id);
        Assert.Equal(("outbound db", "inbound db", "db-proxy"), (outbound.Name, inbound.Name, inbound.Service));
        Assert.Contains(Leader, inbound.Text);
        Assert.All(receiver.Spans, span => Assert.DoesNotContain("secret", span.Text));
    }

    private static string Upstream(int port, string datacenter = "") =>
        $$"""{"DestinationName": "db", "Datacenter": "{{datacenter}}", "LocalBindPort": {{port}}}""";

    private async Task<AgentProcess> StartServerAsync(string datacenter, params string[] flags)
    {
        const string Mesh = """-hcl=primary_datacenter = "dc1" connect { enabled = true }""";
        var agent = new AgentProcess(datacenter, _shell.Directory, ["-server", "-bootstrap", "-datacenter=" + datacenter, Mesh, .. flags]);
        _agents.Add(agent);
        await agent.StartWithLeaderAsync();
        return agent;
    }

    private Task ExpectAsync(int port, string path, int status, string text) =>
        _sidecars.ExpectAsync(port, path, status, text, _agents);
}
