using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Lifecycle;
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
        _validate = Flags.Bool("validate", "Checks these options and the files that they name, and exits without starting.");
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
        var loader = new ConfigLoader(_host);
        ConfigInputs inputs = _flags.ToInputs();
        ConfigOutcome outcome = loader.Load(inputs);
        if (outcome.Config is not { } config)
        {
            return Refuse(outcome.Error);
        }

        if (_validate.Value)
        {
            return Validate(config);
        }

        // The log and the audit log write from two threads, and a pipe keeps only small writes whole.
        Stream output = Stream.Synchronized(Terminal.Output);
        if (!AgentLog.TryCreate(config.Log, output, Terminal.Clock, out AgentLog? log, out string error))
        {
            return Refuse(error);
        }

        FatalExit.Register(log!.Hub);
        using (log)
        using (IAgentSignals signals = _takeSignals())
        {
            var reloader = new AgentReloader(loader, inputs, outcome, log.Hub, Terminal.Clock);
            var setup = new AgentSetup(config, log.Hub, Terminal.Clock, reloader.ReloadAsync)
            {
                Environment = Terminal.Environment,
                Output = output,
                ReloadWarnings = () => reloader.Warnings,
                Sources = new ConfigSources(loader, inputs),
            };
            if (!_factory.TryCreate(setup, out IAgentProcess? process, out error))
            {
                return Refuse(error);
            }

            reloader.Process = process;
            return await new AgentRun(config, process!, reloader, log, signals, Terminal).RunAsync(outcome.Warnings);
        }
    }

    private int Validate(RuntimeConfig config)
    {
        if (StartRules.FindErrorHere(config) is { } mistake)
        {
            return Refuse(mistake);
        }

        Terminal.Print("Configuration is valid!");
        return ExitCode.Success;
    }

    private int Refuse(string message)
    {
        return FailWithoutBlocking($"==> {message}");
    }
}
