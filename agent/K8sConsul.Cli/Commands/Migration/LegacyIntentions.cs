using System.Security.Cryptography;
using K8sConsul.State.Commands;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>Turns <c>service-intentions</c> entries into the L4 intentions of Consul 1.8.7.</summary>
internal static class LegacyIntentions
{
    public const string Kind = "service-intentions";

    private const string Wildcard = "*";

    public static IEnumerable<StateRecord> Convert(StateArchive archive, DatacenterSettings settings, Findings findings)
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

        ILookup<string, string> spellings = archive.All(CommandType.Register)
            .Select(static registration => registration.Map("Service").Text("Service"))
            .Concat(intentions.Select(static intention => intention.Text("DestinationName")))
            .Distinct(StringComparer.Ordinal)
            .ToLookup(static name => name, StringComparer.OrdinalIgnoreCase);
        foreach (Fields intention in intentions)
        {
            if (intention.Text("Action") == "allow" && spellings[intention.Text("DestinationName")].Skip(1).Any())
            {
                var id = new ItemId(ItemId.Intention, $"{intention.Text("SourceName")} => {intention.Text("DestinationName")}");
                findings.Add(Severity.Loss, id, "becomes a deny, because Consul 1.8.7 ignores case and another service has this name");
                intention["Action"] = "deny";
            }

            // Secondary datacenters replicate an intention when its hash differs.
            intention["Hash"] = SHA256.HashData(intention.Encode());
            yield return StateRecord.Of(CommandType.LegacyIntention, intention);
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
