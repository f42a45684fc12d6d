using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Lifecycle;
using K8sConsul.Agent.Lifecycle.Preparing;
using K8sConsul.Agent.Logging;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Logging;

namespace K8sConsul.Cli.Commands.Agent;

/// <summary><c>consul agent</c>: runs until a signal, a leave, or a failure ends it.</summary>
internal sealed class AgentCommand : Command
{
    private readonly AgentFlags _flags;
    private readonly Flag<bool> _validate;
    private readonly IAgentProcessFactory _factory;
    private readonly ConfigHost _host;
    private readonly Func<IAgentSignals> _takeSignals;

    public AgentCommand(Terminal terminal, IAgentProcessFactory factory)
        : this(terminal, factory, ConfigHost.System(), () => new PosixSignals())
    {
    }

    internal AgentCommand(Terminal terminal, IAgentProcessFactory factory, ConfigHost host, Func<IAgentSignals> takeSignals)
        : base(terminal)
    {
        _factory = factory;
        _host = host;
        _takeSignals = takeSignals;
        _flags = new AgentFlags(Flags);
        _validate = Flags.Bool("validate", "Checks whether an agent would start on this machine with these options, and exits.");
    }

    protected override string UsageText => """
        Usage: consul agent [options]

          Runs a server or a client agent in the foreground, until it gets SIGINT or
          SIGTERM. SIGHUP reloads its configuration.

              $ consul agent -dev
              $ consul agent -config-dir=/etc/k8s-consul

        """;

    protected override void OnRefused(string error)
    {
        Refuse($"error parsing flags: {error}");
    }

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (arguments.Count > 0)
        {
            return Refuse($"Unexpected extra arguments: [{string.Join(' ', arguments)}]");
        }

        // The whole agent is asynchronous, and a program's commands are not: this is where the two meet, on the main thread.
        return RunAsync().GetAwaiter().GetResult();
    }

    private async Task<int> RunAsync()
    {
        var sources = new ConfigSources(new ConfigLoader(_host), _flags.ToInputs());
        ConfigOutcome loaded = sources.Loader.Load(sources.Inputs);
        PreparedSettings settings;
        try
        {
            settings = Preparation.ForStart(loaded, Terminal.Environment);
        }
        catch (AgentFailedException refused)
        {
            return Refuse(refused.Message);
        }

        if (_validate.Value)
        {
            return Validate(settings, [.. loaded.Warnings, .. settings.Warnings]);
        }

        // The log and the audit log write from two threads, and a pipe keeps only small writes whole.
        Stream output = Stream.Synchronized(Terminal.Output);
        if (!AgentLog.TryCreate(settings.Config.Log, settings.LogLevel, output, Terminal.Clock, out AgentLog? log, out string error))
        {
            return Refuse(error);
        }

        FatalExit.Register(log!.Hub);
        using (log)
        using (IAgentSignals signals = _takeSignals())
        {
            var reloader = new AgentReloader(sources, loaded, Terminal.Environment, log.Hub, Terminal.Clock);
            var setup = new AgentSetup(settings, log.Hub, Terminal.Clock, reloader.ReloadAsync)
            {
                Output = output,
                ReloadWarnings = () => reloader.Warnings,
                Sources = sources,
            };
            if (!_factory.TryCreate(setup, out IAgentProcess? process, out error))
            {
                return Refuse(error);
            }

            reloader.Process = process;
            return await new AgentRun(settings.Config, process!, reloader, log, signals, Terminal)
                .RunAsync([.. loaded.Warnings, .. settings.Warnings]);
        }
    }

    private int Validate(PreparedSettings settings, List<string> warnings)
    {
        if (MachineCheck.FindError(settings, Terminal.Clock) is { } mistake)
        {
            return Refuse(mistake);
        }

        warnings.ForEach(warning => Terminal.Error(warning));
        Terminal.Print("Configuration is valid!");
        return ExitCode.Success;
    }

    private int Refuse(string message)
    {
        return FailWithoutBlocking($"==> {message}");
    }
}
