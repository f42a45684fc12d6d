using K8sConsul.Agent.Diagnostics;
using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Cli.Commands.Status;

internal sealed class StatusCommand : ClientCommand
{
    private const int Unreachable = 2;

    /// <summary>Leaves time to start the program and to print within two seconds.</summary>
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(1.8);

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
        _timeout = Flags.Duration("timeout", "How long to wait for all responses. Default: 1.8s.", DefaultTimeout);
    }

    protected override string UsageText => """
        Usage: consul status [options]

          Shows whether the datacenter is well and, for each problem, the cause and
          the next step. It takes at most 2 seconds, and works without a leader.

          The exit code is 0 if the datacenter is well, 1 if it is degraded or a part
          could not be checked, and 2 if it is down or the agent is unreachable.
          A part that agents before 2.1 do not report leaves the exit code unchanged.

          To check all parts, the token needs operator:read, agent:read, node:read
          and acl:read. With service:read, the output of a failing check is shown.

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

        using var observer = new Observer(client, _timeout.Value, Terminal.Clock);
        Observations observations = observer.ObserveAsync().GetAwaiter().GetResult();
        var diagnosis = Diagnosis.Of(observations with { ExpectedServices = _services.Values }, _skipped.Values);
        if (WantsJson)
        {
            PrintJson(json => StatusJson.Write(json, diagnosis));
        }
        else
        {
            Terminal.Print(StatusScreen.Of(diagnosis));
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

        return Diagnosis.PartNames.All(_skipped.Values.Contains) ? "-skip leaves nothing to check" : null;
    }
}
