using K8sConsul.Go;
using K8sConsul.State.Commands;
using K8sConsul.State.Migration;
using K8sConsul.State.Snapshots;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>Rewrites our state in the record forms of Consul 1.8.7. Where access cannot be expressed exactly, it is denied.</summary>
internal sealed class LegacyExport(StateArchive source, DatacenterSettings settings, Findings findings)
{
    private const string Absent = "Consul 1.8.7 cannot store it";
    private const string VirtualIpRows = "virtual-ip.";

    private readonly LegacyAcls _acls = new(source, settings, findings);
    private readonly ServiceSpellings _spellings = SpellingsOf(source);

    /// <summary>By kind and name, which Consul compares without regard to case.</summary>
    private readonly ILookup<string, Fields> _entries =
        source.All(CommandType.ConfigEntry).ToLookup(static entry => ItemId.OfEntry(entry).Name, StringComparer.OrdinalIgnoreCase);

    private readonly string? _globalProtocol = source.All(CommandType.ConfigEntry)
        .FirstOrDefault(static entry => entry.Text("Kind") == "proxy-defaults")?.Map("Config").Text("protocol");

    public StateArchive Convert()
    {
        List<StateRecord> records = [.. source.Records.SelectMany(Convert)];
        if (source.All(CommandType.AclAuthMethodSet).Skip(1).Any())
        {
            findings.Add(Severity.Note, "the snapshots of Consul 1.8.7 keep only one auth method, so its servers can lose the others");
        }

        return new StateArchive(
            new SnapshotHeader(source.LastIndex),
            [.. _acls.AddedPolicies, .. records, .. LegacyIntentions.Convert(source, settings, _spellings, findings)]);
    }

    /// <summary>Targets that only name datacenters have an older form.</summary>
    public static void ConvertFailover(Fields failover)
    {
        if (failover.Has("Targets") && failover.Maps("Targets").All(target => target.Names.Where(target.Has).ToList() is ["Datacenter"]))
        {
            failover["Datacenters"] = failover.Maps("Targets").Select(static target => target["Datacenter"]).ToList();
            failover.Remove("Targets");
        }
    }

    private static ServiceSpellings SpellingsOf(StateArchive archive)
    {
        var spellings = new ServiceSpellings();
        foreach (Fields registration in archive.All(CommandType.Register))
        {
            spellings.AddService(registration.Map("Service"));
        }

        foreach (Fields entry in archive.All(CommandType.ConfigEntry))
        {
            spellings.AddEntry(entry);
        }

        foreach (Fields intention in archive.All(CommandType.LegacyIntention))
        {
            spellings.AddDestination(intention.Text("DestinationName"));
        }

        return spellings;
    }

    private IEnumerable<StateRecord> Convert(StateRecord record)
    {
        switch (record.Type)
        {
            case CommandType.Index when SnapshotImport.IsMark(record):
                // It marks a state as ours. Consul would keep it, and a later move to K8sConsul could then skip the conversion.
                return [];
            case CommandType.Index when record.Decode().Text("Key").StartsWith(VirtualIpRows, StringComparison.Ordinal):
                findings.Add(Severity.Note, "Consul 1.8.7 has no virtual IPs and no .virtual DNS names");
                return [record];
            case CommandType.Kv or CommandType.Tombstone or CommandType.CoordinateBatch or CommandType.Index:
                return [record];
            case CommandType.Register:
                return [ConvertRegistration(record.Decode())];
            case CommandType.ConfigEntry:
                return ConvertEntry(record.Decode());
            case CommandType.Peering:
                findings.Add(Severity.Loss, new ItemId(ItemId.Peering, record.Decode().Text("Name")), Absent);
                return [];
            case CommandType.KvRetention:
                ReportHistory(record.Decode());
                return [];
            case CommandType.KvVersion:
                // It belongs to a rule, which is reported.
                return [];
            case CommandType.KvDeadline:
                // One finding for all, so that its ID stays the same while keys come and go.
                findings.Add(Severity.Loss, Inventory.IdOfOther(record.Type), $"{Absent}, so the keys with a TTL become permanent");
                return [];
            case var type when ItemId.FormOf(type) is (string kind, string nameField):
                Fields fields = record.Decode();
                return ConvertItem(new ItemId(kind, fields.Text(nameField)), fields) ? [StateRecord.Of(type, fields)] : [];
            case var type when Inventory.IsDerived(type) || type == CommandType.LegacyIntention:
                return [];
            default:
                findings.Add(Severity.Loss, Inventory.IdOfOther(record.Type), Absent);
                return [];
        }
    }

    private void ReportHistory(Fields rule)
    {
        // A rule without versions only excludes its keys from another rule.
        if (rule.Has("Versions"))
        {
            string prefix = GoText.Quote(rule.Text("Prefix"));
            findings.Add(Severity.Loss, Inventory.IdOfOther(CommandType.KvRetention), $"{Absent}, so the versions below {prefix} are lost");
        }
    }

    /// <returns>False to leave it out.</returns>
    private bool ConvertItem(ItemId id, Fields item)
    {
        switch (id.Kind)
        {
            case ItemId.Token or ItemId.Role:
                _acls.ConvertGrants(id, item);
                break;
            case ItemId.AuthMethod:
                _acls.ConvertAuthMethod(id, item);
                break;
            case ItemId.BindingRule:
                return _acls.KeepsBindingRule(id, item);
            case ItemId.CaRoot:
                // Consul derives the end of a former root from RotatedOutAt.
                item.Remove("TrustedUntil");
                break;
            case ItemId.Query:
                ConvertFailover(item.Map("Service").Map("Failover"));
                break;
            default:
                break;
        }

        LegacyFields.Prune(item, id.Kind, id, findings);
        return true;
    }

    private StateRecord ConvertRegistration(Fields registration)
    {
        (ItemId id, Fields part) = ItemId.OfRegistration(registration).Last();
        Fields proxy = part.Map("Proxy");
        if (proxy.Maps("Upstreams").Any(static upstream => upstream.Has("DestinationPeer")))
        {
            // Without its peer an upstream would lead to the local service of that name.
            findings.Add(Severity.Loss, id, "upstreams in peers are removed");
            proxy["Upstreams"] = proxy.Maps("Upstreams").Where(static upstream => !upstream.Has("DestinationPeer")).ToList<object?>();
        }

        // The catalog has these fields of a check for display only.
        LegacyFields.Prune(part.Remove("Interval", "Timeout", "ExposedPort"), id.Kind, id, findings);
        return StateRecord.Of(CommandType.Register, registration);
    }

    private IEnumerable<StateRecord> ConvertEntry(Fields entry)
    {
        string kind = entry.Text("Kind");
        ItemId id = ItemId.OfEntry(entry);
        if (!LegacyFields.HasKind(kind))
        {
            if (kind != LegacyIntentions.Kind)
            {
                findings.Add(Severity.Loss, id, Absent);
            }

            return [];
        }

        if (!KeepsSpelling(id, entry))
        {
            return [];
        }

        if (entry.Has("EnvoyExtensions"))
        {
            findings.Add(Severity.Blocker, id, "its EnvoyExtensions may restrict access, and Consul 1.8.7 has none; remove them first");
        }

        if (kind == "service-defaults" && !entry.Has("Protocol"))
        {
            // Here an empty protocol inherits the global one. There it means tcp.
            entry["Protocol"] = _globalProtocol;
        }

        if (entry.Map("Redirect").Has("Peer"))
        {
            findings.Add(Severity.Loss, id, "the redirect to a peer is removed");
            entry.Remove("Redirect");
        }

        Fields failover = entry.Map("Failover");
        foreach (string subset in failover.Names)
        {
            ConvertFailover(failover.Map(subset));
        }

        LegacyFields.Prune(entry, kind, id, findings);
        failover.Remove([.. failover.Names.Where(subset => !failover.Has(subset))]);
        return [StateRecord.Of(CommandType.ConfigEntry, entry)];
    }

    /// <summary>Consul has one entry for all spellings of a name. The first one is kept.</summary>
    private bool KeepsSpelling(ItemId id, Fields entry)
    {
        Fields[] group = [.. _entries[id.Name]];
        if (ItemId.OfEntry(group[0]) != id)
        {
            if (!ContentOf(entry).SequenceEqual(ContentOf(group[0])))
            {
                findings.Add(Severity.Loss, id, "removed, because Consul 1.8.7 ignores case and another entry has this name");
            }

            return false;
        }

        IEnumerable<string> spellings = ServiceSpellings.IsNamedAfterService(entry) ? _spellings.Of(entry.Text("Name")) : [];
        foreach (string other in spellings.Except(group.Select(static one => one.Text("Name")), StringComparer.Ordinal))
        {
            findings.Add(Severity.Loss, id, $"also applies to {GoText.Quote(other)}, because Consul 1.8.7 ignores case");
        }

        return true;

        static byte[] ContentOf(Fields entry) => Fields.Decode(entry.Encode()).Remove("Name", "CreateIndex", "ModifyIndex").Encode();
    }
}
