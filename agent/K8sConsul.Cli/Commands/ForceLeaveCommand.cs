using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Cli.Commands;

internal sealed class ForceLeaveCommand : ClientCommand
{
    private readonly Flag<bool> _prune;
    private readonly Flag<bool> _wan;

    public ForceLeaveCommand(Terminal terminal)
        : base(terminal, ClientFlagSets.Client)
    {
        _prune = Flags.Bool("prune", "Also remove the member from the member list.");
        _wan = Flags.Bool("wan", "Remove it from the WAN pool only. The name is NODE.DATACENTER.");
    }

    protected override string UsageText => """
        Usage: consul force-leave [options] name

          Marks a failed member as "left", so that the other agents stop trying to
          reach it, and its node leaves the catalog. A member that is still running
          joins again.

              $ consul force-leave -prune app-3

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (arguments.Count != 1)
        {
            return FailWithHelp("A single node name must be specified to force leave.\n");
        }

        using ConsulClient? client = TryConnect();
        return client is not null
            && TrySend(client, AgentApi.ForceLeave(arguments[0], _prune.Value, _wan.Value), "Error force leaving", out _)
                ? ExitCode.Success
                : ExitCode.Failure;
    }
}
