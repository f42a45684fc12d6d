using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Server.Joining;

namespace K8sConsul.Cli.Commands.Cluster;

/// <summary><c>consul cluster remove</c>. The token goes first, so that it is gone even if the force-leave fails.</summary>
internal sealed class ClusterRemoveCommand(Terminal terminal) : ClientCommand(terminal, ClientFlagSets.Client)
{
    protected override string UsageText => """
        Usage: consul cluster remove [options] NAME

          Removes a machine that has stopped: deletes the ACL token that it got when
          it joined, and forces it to leave. It refuses a server that the quorum
          needs. This needs acl:write and operator:write.

              $ consul cluster remove app-3

          A machine that still runs keeps the gossip key, and stays a member. If you
          do not trust it, isolate it first, and rotate the gossip key afterwards.
        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (arguments is not [{ Length: > 0 } name])
        {
            return FailWithHelp("The command takes the name of one node.\n");
        }

        using ConsulClient? client = TryConnect();
        if (client is null || !TrySend(client, JoinApi.RemoveNode(name), "Error removing the node", out NodeRemoval removal))
        {
            return ExitCode.Failure;
        }

        if (removal.WasEnrolled)
        {
            Terminal.PrintLine($"Deleted the ACL token of {removal.Node}.");
        }

        foreach (string accessor in removal.OtherTokens)
        {
            Warn($"Another ACL token is for this node. Delete it with: consul acl token delete -accessor-id={accessor}");
        }

        if (removal.UsableJoinToken is { } id)
        {
            Warn($"The machine's join token is still usable. If you do not trust the machine, run: consul cluster token delete {id}");
        }

        if (removal.IsMember && !TrySend(client, AgentApi.ForceLeave(removal.Node, prune: false), "Error force leaving", out _))
        {
            return ExitCode.Failure;
        }

        Terminal.PrintLine(removal.IsAlive
            ? $"While {removal.Node} runs, it stays a member, and receives new gossip keys. Stop or isolate it first."
            : $"{removal.Node} has left the cluster.");
        Terminal.PrintLine(removal.IsServer
            ? "It knows the key of the CA and all ACL tokens. Erase its disk, or replace the CAs and the tokens."
            : "It knows the gossip key. Erase its disk, or rotate that key.");
        return ExitCode.Success;
    }
}
