using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Cli.Commands.Intentions;

internal sealed class IntentionMatchCommand : IntentionCommand
{
    private readonly Flag<bool> _source;
    private readonly Flag<bool> _destination;

    public IntentionMatchCommand(Terminal terminal)
        : base(terminal)
    {
        _source = Flags.Bool("source", "The service is the caller.");
        _destination = Flags.Bool("destination", "The service is the one that is called. This is the default.");
    }

    protected override string UsageText => """
        Usage: consul intention match [options] SRC|DST

          Prints the intentions that apply to a service, in the order of evaluation.

              $ consul intention match db
              $ consul intention match -source web

        """;

    protected override int Execute(ConsulClient client, IReadOnlyList<string> arguments)
    {
        Require(arguments.Count == 1, "Error: command requires exactly one argument: src or dst");
        Require(!_source.Value || !_destination.Value, "Error: only one of -source or -destination may be specified");
        string by = _source.Value ? "source" : "destination";
        return Print(Match(client, by, arguments[0]).Select(static intention => intention.ToString()));
    }
}
