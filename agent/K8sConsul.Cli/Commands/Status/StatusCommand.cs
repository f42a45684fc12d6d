using K8sConsul.Agent.Diagnostics;
using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Cli.Commands.Status;

internal sealed class StatusCommand : ClientCommand
{
    private const int Unreachable = 2;

    private static readonly TimeSpan TimeoutMax = TimeSpan.FromHours(1);

    private readonly ListFlag<string> _services;
    private readonly ListFlag<string> _skipped;
    private readonly Flag<TimeSpan> _timeout;

    public StatusCommand(Terminal terminal)
        : base(terminal, ClientFlagSets.Client)
    {
        AddFormatFlag();
        _services = Flags.Strings("service", "A service that must have an instance. Can be given more than once.");
        _skipped = Flags.Strings("skip", $"A part that does not count: {PartNames}. Can be given more than once.");
        _timeout = Flags.Duration("timeout", "How long to wait for all responses. Default: 5s.", Observer.DefaultTimeout);
    }

    protected override string UsageText => """
        Usage: consul status [options]

          Shows whether the datacenter is well and, for each problem, the cause and
          the next step. It reads what all agents and proxies report about their
          own work, and also works without a leader.

          The exit code is 0 if the datacenter is well, 1 if it is degraded or a part
          could not be checked, and 2 if it is down or the agent is unreachable.
          A part that an earlier release does not report leaves the exit code unchanged.

          To check all parts, the token needs operator:read, agent:read, node:read
          and acl:read. Names and errors of services are shown with service:read.

              $ consul status -service=web

        """;

    private static string PartNames => string.Join(", ", Diagnosis.PartNames);

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (HasTooMany(arguments, 0))
        {
            return ExitCode.Failure;
        }

        if (FindMistake() is { } mistake)
        {
            return Fail(mistake);
        }

        using ConsulClient? client = TryConnect();
        if (client is null)
        {
            return Unreachable;
        }

        using var observer = new Observer(new HttpAgentReader(client), _timeout.Value, Terminal.Clock);
        Observations observations = observer.ObserveAsync().GetAwaiter().GetResult() with
        {
            ExpectedServices = _services.Values,
            IsObservedInPod = Terminal.Environment("KUBERNETES_SERVICE_HOST") is { Length: > 0 },
        };
        var diagnosis = Diagnosis.Of(observations, _skipped.Values);
        if (WantsJson)
        {
            PrintJson(new DiagnosisReport(diagnosis).Write);
        }
        else
        {
            Terminal.Print(StatusScreen.Of(diagnosis), StatusScreen.Highlights());
        }

        return diagnosis.ExitCode;
    }

    private string? FindMistake()
    {
        if (_timeout.Value <= TimeSpan.Zero || _timeout.Value > TimeoutMax)
        {
            return "-timeout must be positive, and at most 1h";
        }

        if (_skipped.Values.Except(Diagnosis.PartNames, StringComparer.Ordinal).FirstOrDefault() is { } unknown)
        {
            return $"Unknown part \"{unknown}\". The parts are: {PartNames}";
        }

        return Diagnosis.UsualPartNames.All(_skipped.Values.Contains) ? "-skip leaves nothing to check" : null;
    }
}
