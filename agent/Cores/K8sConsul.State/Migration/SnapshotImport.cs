using System.Text.Unicode;
using K8sConsul.Go;
using K8sConsul.Mesh;
using K8sConsul.State.Commands;
using K8sConsul.State.Snapshots;

namespace K8sConsul.State.Migration;

/// <summary>Rewrites the records of HashiCorp's Consul so that they keep their meaning here, and names what it leaves out.</summary>
/// <remarks>
/// This happens before a restore enters the log, and never while it is applied: servers of two releases would apply different rules. Only
/// config entries, intentions and names are held in memory. Converting the result again changes nothing.
/// </remarks>
public sealed class SnapshotImport
{
    private static readonly string[] _tenancyFields = ["Namespace", "Partition"];

    private readonly Findings _findings;
    private readonly SpellingCopies _spellings;
    private readonly HashSet<string> _authMethods = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<string> _usedAuthMethods = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<string> _virtualIpNames = new(StringComparer.OrdinalIgnoreCase);
    private readonly HashSet<string> _namesWithAddresses = new(StringComparer.OrdinalIgnoreCase);
    private readonly FormatVersion _target;

    /// <summary>Whether a record may have something that only format version 12 keeps.</summary>
    private bool _needsRelease25;

    private SnapshotImport(Findings findings, FormatVersion target)
    {
        _findings = findings;
        _target = target;
        _spellings = new SpellingCopies(findings);
    }

    /// <summary>Marks a snapshot that a switch has converted, so that the leader does not do it too. A restore replaces the row.</summary>
    public static StateRecord MarkOfSwitch => Mark(MigrationRows.Number);

    /// <summary>Whether a snapshot may be from HashiCorp's Consul.</summary>
    /// <remarks>One of ours has no mark until it uses a field of release 2.0 or later. The conversion does not change it.</remarks>
    public static bool IsNeededFor(IEnumerable<StateRecord> records)
    {
        bool isMarked = false;
        foreach (StateRecord record in records)
        {
            // Consul keeps our marks when it restores one of our snapshots, but it always adds a record of this type.
            if (record.Type == HashiCorpTypes.ChunkingState)
            {
                return true;
            }

            isMarked |= IsMark(record);
        }

        return !isMarked;
    }

    /// <summary>Whether the record is a row of the index table that only K8sConsul writes, such as that of a format version.</summary>
    public static bool IsMark(StateRecord record)
    {
        if (record.Type != CommandType.Index)
        {
            return false;
        }

        string name = record.Decode().Text("Key");
        return name is IndexNames.MeshRecords or IndexNames.Version2Fields
            || name.StartsWith(MigrationRows.Family, StringComparison.Ordinal)
            || name.StartsWith(IndexNames.FormatVersionFamily, StringComparison.Ordinal);
    }

    /// <summary>The findings are complete when the result has been read to its end.</summary>
    /// <param name="target">
    /// The format version that the target uses. It decides whether expiration times keep their offsets, and whether config entries keep
    /// the namespace <c>default</c> in their references to services.
    /// </param>
    /// <exception cref="MessagePack.MsgPackFormatException">A record is damaged.</exception>
    public static IEnumerable<StateRecord> Convert(
        IEnumerable<StateRecord> records, Findings findings, FormatVersion target = FormatVersion.Initial)
    {
        var import = new SnapshotImport(findings, target);
        foreach (StateRecord record in records)
        {
            if (import.Convert(record) is { } converted)
            {
                yield return converted;
            }
        }

        foreach (StateRecord copy in import._spellings.Create())
        {
            yield return copy;
        }

        if (import._needsRelease25)
        {
            // A restore replaces the target's own mark.
            yield return Mark(IndexNames.Of(FormatVersion.Release25));
        }

        import.ReportMissing();
    }

    /// <summary>Reports a namespace or partition other than the default one.</summary>
    /// <returns>Whether the item is in one.</returns>
    public static bool CheckTenancy(Fields item, Findings findings)
    {
        string[] fields = [.. _tenancyFields.Where(field => item.Text(field) is not ("" or "default"))];
        foreach (string field in fields)
        {
            findings.Add(
                Severity.Blocker, $"{field} {GoText.Quote(item.Text(field))} has data, which needs Consul Enterprise and is left out");
        }

        return fields.Length > 0;
    }

    private static StateRecord Mark(string name) => StateRecord.Of(CommandType.Index, new Fields { ["Key"] = name, ["Value"] = 1UL });

    /// <returns>Null to leave the record out.</returns>
    private StateRecord? Convert(StateRecord record)
    {
        switch (record.Type)
        {
            case CommandType.Index:
                return IsMark(record) ? null : record;
            case CommandType.CoordinateBatch or CommandType.Tombstone:
                return record;
            case CommandType.Kv when PlainKey.Is(record):
                return record;
            case HashiCorpTypes.Peering or HashiCorpTypes.PeeringTrustBundle:
                ReportPeering(record.Decode().Text("Name"));
                return null;
            case HashiCorpTypes.PeeringSecrets:
                // They belong to a peering, which is reported.
                return null;
            case HashiCorpTypes.VirtualIp:
                ReadVirtualIp(record.Decode());
                return null;
            case var type when HashiCorpTypes.IsBookkeeping(type):
                return null;
            case var type when !SnapshotReader.Stores(type):
                _findings.Add(Severity.Loss, Inventory.IdOfOther(type), "not stored");
                return null;
            default:
                return ConvertStored(record, record.Decode());
        }
    }

    private StateRecord? ConvertStored(StateRecord record, Fields fields)
    {
        if (CheckTenancy(fields, _findings))
        {
            return null;
        }

        if (record.Type == CommandType.AclTokenSet && _target >= FormatVersion.Release25 && ExpirationOffset.Import(fields))
        {
            _needsRelease25 = true;
            record = StateRecord.Of(record.Type, fields);
        }

        switch (record.Type)
        {
            case CommandType.Kv when fields["Key"] is byte[] key && !Utf8.IsValid(key):
                // Decoding would rename the key, and it could then replace another one.
                _findings.Add(
                    Severity.Loss,
                    ItemId.OfKey(fields),
                    "left out, because its name is not valid UTF-8; copy its value to a key with a valid name");
                return null;
            case CommandType.Register:
                return KeepsRegistration(fields) ? record : null;
            case CommandType.Session when fields.Has("Checks"):
                // Consul ends a session for the checks of either field.
                IEnumerable<string> checks = fields.Texts("NodeChecks").Union(fields.Texts("Checks"), StringComparer.OrdinalIgnoreCase);
                fields["NodeChecks"] = Fields.ListOf(checks);
                return StateRecord.Of(record.Type, fields.Remove("Checks"));
            case CommandType.ConfigEntry:
                _needsRelease25 |= _target >= FormatVersion.Release25;
                _spellings.AddEntry(fields);
                return record;
            case CommandType.LegacyIntention:
                _spellings.AddIntention(fields);
                return record;
            case CommandType.AclAuthMethodSet:
                _authMethods.Add(fields.Text("Name"));
                return record;
            case CommandType.AclTokenSet when !fields.Has("AccessorID"):
                // Tokens are stored by their accessor, so such tokens replace each other.
                _findings.Add(Severity.Loss, "legacy ACL tokens have no accessor yet; let the source finish its ACL upgrade");
                return record;
            case CommandType.AclBindingRuleSet or CommandType.AclTokenSet when fields.Has("AuthMethod"):
                _usedAuthMethods.Add(fields.Text("AuthMethod"));
                return record;
            default:
                return record;
        }
    }

    private bool KeepsRegistration(Fields registration)
    {
        foreach ((_, Fields part) in ItemId.OfRegistration(registration))
        {
            // There, each peer has a catalog of its own. Here the record would be a local one, and could replace a node of its name.
            if (part.Has("PeerName"))
            {
                ReportPeering(part.Text("PeerName"));
                return false;
            }

            if (CheckTenancy(part, _findings))
            {
                return false;
            }
        }

        if (registration["Service"] is Fields service)
        {
            _spellings.AddService(service);
            if (service.Map("TaggedAddresses").Has("consul-virtual"))
            {
                string proxied = service.Map("Proxy").Text("DestinationServiceName");
                _namesWithAddresses.Add(proxied.Length > 0 ? proxied : service.Text("Service"));
            }
        }

        return true;
    }

    private void ReportPeering(string name) =>
        _findings.Add(Severity.Loss, new ItemId(ItemId.Peering, name), "left out, with the services that it imported; establish it again");

    /// <summary>Before Consul 1.13 the record has a service's name; since then it has that name and a peer.</summary>
    private void ReadVirtualIp(Fields record)
    {
        Fields service = record.Map("Service");
        if (service.Has("Peer"))
        {
            return;
        }

        string name = service.Has("ServiceName") ? service.Map("ServiceName").Text("Name") : service.Text("Name");
        _virtualIpNames.Add(name);
        foreach (string field in record.Remove("Service", "IP", "CreateIndex", "ModifyIndex").Names.Where(record.Has))
        {
            _findings.Add(Severity.Loss, new ItemId(ItemId.VirtualIp, name), $"not stored: {GoText.Quote(field)}");
        }
    }

    private void ReportMissing()
    {
        foreach (string name in _usedAuthMethods.Where(name => !_authMethods.Contains(name)))
        {
            _findings.Add(
                Severity.Loss,
                new ItemId(ItemId.AuthMethod, name),
                "is in use, but not in the snapshot: Consul 1.8.7 saves only the first method. Create it again");
        }

        foreach (string name in _virtualIpNames.Where(name => !_namesWithAddresses.Contains(name)))
        {
            _findings.Add(Severity.Note, new ItemId(ItemId.VirtualIp, name), "may change, because no instance has this address");
        }
    }
}
