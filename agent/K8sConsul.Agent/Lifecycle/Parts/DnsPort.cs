using System.Net;
using K8sConsul.Agent.Caching;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Dns;
using K8sConsul.Agent.Hosting;
using K8sConsul.Agent.Logging;
using K8sConsul.Agent.Telemetry;
using K8sConsul.Agent.Views;
using K8sConsul.Outcomes;
using K8sConsul.Server;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Lifecycle.Parts;

/// <summary>Answers DNS queries: a server from its own state, a client from its views or by asking a server.</summary>
internal sealed partial class DnsPort : IAgentPart
{
    private readonly AgentContext _agent;
    private readonly ILogger _logger;
    private readonly DnsResponder _responder;
    private DnsServer? _listening;

    /// <param name="server">Null on clients.</param>
    /// <param name="configuration">Made of the configuration in force.</param>
    public DnsPort(
        AgentContext agent, ConsulServer? server, ViewStore? views, DnsReserve? reserve, AgentCache cache, DnsConfiguration configuration)
    {
        _agent = agent;
        _logger = agent.Logger;
        ILogger logger = agent.Logs.CreateLogger(LogNames.Dns);
        _responder = new DnsResponder(
            Catalog(server, views, reserve, cache),
            new Recursor(agent.Time, logger) { Job = agent.Jobs.Job(JobKinds.Recursor) },
            new DnsMetrics(agent.Telemetry.Registry, agent.Source.Node),
            configuration,
            agent.Time,
            (ulong)Random.Shared.NextInt64(),
            logger,
            agent.Jobs);
    }

    public string Name => "DNS";

    /// <inheritdoc cref="DnsResponder.NotFound"/>
    public (long Names, long Services) NotFound => _responder.NotFound;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<IPEndPoint> addresses = _agent.Config.Addresses.Dns;
        ILogger logger = _agent.Logs.CreateLogger(LogNames.Dns);
        try
        {
            _listening = DnsServer.Start(
                addresses, _responder, new DnsServerLimits(), _agent.Time, (ulong)Random.Shared.NextInt64(), logger, _agent.Loops);
        }
        catch (DnsListenException failure)
        {
            var errors = new ErrorList();
            foreach (string reason in failure.Reasons)
            {
                errors.Add(reason);
            }

            throw new AgentFailedException(errors.ToString(), failure);
        }

        foreach (IPEndPoint address in addresses)
        {
            LogStarted(address.ToString(), "udp");
            LogStarted(address.ToString(), "tcp");
        }

        return Task.CompletedTask;
    }

    /// <summary>Takes over the configuration of a reload.</summary>
    public void Reload(DnsConfiguration configuration)
    {
        _responder.Reload(configuration);
        _responder.ForgetAnswers();
    }

    /// <summary>The DNS token has changed, and with it what may be seen.</summary>
    public void ForgetAnswers() => _responder.ForgetAnswers();

    public async Task StopAsync()
    {
        if (_listening is not null)
        {
            await _listening.DisposeAsync().ConfigureAwait(false);
        }
    }

    private IDnsCatalog Catalog(ConsulServer? server, ViewStore? views, DnsReserve? reserve, AgentCache cache)
    {
        string datacenter = _agent.Source.Datacenter;
        var remote = new RpcDnsCatalog(cache, () => _agent.Source, Token, datacenter);
        if (server is null)
        {
            return views is null ? remote : new ViewDnsCatalog(views, Token, datacenter, remote, reserve);
        }

        var rights = new DnsAuthorizer(server.Authorizers, Token, _agent.Time);
        return new FreshDnsCatalog(
            new StoreDnsCatalog(server.Store, rights, () => server.Raft.Freshness, datacenter, remote),
            remote,
            server.Gate.TryEnterAsync)
        {
            UsesSource = () => server.Location.UsesSource,
        };

        string Token() => _agent.Tokens.Dns;
    }

    [LoggerMessage(3002, LogLevel.Information, "Started DNS server: address={Address} network={Network}")]
    private partial void LogStarted(string address, string network);
}
