using System.Globalization;
using System.Net;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Lifecycle;
using K8sConsul.Agent.Lifecycle.Preparing;
using K8sConsul.Agent.Logging;
using K8sConsul.Logging;
using K8sConsul.Loops;
using K8sConsul.Server;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Tests.Support;

/// <summary>An agent of ours in development mode, in this process, on free ports of the loopback address.</summary>
internal sealed class OurAgent : IAsyncDisposable
{
    private readonly ConsulAgent _agent;
    private readonly ConfigOutcome _started;
    private readonly LogHub _log;

    private OurAgent(ConsulAgent agent, ConfigOutcome started, LogHub log, int httpPort, int dnsPort)
    {
        (_agent, _started, _log) = (agent, started, log);
        DnsEndPoint = new IPEndPoint(IPAddress.Loopback, dnsPort);
        Http = new HttpClient { BaseAddress = new Uri(string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{httpPort}")) };
    }

    public HttpClient Http { get; }

    public LoopOwner Loops => _agent.Loops;

    public Task<AgentEnd> Completed => _agent.Completed;

    public IPEndPoint DnsEndPoint { get; }

    public ConsulServer Server => _agent.Server!;

    public ILogger Logger => _log.CreateLogger(LogNames.Agent);

    /// <summary>Null on the real clock.</summary>
    private IdleClock? Clock { get; init; }

    public LogSubscription SubscribeToErrors() => _log.Subscribe(LogLevel.Error, json: false);

    public string DescribeMetrics() => _agent.DescribeMetrics();

    /// <summary>Starts it and waits until it leads its one-server cluster.</summary>
    /// <param name="settings">HCL.</param>
    /// <param name="token">Of all requests, where access control is on.</param>
    /// <param name="ports">For HTTP, DNS, server RPC and gossip; free ones when null.</param>
    public static Task<OurAgent> StartAsync(string settings, string token = "", int[]? ports = null) =>
        StartAsync([settings], token, ports);

    /// <summary>The same with several texts, of which a later one overrides an earlier one.</summary>
    /// <param name="clock">Null for the real one.</param>
    public static async Task<OurAgent> StartAsync(
        string[] settings, string token = "", int[]? ports = null, Func<string, string?>? environment = null, IdleClock? clock = null)
    {
        ports ??= Ports.Take(4);
        string common = string.Create(
            CultureInfo.InvariantCulture,
            $$"""
            node_name = "n1"
            ports { http = {{ports[0]}} dns = {{ports[1]}} server = {{ports[2]}} serf_lan = {{ports[3]}} serf_wan = -1 grpc = -1 }
            """);
        ConfigOutcome outcome = Load(clock, [common, .. settings]);
        TimeProvider time = clock?.Time ?? RealTime();
        PreparedSettings prepared = Preparation.ForStart(outcome, environment ?? (static _ => null));
        var log = new LogHub(LogLevel.Error, json: false, time, LogNames.Naming);
        var setup = new AgentSetup(prepared, log, time, _ => Task.FromResult<string?>(null));
        var agent = new OurAgent(new ConsulAgent(setup), outcome, log, ports[0], ports[1]) { Clock = clock };
        if (token.Length > 0)
        {
            agent.Http.DefaultRequestHeaders.Add("X-Consul-Token", token);
        }

        try
        {
            await agent._agent.StartAsync(CancellationToken.None);
        }
        catch (AgentFailedException)
        {
            await agent.DisposeAsync();
            throw;
        }

        await agent.UntilAsync("the server is in its own catalog", async () =>
            (await agent.Http.GetStringAsync("/v1/catalog/service/consul")).Contains("n1", StringComparison.Ordinal));
        return agent;
    }

    /// <summary>With the same settings: only files can have changed.</summary>
    public Task ReloadAsync() => _agent.ReloadAsync(ReloadPlan.Between(_started, _started), CancellationToken.None);

    public Task ReloadAsync(params string[] settings)
    {
        ConfigOutcome outcome = Load(Clock, settings);
        return _agent.ReloadAsync(ReloadPlan.Between(_started, outcome), CancellationToken.None);
    }

    /// <summary>Stops without leaving the cluster.</summary>
    public Task StopAsync() => _agent.ShutdownAsync();

    public Task UntilAsync(string what, Func<Task<bool>> ask)
    {
        return Clock is null ? Eventually.TrueAsync(what, ask) : Clock.UntilAsync(what, TryAskAsync);

        async Task<bool> TryAskAsync()
        {
            try
            {
                return await ask();
            }
            catch (HttpRequestException)
            {
                // No leader yet.
                return false;
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await _agent.DisposeAsync();
        _log.Dispose();
    }

    /// <summary>A test of a later tier may wait for a real timeout.</summary>
    private static TimeProvider RealTime() => CurrentTest.IsOfLaterTier ? TimeProvider.System : PatientTime.ForLongDeadlines;

    /// <remarks>
    /// Development mode declares a silent member failed within a second, which a pause of the process would cause. So on the real clock
    /// a suspicion lasts for hours, and a test that needs a failed member uses <see cref="IdleClock"/>.
    /// </remarks>
    private static ConfigOutcome Load(IdleClock? clock, string[] settings)
    {
        const string NoFailures = "gossip_lan { suspicion_mult = 100000 } gossip_wan { suspicion_mult = 100000 }";
        var inputs = new ConfigInputs { DevMode = true, HclFragments = clock is null ? [NoFailures, .. settings] : settings };
        ConfigOutcome outcome = new ConfigLoader(ConfigHost.System()).Load(inputs);
        Assert.True(outcome.Config is not null, outcome.Error);
        return outcome;
    }
}
