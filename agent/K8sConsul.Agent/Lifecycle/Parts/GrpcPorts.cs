using K8sConsul.Agent.Acl;
using K8sConsul.Agent.Audit;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Hosting;
using K8sConsul.Agent.Http;
using K8sConsul.Agent.Lifecycle.Settings;
using K8sConsul.Agent.Telemetry;
using K8sConsul.Api;
using K8sConsul.Outcomes;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Lifecycle.Parts;

/// <summary>The ports at which Nomad's proxies reach the agent. They have Consul's name for the port of xDS, but speak HTTP/1.1.</summary>
/// <remarks>Releases before 2.2 ignored their settings. So an address or a file that cannot be used only closes its listener.</remarks>
internal sealed partial class GrpcPorts(
    AgentContext agent, ApiRouter router, IClusterApi cluster, AgentAuthorizers authorizers, AuditLog? audit) : IAgentPart
{
    /// <summary>The subject of the job for the settings and files of the port with TLS. That of a listener is its address.</summary>
    private const string TlsSubject = "grpc_tls";

    private readonly ILogger _logger = agent.Logger;
    private readonly HttpMetrics _metrics = new(agent.Telemetry.Registry, router, agent.Source.Node);

    /// <summary>One for each address, so that they fail apart.</summary>
    private readonly List<HttpApiServer> _servers = [];

    public string Name => "gRPC ports";

    /// <summary>Several <c>-dev</c> agents can share a machine, and only one of them gets the port that none has asked for.</summary>
    private bool IsPlainPortOptional => agent.Config is { DevMode: true, Ports.Grpc: PortConfig.DevelopmentGrpc };

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        AddressConfig wanted = agent.Config.Addresses;
        IReadOnlyList<ClientEndpoint> secure = wanted.GrpcTls;
        if (wanted.GrpcTlsMistake is { } mistake)
        {
            agent.Jobs.Job(JobKinds.GrpcPort, TlsSubject).Failed(mistake);
        }

        if (secure.Count > 0 && ReadTlsFiles() is { } problem)
        {
            LogClosed(string.Join(' ', secure), problem);
            secure = [];
        }

        agent.KeepGrpcListeners(
            await OpenAsync(wanted.Grpc, usesTls: false, cancellationToken).ConfigureAwait(false),
            await OpenAsync(secure, usesTls: true, cancellationToken).ConfigureAwait(false));
    }

    /// <summary>Reads the TLS files again, and takes over the configuration in force.</summary>
    public void Reload()
    {
        _servers.ForEach(server => server.Options = HttpSettings.OfGrpcPorts(agent.Config));
        if (agent.Config.Addresses.GrpcTls.Count > 0 && ReadTlsFiles() is { } problem)
        {
            LogNotReloaded(problem);
        }
    }

    public Task StopAsync() => Task.WhenAll(_servers.Select(static server => server.DisposeAsync().AsTask()));

    /// <returns>Why they cannot be used; null if they can.</returns>
    private string? ReadTlsFiles()
    {
        string? problem = agent.Tls.ReloadGrpc();
        agent.Jobs.Job(JobKinds.GrpcPort, TlsSubject).Record(problem);
        return problem;
    }

    /// <returns>The addresses that could be opened.</returns>
    private async Task<List<ClientEndpoint>> OpenAsync(
        IReadOnlyList<ClientEndpoint> addresses, bool usesTls, CancellationToken cancellationToken)
    {
        List<ClientEndpoint> opened = [];
        foreach (ClientEndpoint address in addresses)
        {
            HttpApiOptions options = HttpSettings.OfGrpcPorts(agent.Config);
            var server = new HttpApiServer(
                options, router, cluster, authorizers, () => agent.Source, agent.Logs, _metrics, agent.Memory, agent.Time)
            {
                Refusals = new LimitRefusals(agent.Jobs),
                Audit = audit,
            };
            _servers.Add(server);
            try
            {
                var listener = new HttpEndpoint(address.ToEndPoint(), usesTls ? agent.Tls.GrpcServer : null) { RefusesGrpc = true };
                await server.StartAsync([listener], cancellationToken).ConfigureAwait(false);
                opened.Add(address);
                LogOpened(address, usesTls);
            }
            catch (Exception failure)
                when (failure is IOException or UnauthorizedAccessException or ArgumentException or PlatformNotSupportedException)
            {
                // The last two are about a Unix socket: its path is too long, or the system has none.
                LogClosed(address.ToString(), failure.Message);
                if (usesTls || !IsPlainPortOptional)
                {
                    agent.Jobs.Job(JobKinds.GrpcPort, address.ToString()).Failed(failure.Message);
                }
            }
        }

        return opened;
    }

    [LoggerMessage(3150, LogLevel.Information, "Started the gRPC port for mesh proxies: address={Address} tls={UsesTls}")]
    private partial void LogOpened(ClientEndpoint address, bool usesTls);

    [LoggerMessage(3151, LogLevel.Warning, "A gRPC port stays closed until the agent restarts: address={Address} error={Error}")]
    private partial void LogClosed(string address, string error);

    [LoggerMessage(3152, LogLevel.Warning, "The gRPC port keeps its former TLS settings: error={Error}")]
    private partial void LogNotReloaded(string error);
}
