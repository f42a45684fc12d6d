using K8sConsul.Mesh;
using K8sConsul.State.Radix;
using K8sConsul.State.Records;

namespace K8sConsul.State;

/// <summary>
/// A NUL ends each part of a key, so the keys under the name <c>db</c> include those of the name <c>db\0b</c>. The leader refuses such
/// names, but releases up to 2.3 have stored them. Readers filter them out; applying must not, or the replicas would differ.
/// </summary>
internal static class NulNames
{
    public static bool Has(string? name) => name is not null && name.Contains('\0', StringComparison.Ordinal);

    /// <summary>Declares a tally that is empty unless a name by which readers group records has a NUL.</summary>
    public static Tally<string> DeclareTally()
    {
        Tally<string> tally = Schema.DeclareTally<string>(TableKey.Exact);
        Count(Schema.Nodes, tally, static node => Has(node.Node) || Has(node.Address));
        Count(Schema.Services, tally, HasAny);
        Count(Schema.Checks, tally, HasAny);
        Count(Schema.Coordinates, tally, static place => Has(place.Node));
        Count(Schema.Sessions, tally, static session => Has(session.Node));
        Count(Schema.ConfigEntries, tally, HasAny);
        return tally;
    }

    /// <summary>The records of a range that have the very names of <paramref name="prefix"/>, each once.</summary>
    public static RadixRange<T> Filter<T>(RadixRange<T> range, Lookup<T> lookup, TableKey prefix)
        where T : class
    {
        if (lookup.KeysOf is not { } keysOf)
        {
            return range.Only(record => lookup.KeyOf(record).IsUnder(prefix), out _);
        }

        var seen = new HashSet<T>(ReferenceEqualityComparer.Instance);
        return range.Only(record => keysOf(record).Any(key => key.IsUnder(prefix)) && seen.Add(record), out _);
    }

    private static bool HasAny(ServiceRecord service) =>
        Has(service.Node) || Has(service.Id) || Has(service.Service) || Has(service.MeshName) || Has(service.Address);

    private static bool HasAny(CheckRecord check) =>
        Has(check.Node) || Has(check.ServiceId) || Has(check.ServiceName) || Has(check.Status);

    private static bool HasAny(ConfigEntry entry) =>
        Has(entry.Name)
        || entry.RelatedServices().Any(Has)
        || Schema.SourcesOf(entry).Any(static source => Has(source.Name) || Has(source.LegacyId));

    private static void Count<T>(Table<T> table, Tally<string> tally, Func<T, bool> hasNul)
        where T : class
    {
        table.Derivations = [.. table.Derivations, Update];

        void Update(TableEdits edits, T? before, T? after)
        {
            bool had = before is not null && hasNul(before);
            bool has = after is not null && hasNul(after);
            if (had != has)
            {
                edits.Count(tally, table.Name, has ? +1 : -1);
            }
        }
    }
}
