using System.Security.Cryptography;
using K8sConsul.State.Commands;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>Turns <c>service-intentions</c> entries into the L4 intentions of Consul 1.8.7.</summary>
internal static class LegacyIntentions
{
    public const string Kind = "service-intentions";

    private const string Wildcard = "*";

    public static IEnumerable<StateRecord> Convert(
        StateArchive archive, DatacenterSettings settings, ServiceSpellings spellings, Findings findings)
    {
        List<Fields> intentions = [.. archive.All(CommandType.LegacyIntention), .. FromEntries(archive, findings)];
        if (settings.IntentionDefault != settings.AclDefault
            && !intentions.Exists(static other => other.Text("SourceName") == Wildcard && other.Text("DestinationName") == Wildcard))
        {
            var entry = new Fields { ["Name"] = Wildcard, ["CreateIndex"] = archive.LastIndex, ["ModifyIndex"] = archive.LastIndex };
            var source = new Fields { ["Name"] = Wildcard, ["Action"] = settings.IntentionDefault };
            findings.Add(Severity.Note, ItemId.OfSource(entry, source), "added in place of default_intention_policy");
            intentions.Add(Intention(entry, source));
        }

        foreach (Fields intention in MergeSpellings(intentions, spellings, findings))
        {
            // Secondary datacenters replicate an intention when its hash differs.
            intention["Hash"] = SHA256.HashData(intention.Encode());
            yield return StateRecord.Of(CommandType.LegacyIntention, intention);
        }
    }

    /// <summary>
    /// In Consul an intention applies to all spellings of its destination. A source therefore gets one intention for them all, and that
    /// allows only what is allowed to each spelling in use.
    /// </summary>
    private static IEnumerable<Fields> MergeSpellings(List<Fields> intentions, ServiceSpellings spellings, Findings findings)
    {
        foreach (IGrouping<string, Fields> group in intentions
            .GroupBy(static intention => intention.Text("DestinationName"), StringComparer.OrdinalIgnoreCase)
            .SelectMany(static ofDestination => ofDestination.GroupBy(static one => one.Text("SourceName"), StringComparer.Ordinal)))
        {
            Fields first = group.First();
            bool coversAll = group.Count() >= spellings.Of(first.Text("DestinationName")).Count;
            if (!coversAll || group.Any(other => other.Text("Action") != first.Text("Action")))
            {
                foreach (Fields intention in group)
                {
                    findings.Add(
                        Severity.Loss,
                        ItemId.OfIntention(intention),
                        "becomes a deny for all spellings of the destination, because Consul 1.8.7 ignores their case");
                }

                first["Action"] = "deny";
            }

            yield return first;
        }
    }

    private static IEnumerable<Fields> FromEntries(StateArchive archive, Findings findings)
    {
        foreach (Fields entry in archive.All(CommandType.ConfigEntry).Where(static entry => entry.Text("Kind") == Kind))
        {
            foreach (Fields source in entry.Maps("Sources"))
            {
                ItemId id = ItemId.OfSource(entry, source);
                if (source.Has("Peer") || source.Has("SamenessGroup"))
                {
                    findings.Add(Severity.Loss, id, "removed, because Consul 1.8.7 has no peers");
                    continue;
                }

                if (source.Has("Permissions") || entry.Has("JWT"))
                {
                    // Leaving it out would let a wildcard or the default allow everything.
                    findings.Add(Severity.Loss, id, "becomes a deny, because Consul 1.8.7 has no L7 permissions");
                    source["Action"] = "deny";
                }

                yield return Intention(entry, source);
            }
        }
    }

    private static Fields Intention(Fields entry, Fields source) => new()
    {
        ["ID"] = source.Has("LegacyID") ? source["LegacyID"] : ItemId.UuidOf($"{source.Text("Name")}\0{entry.Text("Name")}"),
        ["SourceNS"] = "default",
        ["SourceName"] = source["Name"],
        ["SourceType"] = "consul",
        ["DestinationNS"] = "default",
        ["DestinationName"] = entry["Name"],
        ["Action"] = source.Text("Action") == "allow" ? "allow" : "deny",
        ["Precedence"] = (entry.Text("Name") == Wildcard ? 6L : 9L) - (source.Text("Name") == Wildcard ? 1 : 0),
        ["Description"] = source["Description"],
        ["Meta"] = source.Has("LegacyMeta") ? source.Map("LegacyMeta") : entry.Map("Meta"),
        ["CreatedAt"] = source["LegacyCreateTime"],
        ["UpdatedAt"] = source["LegacyUpdateTime"],
        ["CreateIndex"] = entry["CreateIndex"],
        ["ModifyIndex"] = entry["ModifyIndex"],
    };
}
