using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Cli.Commands.Operator;

internal sealed class RaftRaiseFormatCommand(Terminal terminal) : OperatorCommand(terminal)
{
    protected override string UsageText => """
        Usage: consul operator raft raise-format [options]

          Raises the format version of the datacenter's data to the highest that all
          servers read. That turns on the fixes that change how servers apply writes.
          A warning says why if that is not the version of this release.

          Upgrade all servers first. Afterwards, they can no longer go back to an
          earlier release, so save a snapshot before.

              $ consul operator raft raise-format

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (HasTooMany(arguments, 0))
        {
            return ExitCode.Failure;
        }

        using ConsulClient? client = TryConnect();
        if (client is null || !TrySend(client, OperatorApi.RaiseFormat(Http.Query), "Error raising the format version", out string version))
        {
            return ExitCode.Failure;
        }

        Terminal.PrintLine($"Success! The cluster stores format version {version}.");
        return ExitCode.Success;
    }
}
