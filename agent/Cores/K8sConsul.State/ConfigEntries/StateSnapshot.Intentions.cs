using K8sConsul.Mesh;
using K8sConsul.State.Watching;

namespace K8sConsul.State;

public sealed partial class StateSnapshot
{
    public ServiceIntentionsEntry? ServiceIntentions(string destination, WatchSet? watches = null) =>
        (ServiceIntentionsEntry?)FindConfigEntry(ConfigEntryKinds.ServiceIntentions, destination, watches);

    /// <summary>All stored intentions, by precedence.</summary>
    public (ulong Index, IReadOnlyList<Intention> Intentions) Intentions(WatchSet? watches = null) =>
        (ConfigEntriesIndex, Sorted(ConfigEntries(ConfigEntryKinds.ServiceIntentions, watches).Entries));

    /// <summary>The stored intentions of some destinations, by precedence.</summary>
    public IReadOnlyList<Intention> IntentionsOf(IReadOnlySet<string> destinations) =>
        Sorted(destinations.Select(destination => ServiceIntentions(destination)));

    /// <summary>The intentions that decide who may call a service, by precedence. See also <see cref="UnenforcedSettings"/>.</summary>
    public (ulong Index, IReadOnlyList<Intention> Intentions) IntentionsTo(string service, WatchSet? watches = null) => (
        ConfigEntriesIndex,
        UnenforcedSettings.DenialFor(service, ConfigEntryView(watches)) is { } denial
            ? Sorted([denial])
            : Sorted([ServiceIntentions(service, watches), service == "*" ? null : ServiceIntentions("*", watches)]));

    /// <summary>Whether a setting replaces the service's intentions with a denial. See <see cref="UnenforcedSettings"/>.</summary>
    public bool DeniesAllCallers(string service) => UnenforcedSettings.DenialFor(service, ConfigEntryView()) is not null;

    /// <summary>The intentions that apply to a caller of this cluster, by precedence.</summary>
    public (ulong Index, IReadOnlyList<Intention> Intentions) IntentionsFrom(string service, WatchSet? watches = null)
    {
        IEnumerable<ConfigEntry> entries = _tables.Prefix(Schema.IntentionsBySource, TableKey.Under(service), watches)
            .UnionBy(_tables.Prefix(Schema.IntentionsBySource, TableKey.Under("*"), watches), static e => e.Name, StringComparer.Ordinal);
        Intention[] named = Sorted(entries.Cast<ServiceIntentionsEntry>().Select(entry => entry.OnlyFor(service)));
        return (ConfigEntriesIndex, [.. named.Where(intention => intention.MatchesSource(service, string.Empty))]);
    }

    /// <summary>The destinations whose entries have a source with this name, which compares without case.</summary>
    public IEnumerable<string> DestinationsWithSource(string source, WatchSet? watches = null) =>
        _tables.Prefix(Schema.IntentionsBySource, TableKey.Under(source), watches).Select(static entry => entry.Name);

    /// <summary>The destinations whose entries have a wildcard source that allows, or that has permissions.</summary>
    public IEnumerable<string> DestinationsOpenToAll(WatchSet? watches = null) =>
        _tables.All(Schema.Derived.IntentionsOpenToAll, watches).Select(static entry => entry.Name);

    public (ulong Index, Intention? Intention) IntentionById(string id, WatchSet? watches = null)
    {
        IEnumerable<ServiceIntentionsEntry> entries = _tables.Prefix(Schema.IntentionsById, TableKey.Under(id), watches)
            .Cast<ServiceIntentionsEntry>()
            .Select(entry => entry.Only(source => string.Equals(source.LegacyId, id, StringComparison.OrdinalIgnoreCase)));
        return (ConfigEntriesIndex, Sorted(entries).FirstOrDefault());
    }

    private static Intention[] Sorted(IEnumerable<ConfigEntry?> entries) =>
        [.. entries.OfType<ServiceIntentionsEntry>().SelectMany(static entry => entry.ToIntentions()).Order(Intention.ByPrecedence)];
}
