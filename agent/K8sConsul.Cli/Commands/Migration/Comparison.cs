using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>The comparisons around a restore.</summary>
internal static class Comparison
{
    /// <summary>What a restore would destroy, apart from what new servers create from their own configuration.</summary>
    public static IEnumerable<ItemId> DataOf(Inventory target, Inventory incoming)
    {
        bool hasOnlyInitialToken = target.Ids.Count(static id => id.Kind == ItemId.Token && !Inventory.IsBuiltin(id.Name)) <= 1;
        HashSet<ItemId> replaced = [.. target.NotIn(incoming).Select(static difference => difference.Id)];
        return target.Ids.Where(id => id.Kind switch
        {
            ItemId.NodeKind or ItemId.Check => !target.HasAgent(id.Node),
            ItemId.Service => !target.IsServer(id.Node) || (id.Name != "consul" && replaced.Contains(id)),
            ItemId.Token => !hasOnlyInitialToken && !Inventory.IsBuiltin(id.Name),
            ItemId.Policy => !Inventory.IsBuiltin(target[id].Text("ID")),
            ItemId.ConfigEntry or ItemId.Intention => replaced.Contains(id),
            ItemId.Autopilot or ItemId.CaConfig or ItemId.CaRoot or ItemId.CaKey => false,

            // Each leader of Consul 2.1 stores these from its configuration.
            _ => id != Inventory.IdOfOther(HashiCorpTypes.FeatureGates),
        });
    }

    /// <summary>What was added, changed or deleted. Agents bring their own services and checks along, so those do not count.</summary>
    public static IEnumerable<ItemId> Writes(Inventory before, Inventory after) => before.NotIn(after).Concat(after.NotIn(before))
        .Select(static difference => difference.Id)
        .Where(id => !before.HasAgent(id.Node) && !after.HasAgent(id.Node))
        .Distinct();

    /// <summary>Whether two keys have the same value and flags, whatever their locks and indexes are.</summary>
    public static bool HaveSameValue(Fields one, Fields other) =>
        one.Number("Flags") == other.Number("Flags") && (one["Value"] as byte[]).AsSpan().SequenceEqual(other["Value"] as byte[]);
}
