using K8sConsul.Agent.Acl;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Dns;
using K8sConsul.Agent.Hosting;
using K8sConsul.Agent.Lifecycle.Restarts;
using K8sConsul.Agent.Logging;
using K8sConsul.Agent.Reporting;
using K8sConsul.Agent.Telemetry;
using K8sConsul.Agent.Tls;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Go;
using K8sConsul.Logging;
using K8sConsul.Loops;
using K8sConsul.Outcomes;
using K8sConsul.Posix;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Lifecycle;

/// <summary>What an agent has before any part of it runs, and what its parts share: settings, identity, certificates, tokens, metrics, log and clock.</summary>
internal sealed partial class AgentContext
{
    private volatile RuntimeConfig _config;

    /// <param name="fail">Ends the agent with an error, after the failure of a loop that cannot be restarted.</param>
    /// <exception cref="AgentFailedException">The node has no ID and cannot get one, or its kept tokens cannot be used.</exception>
    public AgentContext(AgentSetup setup, Action fail)
    {
        _config = setup.Settings.Config;
        Logs = setup.Log;
        Logger = setup.Log.CreateLogger(LogNames.Agent);
        Time = setup.Time;
        Sources = setup.Sources;
        Output = setup.Output;
        Jobs = new JobBoard(Time);
        Logs.ObserveProblems(new LoggedFailures(Jobs).Observe);
        Loops = new LoopOwner(Logger, Time, fail) { Jobs = Jobs };
        Restart = setup.Settings.Restart;
        Tls = setup.Settings.Tls;
        Tls.IssueBy(Time, Logger);
        Dns = setup.Settings.Dns;
        Telemetry = new AgentTelemetry(_config.Telemetry, Loops, Time, Logs.CreateLogger("agent.telemetry"));
        Memory = MemoryBudget.OfProcess(Time);
        MemoryMetrics.Register(Telemetry.Registry, Memory);
        PressureReporter.Attach(Memory.Pressure, Telemetry.Registry, Jobs, Logger);
        Telemetry.Registry.Gauge("log.dropped_lines", () => Logs.LostLines is > 0 and long lost ? lost : null);
        ProtectDataDirectory(_config.Identity.DataDirectory);
        NodeId = NodeIdentity.LoadOrCreate(_config.Identity, Restart.NodeIdSeed);
        if (NodeIdentity.KeepNameForm(_config.Identity.DataDirectory, ConfigHost.System) is { } failure)
        {
            LogNameFormNotStored(Logger, failure);
        }

        Tokens = new AgentTokens(_config.Acl, _config.Identity.DataDirectory);
        Source = new ApiSource(_config.Identity.NodeName, _config.Identity.Datacenter, string.Empty);
    }

    /// <summary>The configuration in force. A reload replaces it, so that whatever a reload may change has to be read each time.</summary>
    public RuntimeConfig Config => _config;

    /// <inheritdoc cref="AgentSetup.Sources"/>
    public ConfigSources? Sources { get; }

    /// <inheritdoc cref="AgentSetup.Output"/>
    public Stream Output { get; }

    public string NodeId { get; }

    /// <summary>The agent as the origin of its own requests.</summary>
    public ApiSource Source { get; }

    public RestartSettings Restart { get; }

    public AgentTls Tls { get; }

    /// <summary>That of the start; null without a DNS port.</summary>
    public DnsConfiguration? Dns { get; }

    public AgentTokens Tokens { get; }

    public AgentTelemetry Telemetry { get; }

    public MemoryBudget Memory { get; }

    /// <summary>Where all parts count the outcomes of their work.</summary>
    public JobBoard Jobs { get; }

    /// <summary>Set when a reload has applied its TLS files and its tokens.</summary>
    public ChangeSignal Reloads { get; } = new();

    public LoopOwner Loops { get; }

    public LogHub Logs { get; }

    /// <summary>For lines about the agent as a whole.</summary>
    public ILogger Logger { get; }

    public TimeProvider Time { get; }

    public LoopPart Loop(Loop loop) => new(Loops, loop);

    /// <summary>Creates a part for a loop that runs until the agent stops.</summary>
    public LoopPart Loop(string name, Func<CancellationToken, Task> runAsync) => Loop(new Loop(name, runAsync));

    /// <summary>Creates a part for a loop whose work can be complete.</summary>
    public LoopPart FiniteLoop(string name, Func<CancellationToken, Task> runAsync) => Loop(new Loop(name, runAsync) { MayFinish = true });

    /// <summary>Takes a reloaded configuration, but for what other agents and clients know this one by.</summary>
    public void Reconfigure(RuntimeConfig config)
    {
        _config = config with
        {
            Identity = _config.Identity with { NodeMeta = config.Identity.NodeMeta },
            Addresses = _config.Addresses,
            Ports = _config.Ports,
        };
        Telemetry.Reconfigure(config.Telemetry);
        Tokens.Reconfigure(config.Acl);
    }

    /// <summary>Records which gRPC listeners are open. Nomad must not be told of a port that belongs to another program.</summary>
    public void KeepGrpcListeners(IReadOnlyList<ClientEndpoint> plain, IReadOnlyList<ClientEndpoint> secure) =>
        _config = _config with { Addresses = _config.Addresses with { Grpc = plain, GrpcTls = secure } };

    /// <summary>A random part of a time, so that agents that start together do not act together.</summary>
    public static TimeSpan Stagger(TimeSpan longest) => longest * Random.Shared.NextDouble();

    private static void ProtectDataDirectory(string path)
    {
        if (path.Length == 0)
        {
            return;
        }

        try
        {
            FileModes.PreparePrivateFolder(path);
        }
        catch (Exception failure) when (GoErrors.IsFileFailure(failure))
        {
            throw new AgentFailedException($"data_dir: mkdir {path}: {GoErrors.OfFile(failure)}", failure);
        }
    }

    [LoggerMessage(3059, LogLevel.Warning, "failed to store the form of the default node name: error={Error}")]
    private static partial void LogNameFormNotStored(ILogger logger, string error);
}
