using K8sConsul.Mesh.ApiEntries;

namespace K8sConsul.Mesh;

/// <summary>A config entry as a reader of an older format version gets it.</summary>
/// <param name="Entry">Null if the reader cannot get the entry at all, for example because its kind is new.</param>
/// <param name="Omitted">What the reader cannot read, as paths without indexes, such as <c>Sources.Permissions.HTTP.Methods</c>.</param>
/// <param name="DeniedSources">The sources of intentions that were replaced by a deny.</param>
public sealed record EntryDowngrade(ConfigEntry? Entry, IReadOnlyList<string> Omitted, IReadOnlyList<string> DeniedSources)
{
    private const string DenialReason = "Denied, because this intention has a setting that needs a newer release to be enforced.";

    /// <summary>The reader does not serve a route or some listeners of an API gateway, because it cannot enforce a restriction.</summary>
    public bool DeniesGatewayTraffic { get; private init; }

    /// <summary>
    /// Leaves out the fields and enumerated values that are newer than <paramref name="reader"/>. An intention that loses one of them
    /// could allow too much, so its source is denied. See <see cref="SinceAttribute.IsInformational"/> for the exception.
    /// </summary>
    public static EntryDowngrade Of(ConfigEntry entry, FormatVersion reader)
    {
        if (entry is OpaqueEntry opaque && opaque.RequiredVersion() <= reader)
        {
            return OfOpaque(opaque, reader);
        }

        if (entry.RequiredVersion() <= reader)
        {
            return new EntryDowngrade(entry, [], []);
        }

        var filter = new FieldFilter(reader);
        ConfigEntry older = MeshTree.DecodeEntry(filter.Apply(entry), strict: false, entry.Kind);

        // This is the only enumerated value inside a free-form map, which the filter copies as it is.
        if (older is ProxyDefaultsEntry defaults && ServiceProtocols.All.RequiredBy(defaults.Protocol) > reader)
        {
            older = defaults with { Config = defaults.Config.Where(static pair => pair.Key != "protocol").ToDictionary(StringComparer.Ordinal) };
            filter.Omitted.Add("Config.protocol");
        }

        if (older.RequiredVersion() > reader)
        {
            return WithoutEntry(entry);
        }

        if (entry is not ServiceIntentionsEntry intentions)
        {
            return new EntryDowngrade(older, [.. filter.Omitted], []);
        }

        HashSet<(string Name, string Peer)> denied = [.. RestrictedSources(intentions, reader).Select(CallerOf)];
        var remaining = (ServiceIntentionsEntry)older;
        IEnumerable<IntentionSource> sources =
            remaining.Sources.Select(source => denied.Contains(CallerOf(source)) ? Deny(source) : source);
        return new EntryDowngrade(
            (remaining with { Sources = [.. sources] }).Normalize(),
            [.. filter.Omitted],
            [.. denied.Select(static caller => caller.Name).Order(StringComparer.Ordinal)]);
    }

    /// <summary>
    /// A gateway refuses an entry with a field that it does not know: such a route responds with an error, and such a gateway has no
    /// listeners. So an entry keeps its restrictions, and the other new fields are left out.
    /// </summary>
    private static EntryDowngrade OfOpaque(OpaqueEntry entry, FormatVersion reader)
    {
        // The record of an invalid entry may lack the very field for which it is refused.
        if (entry.ReadSpec() is not { } spec || spec.RequiredVersion() <= reader || entry.Validate() is not null)
        {
            return new EntryDowngrade(entry, [], []);
        }

        var filter = new FieldFilter(reader);
        filter.Apply(spec);
        IVersioned served = spec is ApiGatewaySpec gateway ? WithoutRestrictedPorts(gateway, reader) : spec;
        OpaqueEntry older = FieldFilter.LosesRestriction(served, reader) ? entry : entry.WithFields(filter.Apply(served));
        return new EntryDowngrade(older, [.. filter.Omitted], []) { DeniesGatewayTraffic = filter.OmittedRestriction };
    }

    /// <summary>The whole port goes, or the requests of a restricted listener would fall to one with a wider host name.</summary>
    /// <remarks>
    /// With a JWT, all HTTP listeners go. The reader would not know the provider, and its other ports would pass on the header that
    /// services take for a verified payload.
    /// </remarks>
    private static ApiGatewaySpec WithoutRestrictedPorts(ApiGatewaySpec gateway, FormatVersion reader)
    {
        ApiListener[] restricted = [.. gateway.Listeners.Where(listener => FieldFilter.LosesRestriction(listener, reader))];
        bool losesJwt = reader < FormatVersion.Release24
            && Array.Exists(restricted, static it => (it.Default.Jwt ?? it.Override.Jwt) is not null);
        IEnumerable<ApiListener> http = gateway.Listeners.Where(static it => it.ProtocolOrDefault() == GatewayListener.Http);
        HashSet<int> ports = [.. restricted.Concat(losesJwt ? http : []).Select(static it => it.Port)];
        return gateway with { Listeners = [.. gateway.Listeners.Where(listener => !ports.Contains(listener.Port))] };
    }

    /// <summary>Leaving out an entry with intentions would remove its denies, so it is replaced by a deny of all callers.</summary>
    private static EntryDowngrade WithoutEntry(ConfigEntry entry)
    {
        if (entry is not ServiceIntentionsEntry)
        {
            return new EntryDowngrade(Entry: null, [nameof(entry.Kind)], []);
        }

        var denial = new ServiceIntentionsEntry { Name = entry.Name, Sources = [Deny(new IntentionSource { Name = MeshNames.Wildcard })] };
        return new EntryDowngrade(denial.Normalize(), [nameof(denial.Sources)], [MeshNames.Wildcard]);
    }

    /// <summary>A field of the entry itself applies to each of its sources.</summary>
    private static IEnumerable<IntentionSource> RestrictedSources(ServiceIntentionsEntry entry, FormatVersion reader) =>
        FieldFilter.LosesRestriction(entry with { Sources = [] }, reader)
            ? entry.Sources
            : entry.Sources.Where(source => FieldFilter.LosesRestriction(source, reader));

    /// <summary>Sources that differ only in a new field are the same caller to the reader, and an allow must not hide the deny.</summary>
    private static (string Name, string Peer) CallerOf(IntentionSource source) => (source.Name, source.Peer);

    private static IntentionSource Deny(IntentionSource source) =>
        source with { Action = Intention.Deny, Permissions = [], Description = DenialReason };
}
