using System.Security.Cryptography;
using System.Text;
using System.Text.Unicode;
using K8sConsul.Go;
using K8sConsul.State.Commands;

namespace K8sConsul.State.Migration;

/// <summary>Names one thing that users store, in whichever record form it comes.</summary>
/// <param name="Kind">As reports show it.</param>
/// <param name="Node">Set for the catalog only.</param>
public readonly record struct ItemId(string Kind, string Name, string Node = "")
{
    public const string NodeKind = "node";
    public const string Service = "service";
    public const string Check = "check";
    public const string Key = "key";
    public const string BinaryKey = "percent-encoded key";
    public const string Session = "session";
    public const string Query = "prepared query";
    public const string Token = "ACL token";
    public const string Policy = "ACL policy";
    public const string Role = "ACL role";
    public const string AuthMethod = "auth method";
    public const string BindingRule = "binding rule";
    public const string Intention = "intention";
    public const string ConfigEntry = "config entry";
    public const string Peering = "peering";
    public const string Autopilot = "autopilot configuration";
    public const string CaRoot = "CA root";
    public const string CaKey = "CA key";
    public const string CaConfig = "CA configuration";
    public const string VirtualIp = "virtual IP";

    /// <summary>A UUID for a record that a migration adds. The same name gives the same UUID.</summary>
    public static string UuidOf(string name) => new Guid(SHA256.HashData(Encoding.UTF8.GetBytes(name)).AsSpan(0, 16)).ToString();

    /// <returns>For records that hold one item: its kind, and the field that names it.</returns>
    public static (string Kind, string NameField)? FormOf(CommandType type) => type switch
    {
        CommandType.Kv => (Key, "Key"),
        CommandType.Session => (Session, "ID"),
        CommandType.PreparedQuery => (Query, "ID"),
        CommandType.AclTokenSet => (Token, "AccessorID"),
        CommandType.AclPolicySet => (Policy, "Name"),
        CommandType.AclRoleSet => (Role, "Name"),
        CommandType.AclAuthMethodSet => (AuthMethod, "Name"),
        CommandType.AclBindingRuleSet => (BindingRule, "ID"),
        CommandType.Autopilot => (Autopilot, string.Empty),
        CommandType.ConnectCa => (CaRoot, "ID"),
        CommandType.AgentCa => (CaKey, "ID"),
        CommandType.ConnectCaConfig => (CaConfig, string.Empty),
        CommandType.Peering or HashiCorpTypes.Peering => (Peering, "Name"),
        _ => null,
    };

    /// <summary>Consul allows any bytes in a key. One that is not UTF-8 is named as in a URL, so that no two keys share an ID.</summary>
    public static ItemId OfKey(Fields entry) => entry["Key"] is byte[] key && !Utf8.IsValid(key)
        ? new ItemId(BinaryKey, string.Concat(key.Select(PercentEncode)))
        : new ItemId(Key, entry.Text("Key"));

    /// <inheritdoc cref="OfKey(Fields)"/>
    public static ItemId OfKey(StateRecord record) => PlainKey.TryRead(record, out PlainKey key) ? key.Id : OfKey(record.Decode());

    public static ItemId OfEntry(Fields entry) => new(ConfigEntry, $"{entry.Text("Kind")}/{entry.Text("Name")}");

    public static ItemId OfSource(Fields entry, Fields source) =>
        new(Intention, $"{(source.Has("Peer") ? $"peer:{source.Text("Peer")}/" : null)}{source.Text("Name")} => {entry.Text("Name")}");

    /// <summary>For an intention of Consul before 1.9, or one that the intentions API lists.</summary>
    public static ItemId OfIntention(Fields intention)
    {
        string NameOf(string side) =>
            (intention.Text(side + "NS") is not ("" or "default") and var space ? space + "/" : null) + intention.Text(side + "Name");
        string peer = intention.Has("SourcePeer") ? $"peer:{intention.Text("SourcePeer")}/" : string.Empty;
        return new ItemId(Intention, $"{peer}{NameOf("Source")} => {NameOf("Destination")}");
    }

    /// <summary>The items of a catalog record, each with its part of the record. The last one is what the record adds.</summary>
    public static IEnumerable<(ItemId Id, Fields Fields)> OfRegistration(Fields registration)
    {
        string node = registration.Text("Node");
        yield return (new ItemId(NodeKind, node, node), registration);
        if (registration["Service"] is Fields service)
        {
            yield return (new ItemId(Service, service.Text("ID"), node), service);
        }

        foreach (Fields check in registration["Check"] is Fields single ? [single] : registration.Maps("Checks"))
        {
            yield return (new ItemId(Check, check.Text("CheckID"), node), check);
        }
    }

    /// <summary>Shortens IDs that are secrets: those of sessions and queries, and old IDs of CA keys.</summary>
    public override string ToString() => Kind switch
    {
        Session or Query or CaKey => $"{Kind} {GoText.Quote(Name[..Math.Min(Name.Length, 8)] + "...")}",
        Service or Check => $"{Kind} {GoText.Quote(Name)} on node {GoText.Quote(Node)}",
        _ => Name.Length == 0 ? Kind : $"{Kind} {GoText.Quote(Name)}",
    };

    private static string PercentEncode(byte value) => char.IsAsciiLetterOrDigit((char)value) || "/-._~"u8.Contains(value)
        ? char.ToString((char)value)
        : "%" + Convert.ToHexString([value]);
}
