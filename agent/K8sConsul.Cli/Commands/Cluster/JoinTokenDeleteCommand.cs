using K8sConsul.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Server.Joining;

namespace K8sConsul.Cli.Commands.Cluster;

internal sealed class JoinTokenDeleteCommand(Terminal terminal) : ClientCommand(terminal, ClientFlagSets.Client)
{
    protected override string UsageText => """
        Usage: consul cluster token delete [options] ID

          Deletes a join token. The machines that have joined with it stay. In place
          of the ID, it takes the token itself. This needs acl:write.

              $ consul cluster token delete 5b1c6f0e-8d0a-4c55-9f0b-2f6a1d3e7c44
        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (arguments is not [string argument])
        {
            return FailWithHelp("The command takes the ID of one join token.\n");
        }

        // A damaged token must not reach a URL, which logs show.
        string id = JoinToken.TryParse(argument, out _)?.Id ?? argument;
        if (Uuid.Parse(id) is not null)
        {
            return Fail("That is neither a join token nor the ID of one. \"consul cluster token list\" shows the IDs.");
        }

        using ConsulClient? client = TryConnect();
        if (client is null || !TrySend(client, JoinApi.DeleteToken(id), "Error deleting the join token", out bool isDeleted))
        {
            return ExitCode.Failure;
        }

        if (isDeleted)
        {
            Terminal.PrintLine($"Deleted the join token {id}. The machines that have joined with it stay.");
        }

        return ExitCode.Success;
    }
}
