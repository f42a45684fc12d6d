using K8sConsul.Cli.GoFlags;
using K8sConsul.Cli.Output;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Model;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

internal sealed class MigrateFinishCommand : MigrateCommand
{
    private readonly Flag<bool> _removeMissing;
    private readonly Flag<string> _oldAddress;
    private readonly List<(string Node, string State)> _nodes = [];

    public MigrateFinishCommand(Terminal terminal)
        : base(terminal)
    {
        _removeMissing = Flags.Bool("remove-missing", "Deregister those nodes. This removes their services and releases their locks.");
        _oldAddress = Flags.String(
            "old-http-addr", "After a switch, the `address` of an old server. Lists what programs have written to it since.");
        AddFormatFlag();
    }

    protected override string UsageText => """
        Usage: consul migrate finish [options]

          Lists the nodes whose agents have not joined the new servers. Such a node
          keeps its services, last health status and locks until it is removed.
          The other nodes lose the placeholder check "_migration".

          It needs the address of a new server and a management token. The exit code is
          2 while nodes are missing, and if the old servers have later writes.

            $ consul migrate finish -http-addr=10.0.1.1:8500

        """;

    protected override int Migrate(IReadOnlyList<string> arguments)
    {
        if (HasTooMany(arguments, 0))
        {
            return ExitCode.Failure;
        }

        // From a snapshot, because the health endpoints would hide nodes from a weaker token without an error.
        using var target = new DatacenterClient("target", Http.ToOptions(Terminal));
        Inventory state = target.Save().ToInventory();
        bool isComplete = !_oldAddress.IsSet || !ReportLaterWrites(target);
        foreach (ItemId check in state.Ids.Where(static id => id is { Kind: ItemId.Check, Name: Handover.PendingCheck }))
        {
            var node = new ItemId(ItemId.NodeKind, check.Node);
            if (state.HasAgent(check.Node))
            {
                // Consul 1.8.7 removes unknown checks with its default token, which usually lacks the permission.
                var placeholder = new CatalogDeregistration { Node = check.Node, CheckID = check.Name };
                target.Send($"removing {check} from", CatalogApi.Deregister(placeholder));
                Record(node, "Joined");
            }
            else if (_removeMissing.Value)
            {
                target.Send($"removing {node} from", CatalogApi.Deregister(new CatalogDeregistration { Node = check.Node }));
                Record(node, "Removed");
            }
            else
            {
                Record(node, "Missing");
                isComplete = false;
            }
        }

        if (WantsJson)
        {
            PrintJson(json => MigrationJson.WriteNodes(json, _nodes));
        }

        if (!isComplete)
        {
            return Stop("The migration is not finished.");
        }

        PrintText("No node is waiting for its agent.");
        return ExitCode.Success;
    }

    /// <returns>Whether there are any.</returns>
    private bool ReportLaterWrites(DatacenterClient target)
    {
        if (target.ReadMigration() is not { UsesSource: false, SourceIndex: > 0 and ulong index })
        {
            throw new CommandFailedException(
                "-old-http-addr needs servers that got their data from 'consul migrate switch', and have not tried to go back since.");
        }

        using var old = new DatacenterClient("old server", Http.ToOptions(Terminal) with { Address = _oldAddress.Value });
        List<ItemId> written = [.. LaterWrites.In(old.Save(), index)];
        written.ForEach(id => Terminal.Error(EscapedText.Of($"Written to the old servers after the switch: {id}")));
        if (written.Count == 0)
        {
            PrintText("No write to the old servers was found after the switch.");
        }

        return written.Count > 0;
    }

    private void Record(ItemId node, string state)
    {
        _nodes.Add((node.Name, state));
        PrintText(EscapedText.Of($"{state}: {node}"));
    }
}
