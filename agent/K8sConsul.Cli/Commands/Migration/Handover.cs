using K8sConsul.State.Commands;
using K8sConsul.State.Migration;
using K8sConsul.State.Records;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>Prepares the catalog of a snapshot for servers that none of its agents has joined yet.</summary>
/// <remarks>
/// The leaders of both products remove a node that has <c>serfHealth</c> and is not a member, and with it its services, sessions and
/// locks. So that check is replaced by <see cref="PendingCheck"/>. When the agent joins, the leader adds <c>serfHealth</c> again, and the
/// agent's anti-entropy or <see cref="MigrateFinishCommand"/> removes the placeholder.
/// </remarks>
internal static class Handover
{
    public const string PendingCheck = "_migration";

    /// <param name="members">The client agents that are in the pool of the new servers already. They keep their check.</param>
    public static StateArchive Prepare(StateArchive source, Findings findings, IReadOnlySet<string>? members = null)
    {
        List<StateRecord> catalog = [.. source.Records.Where(static record => record.Type == CommandType.Register)];
        var inventory = new Inventory(catalog);
        HashSet<string> inUse = NodesInUse(source, inventory, findings);
        List<StateRecord> records = [];
        foreach (StateRecord record in catalog)
        {
            Fields registration = record.Decode();
            (ItemId id, Fields part) = ItemId.OfRegistration(registration).Last();
            if (inventory.IsServer(id.Node) && (!inUse.Contains(id.Node) || IsOfConsulService(id, part)))
            {
                continue;
            }

            if (id is { Kind: ItemId.Check, Name: CheckRecord.SerfHealthId } && members?.Contains(id.Node) != true)
            {
                part["CheckID"] = PendingCheck;
                part["Name"] = "Migration";
                part["Output"] = "The agent has not joined the new servers yet";
            }

            records.Add(StateRecord.Of(CommandType.Register, registration));
        }

        return source with { Records = [.. records, .. source.Records.Where(static record => record.Type != CommandType.Register)] };
    }

    /// <summary>Keeps the target's servers in its catalog. HashiCorp's leader would take up to a minute to register them again.</summary>
    /// <remarks>A server is left out if the copy has a node with its name or ID, because their restore would fail.</remarks>
    public static StateArchive WithServersOf(StateArchive target, StateArchive copy)
    {
        HashSet<string> taken = copy.All(CommandType.Register).SelectMany(NamesOf).ToHashSet(StringComparer.OrdinalIgnoreCase);
        List<StateRecord> catalog = [.. target.Records.Where(static record => record.Type == CommandType.Register)];
        var inventory = new Inventory(catalog);
        return copy with { Records = [.. catalog.Where(record => IsKept(record.Decode())), .. copy.Records] };

        static IEnumerable<string> NamesOf(Fields node) => node.Has("ID") ? [node.Text("Node"), node.Text("ID")] : [node.Text("Node")];

        bool IsKept(Fields registration)
        {
            ItemId id = ItemId.OfRegistration(registration).Last().Id;
            return id is { Kind: ItemId.Service, Name: "consul" } or { Kind: ItemId.Check, Name: CheckRecord.SerfHealthId }
                && inventory.IsServer(id.Node)
                && !taken.Overlaps(NamesOf(registration));
        }
    }

    private static bool IsOfConsulService(ItemId id, Fields part) =>
        id is { Kind: ItemId.Service, Name: "consul" } || part.Text("ServiceID") == "consul";

    /// <summary>Nodes that have more than what every server has.</summary>
    private static HashSet<string> NodesInUse(StateArchive source, Inventory catalog, Findings findings)
    {
        HashSet<string> nodes = catalog.Ids
            .Where(static id => id.Kind != ItemId.NodeKind && id.Name is not ("consul" or CheckRecord.SerfHealthId))
            .Select(static id => id.Node)
            .Concat(source.All(CommandType.Session).Select(static session => session.Text("Node")))
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (string server in nodes.Where(catalog.IsServer))
        {
            findings.Add(
                Severity.Note,
                new ItemId(ItemId.NodeKind, server),
                "this server has services, checks or sessions; to keep them, restart it as a client when the target has the data");
        }

        return nodes;
    }
}
