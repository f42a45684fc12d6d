using K8sConsul.Agent.Api;
using K8sConsul.Agent.Checks;
using K8sConsul.Agent.Checks.Probes;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Hosting;
using K8sConsul.Agent.Lifecycle.Settings;
using K8sConsul.Agent.Local;
using K8sConsul.Agent.Local.Storage;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Clustering.Sync;
using K8sConsul.Outcomes;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Lifecycle.Parts;

/// <summary>The agent's own services: their checks run, and the catalog is kept in step with them.</summary>
internal sealed partial class LocalServices : IAgentPart
{
    private readonly AgentContext _agent;
    private readonly ILogger _logger;
    private readonly LocalState _state;
    private readonly CheckScheduler _scheduler;
    private readonly LoopPart _reaper;

    public LocalServices(AgentContext agent, IClusterApi cluster, GossipPools gossip)
    {
        _agent = agent;
        _logger = agent.Logger;
        RuntimeConfig config = agent.Config;
        _state = new LocalState(LocalSettings.State(config), agent.Time, AgentContext.Stagger)
        {
            RestartGrace = agent.Restart.Grace,
            RunId = agent.Restart.RunId,
            InheritsMaintenance = agent.Restart.NodeIdSeed.Length > 0,
        };
        _scheduler = new CheckScheduler(
            config.Identity.NodeName,
            LocalSettings.Checks(config),
            CheckScheduler.StandardProbes(new ProbeTls(agent.Tls.CheckClient), agent.Time),
            (id, status, output) => _state.UpdateCheck(id, status, output),
            new RemoteAliasRunner(new RemoteNodeHealthReader(cluster, agent.Source), agent.Time),
            _state.FirstRunDelay,
            agent.Time,
            _logger)
        {
            Loops = agent.Loops,
        };
        ProxyReadiness = new ProxyReadiness(() => _state.Current, _scheduler.RunNow, agent.Time);
        _scheduler.Veto = ProxyReadiness.WhyCheckFails;
        var catalog = new CatalogSync(cluster, () => agent.Source, _logger)
        {
            FindRefusalAsync = gossip.Lan.FindIdentityRefusalAsync,
            Local = () => _state.Current,
        };
        Sync = new AntiEntropy(_state, catalog, agent.Tokens, AgentContext.Stagger, agent.Time, _logger)
        {
            Job = agent.Jobs.Job(JobKinds.Sync),
            Loops = agent.Loops,
        };
        RegistrationStore? store = config.Identity.DataDirectory.Length == 0
            ? null
            : new RegistrationStore(config.Identity.DataDirectory, agent.Time, _logger) { Job = agent.Jobs.Job(JobKinds.Disk) };
        Registry = new LocalRegistry(_state, _scheduler, Sync, store, LocalSettings.Registry(config), agent.Time, _logger);
        _reaper = agent.Loop("reaper", Registry.ReapAsync);
    }

    public string Name => "local services";

    public LocalRegistry Registry { get; }

    public AntiEntropy Sync { get; }

    public ProxyReadiness ProxyReadiness { get; }

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        _state.SetNode(LocalSettings.Node(_agent.Config, _agent.NodeId));
        _scheduler.Start();
        foreach (Refusal refusal in ReplaceConfigured(_agent.Config))
        {
            throw new AgentFailedException(refusal.Text);
        }

        // What a file defines wins over what the API had registered under the same name.
        Restore();
        foreach (string checkId in _state.KeepHealthOfMesh())
        {
            _scheduler.RunNow(checkId);
        }

        await _reaper.StartAsync(cancellationToken).ConfigureAwait(false);
        Sync.Start();
        LogSyncerStarted();
    }

    /// <summary>Takes over the configuration in force. What is refused keeps the form that it had.</summary>
    /// <returns>The first refusal, or null.</returns>
    public string? Reload()
    {
        RuntimeConfig config = _agent.Config;
        _state.Reconfigure(LocalSettings.State(config));
        Registry.Reconfigure(LocalSettings.Registry(config));
        _scheduler.Reconfigure(LocalSettings.Checks(config));
        _state.SetNode(LocalSettings.Node(config, _agent.NodeId));
        IReadOnlyList<Refusal> refused = ReplaceConfigured(config);
        foreach (Refusal refusal in refused)
        {
            LogRefused(refusal.Text);
        }

        return refused.Count > 0 ? refused[0].Text : null;
    }

    public async Task StopAsync()
    {
        await Sync.DisposeAsync().ConfigureAwait(false);
        await _scheduler.DisposeAsync().ConfigureAwait(false);
        await _reaper.StopAsync().ConfigureAwait(false);
        await Registry.FlushAsync().ConfigureAwait(false);
        _state.Dispose();
    }

    /// <summary>Both limits are above all at which a registration is admitted, so whatever this release has accepted fits.</summary>
    private void Restore()
    {
        MemoryBudget memory = _agent.Memory;
        int unfit = Registry.Restore(
            hasRoomForService: () => memory.Data.IsHeapWithin(memory.Shares.RestoreBytesMax),
            hasRoomForCheck: () => memory.Data.IsHeapWithin(memory.Shares.RestoredChecksBytesMax));
        if (unfit > 0)
        {
            _agent.Jobs.Job(JobKinds.SavedRegistrations).Failed(FormattableString.Invariant($"services left out: {unfit}"));
        }
    }

    private IReadOnlyList<Refusal> ReplaceConfigured(RuntimeConfig config) => Registry.ReplaceConfigured(config.ServiceDefinitions, config.CheckDefinitions);

    [LoggerMessage(3003, LogLevel.Information, "started state syncer")]
    private partial void LogSyncerStarted();

    [LoggerMessage(3013, LogLevel.Error, "registration from configuration was refused: error={Error}")]
    private partial void LogRefused(string error);
}
