using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Lifecycle.Preparing;
using K8sConsul.Cli.Commands.Services;
using K8sConsul.Cli.GoFlags;

namespace K8sConsul.Cli.Commands.Agent;

/// <summary><c>consul validate</c>: judges the files of a configuration, for whichever machine will run the agent.</summary>
internal sealed class ValidateCommand : Command
{
    private readonly Flag<string> _format;
    private readonly Flag<bool> _quiet;
    private readonly ConfigHost _host;

    public ValidateCommand(Terminal terminal)
        : this(terminal, ConfigHost.System())
    {
    }

    internal ValidateCommand(Terminal terminal, ConfigHost host)
        : base(terminal)
    {
        _host = host with { RunsAgent = false };
        _format = Flags.String("config-format", "Reads every file as hcl or json, whatever its name.");
        _quiet = Flags.Bool("quiet", "Prints errors only.");
    }

    protected override string UsageText => """
        Usage: consul validate [options] FILE_OR_DIRECTORY...

          Loads configuration files as an agent would, and reports their errors. Name
          all files of the agent together, because some rules span several files.
          Files that define only services and checks can also be validated alone.
          What only this machine lacks is a warning. To check the machine as well,
          run "consul agent -validate" with the agent's options.

              $ consul validate /etc/k8s-consul
              $ consul validate web.hcl

          The exit code is 1 for an invalid configuration, and otherwise 0.
        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (_format.Value is not ("" or "hcl" or "json"))
        {
            // The missing quote is Consul's.
            return Fail("-config-format must be either 'hcl' or 'json");
        }

        if (arguments.Count == 0)
        {
            return Fail("Must specify at least one config file or directory");
        }

        if (_format.Value.Length == 0 && NamedFiles.FirstPassedOver(arguments) is { } unread)
        {
            return Fail($"Config validation failed: {unread} is not read: its name must end in .hcl or .json, or -config-format be given");
        }

        var inputs = new ConfigInputs { Paths = arguments, Format = _format.Value };

        // A directory is what an agent starts with, so it stays invalid if it has lost the agent's own settings.
        bool hasOnlyDefinitions = !arguments.Any(Directory.Exists) && ConfigLoader.HasOnlyDefinitions(inputs);
        if (hasOnlyDefinitions)
        {
            // The settings that other files would have are assumed to allow these definitions.
            inputs = inputs with { DevMode = true, HclFragments = ["enable_local_script_checks = true"] };
        }

        ConfigOutcome outcome = new ConfigLoader(_host).Load(inputs);
        FileVerdict verdict = Preparation.JudgeFiles(outcome, Terminal.Clock.GetUtcNow());
        if (verdict.Error is { } mistake)
        {
            return FailWithLines($"Config validation failed: {mistake}");
        }

        if (_quiet.Value)
        {
            return ExitCode.Success;
        }

        IEnumerable<string> ofServices = outcome.Config!.ServiceDefinitions
            .Select(ServiceBodies.Of)
            .SelectMany(RegistrationRules.WarningsOf);
        foreach (string warning in outcome.Warnings.Concat(verdict.Warnings).Concat(ofServices))
        {
            Terminal.Error(warning);
        }

        Terminal.Print("Configuration is valid!");
        if (hasOnlyDefinitions)
        {
            Terminal.Hint("These files define only services and checks. An agent also needs settings of its own, such as data_dir.");
        }

        return ExitCode.Success;
    }
}
