using K8sConsul.Agent.Acl;
using K8sConsul.Agent.Api;
using K8sConsul.Agent.Audit;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Diagnostics.Serving;
using K8sConsul.Agent.Hosting;
using K8sConsul.Agent.Http;
using K8sConsul.Agent.Lifecycle.Preparing;
using K8sConsul.Agent.Lifecycle.Settings;
using K8sConsul.Agent.Telemetry;
using K8sConsul.Api;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Lifecycle.Parts;

/// <summary>The HTTP and HTTPS ports: the agent's own API, and the cluster's.</summary>
internal sealed partial class HttpPort : IAgentPart
{
    private readonly AgentContext _agent;
    private readonly ILogger _logger;
    private readonly LocalServices _local;
    private readonly DnsPort? _dns;
    private readonly HttpApiServer _server;

    /// <param name="poolRoutes">About the gossip pools. Other datacenters may ask for them too.</param>
    /// <param name="cluster">Answers what is not about this agent.</param>
    /// <param name="clusterRoutes">Which calls those are.</param>
    /// <param name="dns">Null where no DNS port is wanted.</param>
    public HttpPort(
        AgentContext agent,
        IAgentControl control,
        LocalServices local,
        IEnumerable<ApiRoute> poolRoutes,
        DnsPort? dns,
        IClusterApi cluster,
        IEnumerable<ApiRoute> clusterRoutes,
        AgentAuthorizers authorizers,
        AuditLog? audit)
    {
        _agent = agent;
        _logger = agent.Logger;
        _local = local;
        _dns = dns;
        string node = agent.Source.Node;
        ApiRouter router = new(
        [
            .. new AgentEndpoints(control, agent.Logs, new ForceLeave(control, cluster, agent.Time).HandleAsync, agent.Time).Routes(),
            .. poolRoutes,
            new DiagnosisEndpoint(agent.Source.Datacenter, ReadOnBehalfAsync, agent.Memory, agent.Time)
            {
                IsOnKubernetes = RestartCheck.IsMountedByKubelet(agent.Sources),
            }.Route(),
            .. new MetricsEndpoint(agent.Telemetry.Registry, new ProcessFigures(), node).Routes(),
            .. new AgentTokenEndpoints(agent.Tokens, node, TokensChanged).Routes(),
            .. new LocalServiceEndpoints(local.Registry, local.Sync, agent.Memory.Data, node).Routes(),
            .. clusterRoutes.Where(static route => !route.IsInternal),
        ]);
        _server = new HttpApiServer(
            Options(),
            router,
            cluster,
            authorizers,
            () => agent.Source,
            agent.Logs,
            new HttpMetrics(agent.Telemetry.Registry, router, node),
            agent.Memory,
            agent.Time)
        {
            Refusals = new LimitRefusals(agent.Jobs),
            Callers = new FailingCallers(agent.Jobs, agent.Time),
            Audit = audit,
        };
    }

    public string Name => "HTTP";

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        AddressConfig addresses = _agent.Config.Addresses;
        IReadOnlyList<HttpEndpoint> listeners =
        [
            .. addresses.Http.Select(static http => new HttpEndpoint(http.ToEndPoint(), Tls: null)),
            .. addresses.Https.Select(https => new HttpEndpoint(https.ToEndPoint(), https.IsUnixSocket ? null : _agent.Tls.HttpsServer)),
        ];
        try
        {
            await _server.StartAsync(listeners, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new AgentFailedException(failure.Message, failure);
        }

        foreach (HttpEndpoint listener in listeners)
        {
            LogStarted(listener.Tls is null ? "HTTP" : "HTTPS", listener.EndPoint.ToString()!, listener.Network);
        }
    }

    /// <summary>Takes over the configuration in force. Requests that are under way keep the former one.</summary>
    public void Reload() => _server.Options = Options();

    public Task StopAsync() => _server.DisposeAsync().AsTask();

    private ValueTask<ApiResponse> ReadOnBehalfAsync(ApiRequest caller, string path, ApiQuery query, CancellationToken cancellationToken) =>
        _server.ReadOnBehalfAsync(caller, path, query, cancellationToken);

    private HttpApiOptions Options() => HttpSettings.Of(_agent.Config, _agent.Tokens.Default);

    /// <summary>The API has set one of the agent's tokens.</summary>
    private void TokensChanged()
    {
        Reload();
        _dns?.ForgetAnswers();
        _local.Sync.TriggerChanges();
    }

    [LoggerMessage(3001, LogLevel.Information, "Started {Protocol} server: address={Address} network={Network}")]
    private partial void LogStarted(string protocol, string address, string network);
}
