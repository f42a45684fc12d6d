using System.Globalization;
using System.Net;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Lifecycle;
using K8sConsul.Agent.Lifecycle.Preparing;
using K8sConsul.Agent.Logging;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Logging;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Tests.Support;

/// <summary>A whole agent in server mode, in this process, with a data directory that outlasts its restarts.</summary>
/// <param name="settings">Fragments of HCL.</param>
internal sealed class ServerAgent(IdleClock clock, string name, params string[] settings) : IAsyncDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly LogHub _log = new(LogLevel.Error, json: false, clock.Time, LogNames.Naming);
    private readonly HttpClient _http = new();
    private readonly int[] _ports = Ports.Take(3);
    private ConsulAgent? _agent;

    public string Name => name;

    /// <summary>A change takes effect at the next start.</summary>
    public int RpcPort { get; set; } = Ports.Take(1)[0];

    public int GossipPort => _ports[2];

    public IPEndPoint DnsEndPoint => new(IPAddress.Loopback, _ports[1]);

    public bool IsRunning => _agent is not null;

    public ConsulServer Server => _agent?.Server ?? throw new InvalidOperationException($"{name} is not running");

    /// <summary>The token of all requests.</summary>
    public string Token { get; set; } = string.Empty;

    public string RaftFile(string file) => Path.Combine(_directory.Path, "raft", file);

    /// <param name="joinPorts">The gossip ports of the other servers.</param>
    public async Task StartAsync(IEnumerable<int> joinPorts)
    {
        string join = string.Join(", ", joinPorts.Select(static port => $"\"127.0.0.1:{port}\""));
        string common = string.Create(
            CultureInfo.InvariantCulture,
            $$"""
            server = true
            node_name = "{{name}}"
            data_dir = "{{_directory.Path.Replace('\\', '/')}}"
            bind_addr = "127.0.0.1"
            retry_join = [{{join}}]
            retry_interval = "200ms"
            ports { http = {{_ports[0]}} dns = {{_ports[1]}} server = {{RpcPort}} serf_lan = {{GossipPort}} serf_wan = -1 grpc = -1 }
            """);
        ConfigOutcome outcome = new ConfigLoader(ConfigHost.System()).Load(new ConfigInputs { HclFragments = [common, .. settings] });
        PreparedSettings prepared = Preparation.ForStart(outcome, static _ => null);
        _agent = new ConsulAgent(new AgentSetup(prepared, _log, clock.Time, static _ => Task.FromResult<string?>(null)));
        await _agent.StartAsync(TestContext.Current.CancellationToken);
    }

    /// <summary>Stops the agent without leaving the cluster.</summary>
    public async Task StopAsync()
    {
        if (_agent is { } agent)
        {
            _agent = null;
            await agent.DisposeAsync();
        }
    }

    public async Task<(int Status, byte[] Body)> SendAsync(string method, string path, byte[]? body = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), $"http://127.0.0.1:{_ports[0]}{path}");
        request.Content = body is null ? null : new ByteArrayContent(body);
        request.Headers.ConnectionClose = true;
        request.Headers.Add("X-Consul-Token", Token);
        using HttpResponseMessage response = await _http.SendAsync(request, TestContext.Current.CancellationToken).InTimeAsync();
        return ((int)response.StatusCode, await response.Content.ReadAsByteArrayAsync(TestContext.Current.CancellationToken));
    }

    public async Task<(int Status, string Text)> CallAsync(string method, string path, string? body = null)
    {
        (int status, byte[] response) = await SendAsync(method, path, body is null ? null : System.Text.Encoding.UTF8.GetBytes(body));
        return (status, System.Text.Encoding.UTF8.GetString(response));
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _http.Dispose();
        _log.Dispose();
        _directory.Dispose();
    }
}
