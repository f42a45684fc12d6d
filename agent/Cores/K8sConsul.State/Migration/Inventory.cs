using System.Globalization;
using K8sConsul.Go;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.State.Migration;

/// <summary>The contents of a snapshot in a form that is the same for both products and all their releases.</summary>
public sealed class Inventory
{
    /// <summary>The start of the IDs of built-in policies and of the anonymous token.</summary>
    private const string BuiltinIdPrefix = "00000000-0000-0000-0000-0000000000";

    private readonly Dictionary<ItemId, ReadOnlyMemory<byte>> _items = [];

    public Inventory(IEnumerable<StateRecord> records)
    {
        foreach (StateRecord record in records.Where(static record => !IsDerived(record.Type)))
        {
            Add(record);
        }
    }

    public IEnumerable<ItemId> Ids => _items.Keys;

    public Fields this[ItemId id] => Fields.Decode(_items[id].Span);

    public static bool IsBuiltin(string id) => id.StartsWith(BuiltinIdPrefix, StringComparison.Ordinal);

    /// <summary>Records that hold nothing that a user stored.</summary>
    public static bool IsDerived(CommandType type) =>
        type is CommandType.Tombstone or CommandType.CoordinateBatch or CommandType.Index || HashiCorpTypes.IsBookkeeping(type);

    public static ItemId IdOfOther(CommandType type) => type switch
    {
        HashiCorpTypes.LegacyAcl => new("ACL tokens of Consul before 1.4", string.Empty),
        HashiCorpTypes.NetworkArea => new("network areas (Consul Enterprise)", string.Empty),
        HashiCorpTypes.PeeringTrustBundle or HashiCorpTypes.PeeringSecrets => new("trust bundles and secrets of peerings", string.Empty),
        HashiCorpTypes.Resource => new("resources of the v2 API", string.Empty),
        HashiCorpTypes.FeatureGates => new("feature gates of Consul 2", string.Empty),
        CommandType.ExportedServices => new(ItemId.ConfigEntry, "exported-services/default"),
        CommandType.KvRetention or CommandType.KvVersion => new("history of keys", string.Empty),
        CommandType.KvDeadline => new("deadlines of keys", string.Empty),
        CommandType.JoinToken or CommandType.Enrolment => new("join tokens and enrolments", string.Empty),
        _ => new(string.Create(CultureInfo.InvariantCulture, $"records of unknown type {(int)type}"), string.Empty),
    };

    public bool Contains(ItemId id) => _items.ContainsKey(id);

    public bool HasAgent(string node) => _items.ContainsKey(new ItemId(ItemId.Check, CheckRecord.SerfHealthId, node));

    public bool IsServer(string node) => HasAgent(node) && _items.ContainsKey(new ItemId(ItemId.Service, "consul", node));

    /// <summary>Adds or replaces an item, without its indexes and the fields that Consul derives from others.</summary>
    public void Add(ItemId id, Fields fields)
    {
        if (HasDerivedProtocol(id, fields))
        {
            fields.Remove("Protocol");
        }

        _items[id] = fields.Remove("CreateIndex", "ModifyIndex", "Hash").Encode();
    }

    /// <summary>What is here, but missing or different in the other. It names fields, never their values.</summary>
    public IEnumerable<(ItemId Id, string What)> NotIn(Inventory other)
    {
        foreach ((ItemId id, ReadOnlyMemory<byte> body) in _items)
        {
            if (!other._items.TryGetValue(id, out ReadOnlyMemory<byte> theirs))
            {
                yield return (id, "the whole record");
            }
            else if (!body.Span.SequenceEqual(theirs.Span)
                && !(id.Kind == ItemId.Key && PlainKey.AreEqual(new(CommandType.Kv, body), new(CommandType.Kv, theirs)))
                && Leaves(this[id], string.Empty).Except(Leaves(other[id], string.Empty)).ToList() is { Count: > 0 } differing)
            {
                yield return (id, string.Join(", ", differing.Select(static leaf => GoText.Quote(leaf.Path[1..]))));
            }
        }
    }

    /// <summary>The record of a key, if there is one with this ID.</summary>
    public StateRecord? FindKey(ItemId id)
    {
        if (id.Kind == ItemId.Key && _items.TryGetValue(id, out ReadOnlyMemory<byte> body))
        {
            return new StateRecord(CommandType.Kv, body);
        }

        return null;
    }

    /// <summary>Consul stores a copy of <c>Config.protocol</c> in proxy-defaults.</summary>
    private static bool HasDerivedProtocol(ItemId id, Fields entry)
    {
        if (id != new ItemId(ItemId.ConfigEntry, "proxy-defaults/global"))
        {
            return false;
        }

        return entry.Text("Protocol").Equals(entry.Map("Config").Text("protocol"), StringComparison.OrdinalIgnoreCase);
    }

    private void Add(StateRecord record)
    {
        switch (record.Type)
        {
            case CommandType.Kv:
                // With their indexes: clients hold them for check-and-set.
                _items[ItemId.OfKey(record)] = record.Body;
                break;
            case CommandType.Register:
                (ItemId id, Fields part) = ItemId.OfRegistration(record.Decode()).Last();
                Add(id, part.Remove("Node", "Datacenter", "ServiceName", "ServiceTags", "LocallyRegisteredAsSidecar"));
                break;
            case CommandType.LegacyIntention:
                AddLegacyIntention(record.Decode());
                break;
            case CommandType.ConfigEntry:
                AddEntry(record.Decode());
                break;
            case CommandType.ExportedServices:
                AddExports(record.Decode());
                break;
            case var type when ItemId.FormOf(type) is (string kind, string nameField):
                // Each leader writes its own release's rules into the built-in policies.
                Fields fields = record.Decode();
                bool isBuiltin = kind == ItemId.Policy && IsBuiltin(fields.Text("ID"));
                Add(new ItemId(kind, fields.Text(nameField)), isBuiltin ? fields.Remove("Rules") : fields);
                break;
            default:
                Add(IdOfOther(record.Type), new Fields());
                break;
        }
    }

    private void AddLegacyIntention(Fields intention) => Add(ItemId.OfIntention(intention), new Fields
    {
        ["Action"] = intention["Action"],
        ["Description"] = intention["Description"],
        ["LegacyID"] = intention["ID"],
        ["LegacyMeta"] = intention["Meta"],
    });

    private void AddEntry(Fields entry)
    {
        ItemId id = ItemId.OfEntry(entry);
        if (entry.Text("Kind") == "service-intentions")
        {
            foreach (Fields source in entry.Maps("Sources"))
            {
                Add(ItemId.OfSource(entry, source), source.Remove("Name", "Precedence", "Type", "LegacyCreateTime", "LegacyUpdateTime"));
            }

            if (Fields.IsZero(entry.Remove("Kind", "Name", "Sources", "CreateIndex", "ModifyIndex", "Hash")))
            {
                return;
            }
        }

        Add(id, entry.Remove("Kind", "Name"));
    }

    /// <summary>Our record of exported services, in the form of Consul's config entry.</summary>
    private void AddExports(Fields exports)
    {
        foreach (Fields service in exports.Maps("Services"))
        {
            service["Consumers"] = service.Texts("Peers").Select(static object? (peer) => new Fields { ["Peer"] = peer }).ToList();
            service.Remove("Peers");
        }

        Add(IdOfOther(CommandType.ExportedServices), exports);
    }

    private static IEnumerable<(string Path, string? Value)> Leaves(object? value, string path) => value switch
    {
        Fields map => map.Names.Where(name => !IsImplied(map, name)).SelectMany(name => Leaves(map[name], $"{path}.{name}")),
        List<object?> list => list.SelectMany((item, i) => Leaves(item, string.Create(CultureInfo.InvariantCulture, $"{path}[{i}]"))),
        _ when Fields.IsZero(value) => [],

        // Go's binary time, to the second: the products differ in resolution and zone.
        byte[] { Length: 15 } time and [1, 0, 0, 0, ..] when path != ".Value" =>
            time.AsSpan(1, 8).ContainsAnyExcept((byte)0) ? [(path, Convert.ToHexString(time, 1, 8))] : [],
        byte[] bytes => [(path, Convert.ToBase64String(bytes))],

        // Consul has the weight of a split in 32 bits.
        double weight when path.EndsWith(".Weight", StringComparison.Ordinal) =>
            [(path, ((float)weight).ToString(CultureInfo.InvariantCulture))],
        _ => [(path, Convert.ToString(value, CultureInfo.InvariantCulture))],
    };

    private static bool IsImplied(Fields map, string name) => name is "TemplateID" or ExpirationOffset.Field
        || (name is "Namespace" or "Partition" or "DestinationNamespace" or "DestinationPartition" && map.Text(name) == "default");
}
