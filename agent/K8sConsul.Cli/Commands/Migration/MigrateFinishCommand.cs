using K8sConsul.Cli.GoFlags;
using K8sConsul.Cli.Hints;
using K8sConsul.Cli.Output;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Model;
using K8sConsul.State;
using K8sConsul.State.Migration;
using ConsulTags = K8sConsul.Gossip.ConsulTags;

namespace K8sConsul.Cli.Commands.Migration;

internal sealed class MigrateFinishCommand : MigrateCommand
{
    private readonly Flag<bool> _removeMissing;
    private readonly Flag<string> _oldAddress;
    private readonly AcceptedLosses _accepted;
    private readonly List<(string Node, string State)> _nodes = [];

    public MigrateFinishCommand(Terminal terminal)
        : base(terminal)
    {
        _removeMissing = Flags.Bool("remove-missing", "Deregister those nodes. This removes their services and releases their locks.");
        _oldAddress = Flags.String(
            "old-http-addr", "After a switch, the `address` of an old server. Lists what programs have written to it since.");
        _accepted = new AcceptedLosses(Flags);
        AddFormatFlag();
    }

    protected override string UsageText => """
        Usage: consul migrate finish [options]

          Says whether the old servers may be stopped. It lists the nodes whose agents
          have not joined the new servers, or still run HashiCorp's Consul. Such a node
          keeps its services, last health status and locks until it is removed.
          The other nodes lose the placeholder check "_migration".

          It needs the address of a new server and a management token. The exit code is
          2 while nodes are missing, and while the old servers have later writes that
          are neither repeated at the new servers nor accepted as a loss.

            $ consul migrate finish -http-addr=10.0.1.1:8500

        """;

    protected override int Migrate(IReadOnlyList<string> arguments)
    {
        if (HasTooMany(arguments, 0))
        {
            return ExitCode.Failure;
        }

        using var target = new DatacenterClient("target", Http.ToOptions(Terminal));
        MigrationFacts facts = Observe(target);
        List<NodeFacts> kept = [];
        foreach (NodeFacts node in facts.Nodes)
        {
            if (!Settle(target, node, facts))
            {
                kept.Add(node);
            }
        }

        if (WantsJson)
        {
            PrintJson(json => MigrationJson.WriteNodes(json, _nodes));
        }

        Findings.Add(Readiness.Judge(MigrationStep.Finish, facts with { Nodes = kept }, new MigrationChoices()));
        if (!Report(_accepted, Terminal.Error))
        {
            string advice = facts.LaterWrites.Count > 0
                ? " Repeat at the new servers what a program has changed at the old ones, or accept its loss with -accept-loss=ID."
                : string.Empty;
            return Stop("The migration is not finished." + advice);
        }

        if (_oldAddress.IsSet && facts.LaterWrites.Count == 0)
        {
            PrintText("No write was found at the old servers that the new ones lack.");
        }

        PrintText("No node is waiting for its agent.");
        return ExitCode.Success;
    }

    private MigrationFacts Observe(DatacenterClient target)
    {
        // From a snapshot, because the health endpoints would hide nodes from a weaker token without an error.
        StateArchive state = target.Save();
        List<AgentMember> members = target.ListMembers();
        bool sharesPool = _oldAddress.IsSet || (members.Exists(HasSource) && target.IsK8sConsul());
        var facts = new MigrationFacts { Relay = sharesPool ? target.ReadMigration() : null };

        // In another mode than "own", the judgement refuses with the reason.
        if (!_oldAddress.IsSet || facts.Relay?.Is(MigrationMode.Own) == false)
        {
            if (!_oldAddress.IsSet && facts.Relay is { UsesSource: false, SourceIndex: > 0 })
            {
                Findings.Add(Severity.Note, "without -old-http-addr, writes to the old servers are not found");
            }

            return facts with { Nodes = NodeFacts.AllOf(state.ToCatalog(), members) };
        }

        if (facts.Relay is not { SourceIndex: > 0 and ulong index })
        {
            throw new CommandFailedException(
                "-old-http-addr needs servers that got their data from 'consul migrate switch', and have not tried to go back since.");
        }

        using var old = new DatacenterClient("old server", Http.ToOptions(Terminal) with { Address = _oldAddress.Value })
        {
            Flags = ConnectionFlags.Usual with { Address = "-old-http-addr" },
        };
        Inventory ours = state.ToInventory();
        StateArchive theirs = old.Save(SnapshotApi.Save(), ours);
        return facts with
        {
            Nodes = NodeFacts.AllOf(state.ToCatalog(), [.. members, .. old.ListMembers()]),
            Sessions = LaterWrites.SessionsIn(theirs, ours, index),
            LaterWrites = LaterWrites.In(theirs, ours, index),
        };
    }

    private static bool HasSource(AgentMember member) =>
        member.Status == (int)MemberStatus.Alive && member.Tags.ContainsKey(ConsulTags.MigrationTag);

    /// <summary>Removes the placeholder of a node that has joined, and on request a node that is missing.</summary>
    /// <returns>Whether the node was removed.</returns>
    private bool Settle(DatacenterClient target, NodeFacts node, MigrationFacts facts)
    {
        var id = new ItemId(ItemId.NodeKind, node.Name);
        if (!UnmovedClients.IsMissing(node, facts))
        {
            if (node.IsPending)
            {
                // Consul 1.8.7 removes unknown checks with its default token, which usually lacks the permission.
                var placeholder = new CatalogDeregistration { Node = node.Name, CheckID = Handover.PendingCheck };
                target.Send($"removing the check {Handover.PendingCheck} of {id} from", CatalogApi.Deregister(placeholder));
                Record(id, "Joined");
            }

            return false;
        }

        // The leader would register a live client again at once.
        bool isRemoved = _removeMissing.Value && !(facts.Relay is not null && node is { IsUnmovedClient: true, Presence: Presence.Alive });
        if (isRemoved)
        {
            target.Send($"removing {id} from", CatalogApi.Deregister(new CatalogDeregistration { Node = node.Name }));
        }

        Record(id, isRemoved ? "Removed" : "Missing");
        return isRemoved;
    }

    private void Record(ItemId node, string state)
    {
        _nodes.Add((node.Name, state));
        PrintText(EscapedText.Of($"{state}: {node}"));
    }
}
