using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Lifecycle;
using K8sConsul.Agent.Lifecycle.Preparing;
using K8sConsul.Contracts.Client;
using K8sConsul.Logging;
using K8sConsul.Proxy;
using K8sConsul.Proxy.Control;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Cli.Tests.Ageing;

/// <summary>A server, a client agent and a sidecar in this process, on one clock, with ACLs, the mesh and metrics.</summary>
internal sealed class AgeingDatacenter(TimeProvider clock) : IAsyncDisposable
{
    private const string Token = "5c1b8f0e-7d3a-4e6b-9a42-1f0d2c3b4a59";

    /// <summary>The Raft log is in memory, so it is kept short. A response that comes some steps late must not fail a member.</summary>
    private const string Common = $$"""
        acl {
          enabled = true
          default_policy = "allow"
          tokens { initial_management = "{{Token}}" agent = "{{Token}}" }
        }
        connect { enabled = true ca_config { csr_max_per_second = 0 } }
        telemetry { prometheus_retention_time = "1m" }
        gossip_lan { gossip_interval = "200ms" probe_interval = "1s" probe_timeout = "500ms" suspicion_mult = 100000 }
        raft_snapshot_threshold = 64
        raft_trailing_logs = 64
        raft_snapshot_interval = "5s"
        """;

    private readonly int[] _ports = Ports.Take(9);
    private readonly List<(ConsulAgent Agent, LogHub Log)> _agents = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly HttpClient _http = new();
    private ProxyHost? _proxy;
    private Task _proxying = Task.CompletedTask;

    private int HttpPort => _ports[4];

    private int DnsPort => _ports[5];

    private int ReadyPort => _ports[8];

    public Task StartAsync() => RunUntilAsync(StartAllAsync());

    /// <summary>Waits until the sidecar is ready, and writes through the client agent succeed.</summary>
    /// <remarks>The rule keeps the sweep of keys running, and gives the keys of <see cref="ShortLivedNames"/> a history.</remarks>
    public Task UntilServingAsync() => RunUntilAsync(Eventually.TrueAsync("the datacenter serves", async () =>
    {
        using HttpResponseMessage ready = await _http.GetAsync($"http://127.0.0.1:{ReadyPort}/ready");
        return ready.IsSuccessStatusCode
            && await PutAsync("kv/probe") is not null
            && await PutAsync("kv-retention/key-", """{ "MaxBytes": 16384 }""") is not null;
    }));

    public Task<JsonNode?> GetAsync(string path, string token = Token) => SendAsync(HttpMethod.Get, path, string.Empty, token);

    public Task<JsonNode?> PutAsync(string path, string body = "") => SendAsync(HttpMethod.Put, path, body, Token);

    public Task<JsonNode?> PostAsync(string path, string body) => SendAsync(HttpMethod.Post, path, body, Token);

    public Task<JsonNode?> DeleteAsync(string path) => SendAsync(HttpMethod.Delete, path, string.Empty, Token);

    /// <returns>The number of A records that the client agent has for a service.</returns>
    public async Task<int> ResolveAsync(string service)
    {
        string[] labels = [service, "service", "consul", string.Empty];
        byte[] name = Encoding.ASCII.GetBytes(string.Concat(labels.Select(static label => (char)label.Length + label)));
        byte[] query = [0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, .. name, 0, 1, 0, 1];
        using var socket = new UdpClient();
        await socket.SendAsync(query, new IPEndPoint(IPAddress.Loopback, DnsPort));
        return (await socket.ReceiveAsync()).Buffer[7];
    }

    public async ValueTask DisposeAsync()
    {
        await RunUntilAsync(StopAllAsync());
        _stop.Dispose();
        _http.Dispose();
    }

    private Task RunUntilAsync(Task work) => clock is AgeingClock manual ? manual.RunUntilAsync(work) : work.InTimeAsync();

    private async Task StartAllAsync()
    {
        await StartAgentAsync($$"""
            node_name = "server"
            external_checks { enabled = true }
            ports { http = {{_ports[0]}} dns = -1 server = {{_ports[1]}} serf_lan = {{_ports[2]}} serf_wan = {{_ports[3]}} grpc = -1 }
            """);
        await StartAgentAsync($$"""
            node_name = "client"
            server = false
            retry_join = ["127.0.0.1:{{_ports[2]}}"]
            ports { http = {{HttpPort}} dns = {{DnsPort}} serf_lan = {{_ports[6]}} serf_wan = -1 grpc = -1 }
            service {
              name = "web"
              port = {{_ports[0]}}
              connect { sidecar_service { port = {{_ports[7]}} } }
            }
            """);
        var options = new ProxyOptions(new ConsulClientOptions { Address = $"127.0.0.1:{HttpPort}", Token = Token }, [new SidecarOf("web")])
        {
            WaitsForRegistration = true,
            ReadyAddress = new IPEndPoint(IPAddress.Loopback, ReadyPort),
        };
        _proxy = new ProxyHost(options, NullLogger.Instance, clock);
        _proxying = Task.Run(() => _proxy.RunAsync(_stop.Token));
    }

    private async Task StartAgentAsync(string settings)
    {
        var inputs = new ConfigInputs { DevMode = true, HclFragments = [Common, settings] };
        ConfigOutcome outcome = new ConfigLoader(ConfigHost.System()).Load(inputs);
        Assert.True(outcome.Config is not null, outcome.Error);
        bool isClient = !outcome.Config.Server.Enabled;
        var log = new LogHub(LogLevel.Error, json: false, clock);
        PreparedSettings prepared = Preparation.ForStart(outcome, name => isClient && name is "K8SCONSUL_DNS_RESERVE" ? "true" : null);
        var agent = new ConsulAgent(new AgentSetup(prepared, log, clock, static _ => Task.FromResult<string?>(null)));
        _agents.Insert(0, (agent, log));
        await Task.Run(() => agent.StartAsync(CancellationToken.None));
    }

    private async Task StopAllAsync()
    {
        await _stop.EndAsync(_proxying);
        if (_proxy is not null)
        {
            await _proxy.DisposeAsync();
        }

        foreach ((ConsulAgent agent, LogHub log) in _agents)
        {
            await agent.DisposeAsync();
            log.Dispose();
        }
    }

    /// <exception cref="HttpRequestException">The client agent has refused the request.</exception>
    private async Task<JsonNode?> SendAsync(HttpMethod method, string path, string body, string token)
    {
        using var request = new HttpRequestMessage(method, $"http://127.0.0.1:{HttpPort}/v1/{path}");
        request.Content = body.Length > 0 ? new StringContent(body) : null;
        request.Headers.Add("X-Consul-Token", token);
        using HttpResponseMessage response = await _http.SendAsync(request);
        string text = await response.Content.ReadAsStringAsync();
        if (!response.IsSuccessStatusCode)
        {
            throw new HttpRequestException($"{method} {path}: {(int)response.StatusCode} {text}");
        }

        return text.Length > 0 ? JsonNode.Parse(text) : null;
    }
}
