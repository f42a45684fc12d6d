using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Server.Joining;

namespace K8sConsul.Cli.Commands.Cluster;

/// <summary><c>consul cluster remove</c>. The token goes first, so that it is gone even if the force-leave fails.</summary>
internal sealed class ClusterRemoveCommand : ClientCommand
{
    private static readonly TimeSpan _pause = TimeSpan.FromSeconds(1);

    private readonly Flag<bool> _force;
    private readonly Flag<TimeSpan> _wait;

    public ClusterRemoveCommand(Terminal terminal)
        : base(terminal, ClientFlagSets.Client)
    {
        _force = Flags.Bool("force", "Deletes the ACL token at once, also of a machine that still runs.");
        _wait = Flags.Duration("wait", "How long to wait for gossip to notice that it has stopped. Default: 1m.", TimeSpan.FromMinutes(1));
        AddFormatFlag();
    }

    protected override string UsageText => """
        Usage: consul cluster remove [options] NAME

          Removes a machine that has stopped: deletes the ACL token that it got when
          it joined, and forces it to leave. It refuses a server that the quorum
          needs. This needs acl:write and operator:write.

              $ consul cluster remove app-3

          A machine that still runs needs -force. It keeps the gossip key, and stays
          a member. If you do not trust it, isolate it, and rotate the gossip key.
        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (arguments is not [{ Length: > 0 } name])
        {
            return FailWithHelp("The command takes the name of one node.\n");
        }

        using ConsulClient? client = TryConnect();
        if (client is null || TryRemove(client, name) is not { } removal)
        {
            return ExitCode.Failure;
        }

        WarnOfRemainingTokens(removal);
        if (removal.WasEnrolled && !WantsJson)
        {
            Terminal.PrintLine($"Deleted the ACL token of {removal.Node}.");
        }

        if (removal.IsMember && !TrySend(client, AgentApi.ForceLeave(removal.Node, prune: false), "Error force leaving", out _))
        {
            return ExitCode.Failure;
        }

        return WantsJson ? PrintJson(removal, JoinJson.Default.NodeRemoval) : Print(removal);
    }

    /// <summary>Gossip needs some seconds to notice that a machine has stopped.</summary>
    /// <returns>Null after an error has been printed.</returns>
    private NodeRemoval? TryRemove(ConsulClient client, string name)
    {
        long started = Terminal.Clock.GetTimestamp();
        for (int attempt = 0; ; attempt++)
        {
            if (!TrySend(client, JoinApi.RemoveNode(name, _force.Value), "Error removing the node", out NodeRemoval? removal))
            {
                return null;
            }

            if (removal is not null)
            {
                return removal;
            }

            if (Terminal.Clock.GetElapsedTime(started) >= _wait.Value)
            {
                Terminal.Error($"{name} is still alive, so nothing was removed. Stop its agent first, or give -force.");
                return null;
            }

            if (attempt == 0)
            {
                Terminal.Error($"Waiting for gossip to notice that {name} has stopped.");
            }

            Task.Delay(_pause, Terminal.Clock).GetAwaiter().GetResult();
        }
    }

    private void WarnOfRemainingTokens(NodeRemoval removal)
    {
        foreach (string accessor in removal.OtherTokens)
        {
            Warn($"Another ACL token is for this node. Delete it with: consul acl token delete -accessor-id={accessor}");
        }

        if (removal.UsableJoinToken is { } id)
        {
            Warn($"The machine's join token is still usable. If you do not trust the machine, run: consul cluster token delete {id}");
        }
    }

    private int Print(NodeRemoval removal)
    {
        Terminal.PrintLine(removal.IsAlive
            ? $"While {removal.Node} runs, it stays a member, and receives new gossip keys. Stop or isolate it."
            : $"{removal.Node} has left the cluster.");
        Terminal.PrintLine(removal.IsServer
            ? "It knows the key of the CA and all ACL tokens, and returns if it starts. Erase its disk, or replace the CAs and the tokens."
            : "It knows the gossip key, and returns if it starts. Erase its disk, or rotate that key.");
        return ExitCode.Success;
    }
}
