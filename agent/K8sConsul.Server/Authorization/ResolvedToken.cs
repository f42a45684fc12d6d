using System.Globalization;
using K8sConsul.Acl;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Server.Authorization;

/// <summary>A token's rules as a server sends them to client agents and other datacenters.</summary>
/// <remarks>
/// Older agents read only <c>AccessorID</c> and <c>Rules</c>, and fail on a resource that they do not know. So rules for later resources
/// travel in <c>LaterRules</c>, and <c>SetSizes</c> says how <c>Rules</c> splits into policies.
/// </remarks>
/// <param name="AccessorId">The token's accessor ID.</param>
/// <param name="RuleSets">The rules that apply in the receiver's datacenter.</param>
/// <param name="ExpiresIn">The time until the token expires; null for never. It is relative because clocks differ.</param>
internal sealed record ResolvedToken(string AccessorId, IReadOnlyList<RuleSet> RuleSets, TimeSpan? ExpiresIn)
{
    /// <summary>Servers before 2.3 send only its accessor ID.</summary>
    public TokenIdentity Identity { get; init; } = new(AccessorId);

    public static ResolvedToken Read(GoJsonValue body)
    {
        AclRule[] rules = ReadRules(body["Rules"]);
        var sets = new List<RuleSet>();
        int start = 0;
        foreach (GoJsonValue size in body["SetSizes"].Items)
        {
            int end = start + JsonDecode.Int(size, "SetSizes");
            sets.Add(new RuleSet(rules[start..end]));
            start = end;
        }

        sets.Add(new RuleSet([.. rules[start..], .. ReadRules(body["LaterRules"]).Where(static rule => Enum.IsDefined(rule.Resource))]));
        GoJsonValue expiresIn = body["ExpiresInMs"];
        return new ResolvedToken(
            body["AccessorID"].Text, sets, expiresIn.IsNull ? null : TimeSpan.FromMilliseconds(JsonDecode.Float(expiresIn, "ExpiresInMs")))
        {
            Identity = ReadIdentity(body),
        };
    }

    public void Write(GoJsonWriter json)
    {
        json.BeginObject();
        json.Name("AccessorID"u8);
        json.String(AccessorId);
        json.Name("Rules"u8);
        WriteRules(json, RuleSets.SelectMany(static set => set.Rules).Where(IsKnownToAll));
        json.Name("LaterRules"u8);
        WriteRules(json, RuleSets.SelectMany(static set => set.Rules).Where(static rule => !IsKnownToAll(rule)));
        json.Name("SetSizes"u8);
        json.BeginArray();
        foreach (RuleSet set in RuleSets)
        {
            json.Number(set.Rules.Count(IsKnownToAll));
        }

        json.EndArray();
        if (ExpiresIn is { } left)
        {
            json.Name("ExpiresInMs"u8);
            json.Number((long)left.TotalMilliseconds);
        }

        WriteText(json, "Description"u8, Identity.Description);
        WriteText(json, "CreateTime"u8, Identity.CreateTime?.ToString("O", CultureInfo.InvariantCulture) ?? string.Empty);
        WriteText(json, "AuthMethod"u8, Identity.AuthMethod);
        WriteText(json, "Subject"u8, Identity.Subject);
        json.EndObject();
    }

    private static TokenIdentity ReadIdentity(GoJsonValue body)
    {
        string text = body["CreateTime"].Text;
        bool hasTime = DateTimeOffset.TryParseExact(text, "O", CultureInfo.InvariantCulture, DateTimeStyles.None, out DateTimeOffset time);
        return new TokenIdentity(body["AccessorID"].Text)
        {
            Description = body["Description"].Text,
            CreateTime = hasTime ? time : null,
            AuthMethod = body["AuthMethod"].Text,
            Subject = body["Subject"].Text,
        };
    }

    private static void WriteText(GoJsonWriter json, ReadOnlySpan<byte> name, string text)
    {
        if (text.Length > 0)
        {
            json.Name(name);
            json.String(text);
        }
    }

    private static bool IsKnownToAll(AclRule rule) => rule.Resource <= AclResource.Session;

    private static AclRule[] ReadRules(GoJsonValue rules) =>
    [
        .. rules.Items.Select(static rule => new AclRule(
            (AclResource)JsonDecode.Int(rule.Items[0], "resource"),
            rule.Items[1].Bool,
            rule.Items[2].Text,
            (AclAccess)JsonDecode.Int(rule.Items[3], "access"))),
    ];

    private static void WriteRules(GoJsonWriter json, IEnumerable<AclRule> rules)
    {
        json.BeginArray();
        foreach (AclRule rule in rules)
        {
            json.BeginArray();
            json.Number((int)rule.Resource);
            json.Bool(rule.IsPrefix);
            json.String(rule.Name);
            json.Number((int)rule.Access);
            json.EndArray();
        }

        json.EndArray();
    }
}
