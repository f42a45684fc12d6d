using K8sConsul.State.Commands;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>Rewrites our state in the record forms of Consul 1.8.7. Where access cannot be expressed exactly, it is denied.</summary>
internal sealed class LegacyExport(StateArchive source, DatacenterSettings settings, Findings findings)
{
    private const string Absent = "Consul 1.8.7 cannot store it";
    private const CommandType VirtualIp = (CommandType)32;

    private readonly LegacyAcls _acls = new(source, settings, findings);
    private readonly HashSet<string> _entryNames = new(StringComparer.OrdinalIgnoreCase);

    private readonly string? _globalProtocol = source.All(CommandType.ConfigEntry)
        .FirstOrDefault(static entry => entry.Text("Kind") == "proxy-defaults")?.Map("Config").Text("protocol");

    public StateArchive Convert()
    {
        List<StateRecord> records = [.. source.Records.SelectMany(Convert)];
        return source with { Records = [.. _acls.AddedPolicies, .. records, .. LegacyIntentions.Convert(source, settings, findings)] };
    }

    private IEnumerable<StateRecord> Convert(StateRecord record)
    {
        switch (record.Type)
        {
            case CommandType.Index when record.Decode().Text("Key") == "mesh-records":
                // It marks a state as ours. Consul would keep it, and a later move to K8sConsul would then skip the conversion.
                return [];
            case CommandType.Kv or CommandType.Tombstone or CommandType.CoordinateBatch or CommandType.Index:
                return [record];
            case CommandType.Register:
                return [ConvertRegistration(record.Decode())];
            case CommandType.ConfigEntry:
                return ConvertEntry(record.Decode());
            case CommandType.Peering:
                findings.Add(Severity.Loss, new ItemId(ItemId.Peering, record.Decode().Text("Name")), Absent);
                return [];
            case VirtualIp:
                findings.Add(Severity.Note, "Consul 1.8.7 has no virtual IPs and no .virtual DNS names");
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

    /// <returns>False to leave it out.</returns>
    private bool ConvertItem(ItemId id, Fields item)
    {
        switch (id.Kind)
        {
            case ItemId.Token or ItemId.Role:
                _acls.ConvertGrants(id, item);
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

        if (!_entryNames.Add(id.Name))
        {
            findings.Add(Severity.Loss, id, "removed, because Consul 1.8.7 ignores case and another entry has this name");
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

    /// <summary>Targets that only name datacenters have an older form.</summary>
    private static void ConvertFailover(Fields failover)
    {
        if (failover.Has("Targets") && failover.Maps("Targets").All(target => target.Names.Where(target.Has).ToList() is ["Datacenter"]))
        {
            failover["Datacenters"] = failover.Maps("Targets").Select(static target => target["Datacenter"]).ToList();
            failover.Remove("Targets");
        }
    }
}
