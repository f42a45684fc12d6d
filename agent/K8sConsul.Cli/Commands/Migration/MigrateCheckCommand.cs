using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Lifecycle.Preparing;
using K8sConsul.Cli.GoFlags;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

internal sealed class MigrateCheckCommand : MigrateCommand
{
    private readonly AcceptedLosses _accepted;
    private readonly Flag<bool> _configOnly;
    private readonly Flag<string> _format;
    private readonly ListFlag<string> _hcl;

    public MigrateCheckCommand(Terminal terminal)
        : base(terminal)
    {
        _accepted = new AcceptedLosses(Flags);
        _configOnly = Flags.Bool("config-only", "Check the configuration files without contacting the datacenter.");
        _format = Flags.String("config-format", "Read all files as 'hcl' or 'json', whatever their extension.");
        _hcl = Flags.Strings("hcl", "A configuration fragment, for settings that the agent gets as flags. May be repeated.");
        AddFormatFlag();
    }

    protected override string UsageText => """
        Usage: consul migrate check [options] [FILE_OR_DIRECTORY...]

          Lists what a datacenter of HashiCorp's Consul would lose in K8sConsul, and
          changes nothing. It needs the address of a server and a management token.
          The arguments are the complete configuration of one agent.

          The exit code is 0 if everything carries over or is accepted as a loss, 2 if
          not, and 1 on errors.

            $ consul migrate check -http-addr=10.0.0.1:8500 /etc/consul.d

        """;

    protected override int Migrate(IReadOnlyList<string> arguments)
    {
        var facts = new MigrationFacts();
        if (arguments.Count > 0 || _hcl.IsSet)
        {
            RuntimeConfig? config = CheckConfiguration(arguments);
            facts = facts with { ServesIssuedCertificate = config is { Tls.AutoEncrypt.Tls: true, Ports.Https: > 0 } };
        }
        else if (_configOnly.Value)
        {
            return Fail("-config-only needs at least one file or directory");
        }
        else
        {
            Findings.Add(Severity.Note, "no configuration files were given, so none were checked");
        }

        List<ItemId> items = [];
        if (!_configOnly.Value)
        {
            using var source = new DatacenterClient("source", Http.ToOptions(Terminal));
            DatacenterSettings settings = source.ReadSettings();
            PrintText($"Checking {settings}");
            source.CheckTopology(settings, Findings);
            StateArchive imported = source.SaveComplete(settings).Import(Findings);
            Inventory state = ImportRules.Check(Handover.Prepare(imported, Findings), Findings);
            if (!settings.IsK8sConsul)
            {
                facts = facts.With(imported, source.ListMembers()) with { Theirs = settings };
            }

            items.AddRange(state.Ids);
            PrintCounts(items);
        }

        Findings.Add(Readiness.Judge(MigrationStep.Check, facts, new MigrationChoices()));
        bool carriesOver = Report(_accepted);
        if (WantsJson)
        {
            PrintJson(json => MigrationJson.WriteCheck(json, Findings, _accepted, items));
        }

        if (!carriesOver)
        {
            return Stop("Not everything carries over.");
        }

        PrintText(Findings.Has(Severity.Loss) ? "No blockers, and all losses are accepted." : "No blockers and no losses.");
        return ExitCode.Success;
    }

    /// <returns>Null if it is refused.</returns>
    private RuntimeConfig? CheckConfiguration(IReadOnlyList<string> paths)
    {
        if (_format.Value.Length == 0 && NamedFiles.FirstPassedOver(paths) is { } unread)
        {
            throw new CommandFailedException($"{unread} is not read: its name must end in .hcl or .json, or -config-format be given");
        }

        var inputs = new ConfigInputs { Paths = paths, Format = _format.Value, HclFragments = _hcl.Values };
        ConfigOutcome outcome = new ConfigLoader(ConfigHost.System()).Load(inputs);
        if (Preparation.JudgeFiles(outcome, Terminal.Clock.GetUtcNow()).Error is { } errors)
        {
            Findings.Add(Severity.Blocker, "configuration: " + errors.Trim().ReplaceLineEndings("\n    "));
        }

        foreach (string warning in outcome.Warnings)
        {
            Findings.Add(outcome.Losses.Contains(warning) ? Severity.Loss : Severity.Note, "configuration: " + warning);
        }

        return outcome.Config;
    }
}
