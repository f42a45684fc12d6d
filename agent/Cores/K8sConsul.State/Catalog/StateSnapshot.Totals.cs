using K8sConsul.State.Radix;
using K8sConsul.State.Records;

namespace K8sConsul.State;

/// <content>Reads of the catalog's tallies. They visit no instance. Names are case-sensitive, and in the order of their bytes.</content>
public sealed partial class StateSnapshot
{
    public int ServiceCount => _tables.Tree(Schema.Derived.ServiceNames).Count;

    /// <summary>Each service name, with the number of its instances.</summary>
    public RadixRange<Counted<string>> ServiceNames => _tables.All(Schema.Derived.ServiceNames);

    public RadixRange<Counted<InstanceKind>> InstanceKinds => _tables.All(Schema.Derived.InstanceKinds);

    /// <summary>The number of checks for each check name and status.</summary>
    public RadixRange<Counted<(string Name, string Status)>> CheckNames => _tables.All(Schema.Derived.CheckNames);

    public IEnumerable<MeshMember> MeshMembers => _tables.All(Schema.Derived.MeshMembers).Select(static row => row.Value);

    /// <summary>The part of <see cref="MeshMembers"/> that has this name, in any case.</summary>
    public RadixRange<Counted<MeshMember>> MeshMembersNamed(string service) =>
        _tables.Prefix(Schema.Derived.MeshMembers, TableKey.Under(service));

    public IEnumerable<DeclaredUpstream> UpstreamsDeclaredBy(string caller) => UpstreamsUnder(Schema.Derived.UpstreamsByCaller, caller);

    public IEnumerable<DeclaredUpstream> UpstreamsNamed(string upstream) => UpstreamsUnder(Schema.Derived.UpstreamsByName, upstream);

    /// <summary>Each service name, with the distinct tags of all its instances.</summary>
    public IEnumerable<(string Name, IReadOnlyList<string> Tags)> ServicesWithTags()
    {
        RadixRange<Counted<(string Service, string Tag)>>.Enumerator tags = _tables.All(Schema.Derived.ServiceTags).GetEnumerator();
        bool hasTag = tags.MoveNext();
        foreach ((string name, _) in ServiceNames)
        {
            var own = new List<string>();
            for (; hasTag && tags.Current.Value.Service == name; hasTag = tags.MoveNext())
            {
                own.Add(tags.Current.Value.Tag);
            }

            yield return (name, own);
        }
    }

    /// <inheritdoc cref="ServiceCheckTally"/>
    public int CheckCount(string service, string status) =>
        _tables.Get(Schema.Derived.ServiceChecks, new(status) { Text = service })?.Count ?? 0;

    /// <summary>The services that have instances, and whose <see cref="CheckCount"/> for this status is above 0.</summary>
    public IEnumerable<string> ServicesWithChecks(string status) => _tables.Prefix(Schema.Derived.ServiceChecks, TableKey.Under(status))
        .Select(static row => row.Value.Service)
        .Where(service => _tables.Get(Schema.Derived.ServiceNames, TableKey.Exact(service)) is not null);

    private IEnumerable<DeclaredUpstream> UpstreamsUnder(Tally<DeclaredUpstream> tally, string name) =>
        _tables.Prefix(tally, TableKey.Exact(TableKey.Pair(name, string.Empty))).Select(static row => row.Value);
}
