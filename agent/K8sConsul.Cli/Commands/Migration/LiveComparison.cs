using K8sConsul.Contracts.Api;
using K8sConsul.Go;
using K8sConsul.Mesh;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>Compares the responses of both sides after a copy. An item with an accepted loss may differ.</summary>
internal sealed class LiveComparison(DatacenterClient source, DatacenterClient target, Findings findings)
{
    /// <summary>Stands for the services that no intention names.</summary>
    private const string OtherService = "any-other-service";

    private readonly HashSet<ItemId> _lost =
        [.. findings.All.Where(static finding => finding.Severity == Severity.Loss).Select(static loss => loss.Item).OfType<ItemId>()];

    /// <param name="original">The source's snapshot.</param>
    /// <param name="copied">What was sent to the target.</param>
    /// <param name="present">The target's snapshot from before the copy.</param>
    /// <returns>One line for each difference.</returns>
    public List<string> Differences(DatacenterSettings from, DatacenterSettings to, Inventory original, Inventory copied, Inventory present)
    {
        bool withMesh = from.HasMesh && to.HasMesh;
        bool withCa = withMesh && original.Ids.Any(static id => id.Kind == ItemId.CaRoot);
        bool HasAgent(string node) => original.HasAgent(node) || present.HasAgent(node);
        Inventory atSource = LiveState.Read(source, from, HasAgent, withMesh, withCa);
        Inventory atTarget = LiveState.Read(target, to, HasAgent, withMesh, withCa);

        // For Consul, an export merges equal entries and intentions whose names differ only in case.
        HashSet<string> namesAtTarget = new(atTarget.Ids.Where(IsMesh).Select(static id => id.Name), StringComparer.OrdinalIgnoreCase);
        bool WasMerged(ItemId id) => !to.IsK8sConsul && IsMesh(id) && !atTarget.Contains(id) && namesAtTarget.Contains(id.Name);

        // Consul's API shows U+FFFD for each byte of a key that is not UTF-8. Such keys are losses, and the snapshot has their real names.
        bool IsBinaryKey(ItemId id) =>
            id.Kind == ItemId.Key && id.Name.Contains('\uFFFD', StringComparison.Ordinal) && !original.Contains(id);

        // Lists hide what the token may not read, so two empty lists would otherwise match.
        bool MustBeListed(ItemId id) => id.Kind switch
        {
            ItemId.Key or ItemId.Session or ItemId.Query => true,
            ItemId.Intention => withMesh,

            // The source's snapshot also has the catalogs of its peers, which are neither listed nor copied.
            ItemId.NodeKind or ItemId.Service => !HasAgent(id.Node) && copied.Contains(id),
            _ => false,
        };

        List<string> lines =
        [
            .. original.Ids
                .Where(id => MustBeListed(id) && !atSource.Contains(id) && !_lost.Contains(id))
                .Select(static id => $"Not in the source's API, or not readable with this token: {id}"),
            .. atSource.NotIn(atTarget)
                .Where(difference => !_lost.Contains(difference.Id) && !WasMerged(difference.Id) && !IsBinaryKey(difference.Id))
                .Select(static difference => $"Differs in the target's API: {difference.Id}: {difference.What}"),
        ];
        if (withMesh)
        {
            lines.AddRange(Calls(original, atSource, atTarget).Select(DifferenceOfDecision).OfType<string>());
        }

        return lines;
    }

    /// <summary>
    /// The calls whose decisions are compared: to each spelling of each destination, from each of its sources and from another service.
    /// Of the sources of the wildcard destination, one of each action stands for the rest, so that the count stays linear.
    /// </summary>
    private static IEnumerable<(string Source, string Destination)> Calls(Inventory original, Inventory atSource, Inventory atTarget)
    {
        var spellings = new ServiceSpellings();
        foreach (ItemId id in original.Ids.Where(static id => id.Kind == ItemId.Service))
        {
            spellings.AddService(original[id]);
        }

        ILookup<string, Fields> byDestination = IntentionsOf(atSource).Concat(IntentionsOf(atTarget))
            .ToLookup(static intention => intention.Text("DestinationName"), StringComparer.OrdinalIgnoreCase);
        Fields[] toAll = [.. byDestination[MeshNames.Wildcard]
            .Where(static intention => intention.Text("SourceName") != MeshNames.Wildcard)
            .DistinctBy(static intention => intention.Text("Action"), StringComparer.Ordinal)];
        List<(string Source, string Destination)> calls = [(OtherService, OtherService)];
        foreach (IGrouping<string, Fields> intentions in byDestination)
        {
            IEnumerable<string> callers = intentions.Concat(toAll).Select(static one => one.Text("SourceName")).Append(OtherService);
            IEnumerable<string> callees = intentions.Select(static one => one.Text("DestinationName")).Concat(spellings.Of(intentions.Key));
            calls.AddRange(
                from callee in callees.Distinct(StringComparer.Ordinal)
                from caller in callers
                select (ServiceFor(caller), ServiceFor(callee)));
        }

        // The endpoint takes what precedes a slash for a namespace.
        return calls.Distinct().Where(static call => !(call.Source + call.Destination).Contains('/', StringComparison.Ordinal));

        static string ServiceFor(string name) => name == MeshNames.Wildcard ? OtherService : name;
    }

    private static bool IsMesh(ItemId id) => id.Kind is ItemId.Intention or ItemId.ConfigEntry;

    private static IEnumerable<Fields> IntentionsOf(Inventory state) =>
        state.Ids.Where(static id => id.Kind == ItemId.Intention).Select(id => state[id]);

    private string? DifferenceOfDecision((string Source, string Destination) call)
    {
        bool wasAllowed = source.Send("checking an intention of", IntentionApi.Check(call.Source, call.Destination));
        bool isAllowed = target.Send("checking an intention of", IntentionApi.Check(call.Source, call.Destination));
        if (wasAllowed == isAllowed || (wasAllowed && _lost.Any(item => MayDeny(item, call.Destination))))
        {
            return null;
        }

        string decision = isAllowed ? "Allowed only by the target" : "Denied only by the target";
        return $"{decision}: {GoText.Quote(call.Source)} => {GoText.Quote(call.Destination)}";
    }

    /// <summary>Whether the loss of this item can explain that calls to the destination are denied.</summary>
    private static bool MayDeny(ItemId lost, string destination)
    {
        bool IsFor(string separator, string name) => lost.Name.EndsWith(separator + name, StringComparison.OrdinalIgnoreCase);
        return lost.Kind switch
        {
            ItemId.Intention => IsFor(" => ", destination) || IsFor(" => ", MeshNames.Wildcard),
            ItemId.ConfigEntry => IsFor("/", destination) || IsFor("/", MeshNames.Wildcard) || lost.Name == "proxy-defaults/global",
            _ => false,
        };
    }
}
