using K8sConsul.Mesh.Serialization;

namespace K8sConsul.Mesh;

/// <summary>A config entry as a reader of an older format version gets it.</summary>
/// <param name="Entry">Null if the reader cannot get the entry at all, for example because its kind is new.</param>
/// <param name="Omitted">What the reader cannot read, as paths without indexes, such as <c>Sources.Permissions.HTTP.Methods</c>.</param>
/// <param name="DeniedSources">The sources of intentions that were replaced by a deny.</param>
public sealed record EntryDowngrade(ConfigEntry? Entry, IReadOnlyList<string> Omitted, IReadOnlyList<string> DeniedSources)
{
    private const string DenialReason = "Denied, because this intention has a setting that needs a newer release to be enforced.";

    /// <summary>
    /// Leaves out the fields and enumerated values that are newer than <paramref name="reader"/>. An intention that loses one of them
    /// could allow too much, so its source is denied. See <see cref="SinceAttribute.IsInformational"/> for the exception.
    /// </summary>
    public static EntryDowngrade Of(ConfigEntry entry, FormatVersion reader)
    {
        if (entry.RequiredVersion() <= reader)
        {
            return new EntryDowngrade(entry, [], []);
        }

        var filter = new FieldFilter(reader);
        ConfigEntry older = MeshTree.DecodeEntry(filter.Apply(entry), strict: false, entry.Kind);

        // This is the only enumerated value inside a free-form map, which the filter copies as it is.
        if (older is ProxyDefaultsEntry defaults && ServiceProtocols.All.RequiredBy(defaults.Protocol) > reader)
        {
            older = defaults with { Config = defaults.Config.Where(static pair => pair.Key != "protocol").ToDictionary() };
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
        LosesRestriction(entry with { Sources = [] }, reader)
            ? entry.Sources
            : entry.Sources.Where(source => LosesRestriction(source, reader));

    private static bool LosesRestriction(object record, FormatVersion reader)
    {
        var filter = new FieldFilter(reader);
        filter.Apply(record);
        return filter.OmittedRestriction;
    }

    /// <summary>Sources that differ only in a new field are the same caller to the reader, and an allow must not hide the deny.</summary>
    private static (string Name, string Peer) CallerOf(IntentionSource source) => (source.Name, source.Peer);

    private static IntentionSource Deny(IntentionSource source) =>
        source with { Action = Intention.Deny, Permissions = [], Description = DenialReason };

    /// <summary>Converts records to trees without what the reader cannot read, and notes what it leaves out.</summary>
    private sealed class FieldFilter(FormatVersion reader)
    {
        public SortedSet<string> Omitted { get; } = new(StringComparer.Ordinal);

        public bool OmittedRestriction { get; private set; }

        public object? Apply(object? value, string path = "") => value switch
        {
            IMeshRecord record => ApplyToRecord(record, path),
            IReadOnlyDictionary<string, object?> map =>
                map.ToDictionary(static pair => pair.Key, pair => Apply(pair.Value, path), StringComparer.Ordinal),
            IEnumerable<object?> list => list.Select(item => Apply(item, path)).ToArray(),
            _ => MeshTree.Encode(value, stored: true),
        };

        private Dictionary<string, object?> ApplyToRecord(IMeshRecord record, string path)
        {
            var members = new Dictionary<string, object?>(StringComparer.Ordinal);
            foreach (OutputField field in record.Fields())
            {
                string fieldPath = path.Length == 0 ? field.Name : $"{path}.{field.Name}";
                if (field.Since > reader)
                {
                    if (field.IsStored)
                    {
                        Omit(fieldPath, restricts: !field.IsInformational);
                    }
                }
                else if (field.Values is { } values)
                {
                    members[field.Name] = ReadableValues(field, values, fieldPath);
                }
                else
                {
                    members[field.Name] = Apply(field.Value, fieldPath);
                }
            }

            return members;
        }

        private object? ReadableValues(OutputField field, ValueSet values, string path)
        {
            IReadOnlyList<string> given = field.Value is string one ? [one] : (IReadOnlyList<string>)field.Value!;
            string[] readable = [.. given.Where(value => values.RequiredBy(value) <= reader)];
            if (readable.Length < given.Count)
            {
                Omit(path, restricts: !field.IsInformational);
            }

            return field.Value is string ? readable.FirstOrDefault() : readable;
        }

        private void Omit(string path, bool restricts)
        {
            Omitted.Add(path);
            OmittedRestriction |= restricts;
        }
    }
}
