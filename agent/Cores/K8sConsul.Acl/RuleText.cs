using System.Globalization;
using System.Text;
using K8sConsul.Go;
using K8sConsul.Hcl;

namespace K8sConsul.Acl;

/// <summary>Reads the rules of a policy, in HCL or JSON: <c>key_prefix "app/" { policy = "read" }</c>, <c>operator = "read"</c>.</summary>
/// <remarks>As in Consul, keywords and access levels ignore case, names do not, and an empty access level is no rule.</remarks>
public sealed class RuleText
{
    /// <summary>Largest policy that the API accepts: about 15,000 typical rules.</summary>
    public const int BytesMax = 1024 * 1024;

    private const string PrefixSuffix = "_prefix";

    private readonly List<AclRule> _rules = [];
    private readonly List<PolicyProblem> _problems = [];

    private RuleText()
    {
    }

    /// <summary>Reads a text that is about to be stored: it must fit <see cref="BytesMax"/> and have no errors.</summary>
    /// <param name="text">May be empty: a policy without rules grants nothing.</param>
    /// <param name="rules">The rules that take effect.</param>
    /// <param name="error">Empty when the text is accepted.</param>
    public static bool TryParse(string text, out IReadOnlyList<AclRule> rules, out string error) =>
        TryParse(text, isLegacy: false, out rules, out error);

    /// <summary>Reads a stored text as far as possible.</summary>
    /// <param name="text">Of any size.</param>
    /// <param name="isLegacy">Whether it has the syntax of <see cref="LegacyRules"/>.</param>
    public static ParsedPolicy Read(string text, bool isLegacy = false)
    {
        if (string.IsNullOrWhiteSpace(text))
        {
            return new ParsedPolicy([], []);
        }

        if (HclParser.TryReadEntries(Encoding.UTF8.GetBytes(text), out string error) is not { } entries)
        {
            return new ParsedPolicy([], [new PolicyProblem(PolicyProblemSeverity.Fatal, "Failed to parse ACL rules: " + error)]);
        }

        var reader = new RuleText();
        foreach (IGrouping<string, HclEntry> group in ByKeyword(entries))
        {
            reader.ReadResource(group.Key, group, isLegacy);
        }

        return new ParsedPolicy(reader._rules, reader._problems);
    }

    internal static bool TryParse(string text, bool isLegacy, out IReadOnlyList<AclRule> rules, out string error)
    {
        if (Encoding.UTF8.GetByteCount(text) is > BytesMax and var size)
        {
            rules = [];
            error = string.Create(CultureInfo.InvariantCulture, $"ACL rules ({size} bytes) too large, max size: {BytesMax} bytes");
            return false;
        }

        ParsedPolicy parsed = Read(text, isLegacy);
        rules = parsed.Rules;
        error = parsed.FirstProblem(PolicyProblemSeverity.Error) ?? string.Empty;
        return error.Length == 0;
    }

    /// <returns>The resource whose rules carry a name, or null.</returns>
    internal static AclResource? NamedResource(string keyword) => keyword switch
    {
        "agent" => AclResource.Agent,
        "event" => AclResource.Event,
        "key" => AclResource.Key,
        "node" => AclResource.Node,
        "query" => AclResource.Query,
        "service" => AclResource.Service,
        "session" => AclResource.Session,
        _ => null,
    };

    private static AclResource? UnnamedResource(string keyword, bool isLegacy) => keyword switch
    {
        "keyring" => AclResource.Keyring,
        "operator" => AclResource.Operator,
        "acl" when !isLegacy => AclResource.Acl,
        "mesh" when !isLegacy => AclResource.Mesh,
        "peering" when !isLegacy => AclResource.Peering,
        _ => null,
    };

    private void ReadResource(string keyword, IEnumerable<HclEntry> entries, bool isLegacy)
    {
        bool hasSuffix = !isLegacy && keyword.EndsWith(PrefixSuffix, StringComparison.Ordinal);
        if (NamedResource(hasSuffix ? keyword[..^PrefixSuffix.Length] : keyword) is { } named)
        {
            foreach (HclEntry entry in entries.Where(static entry => entry.Value is not null))
            {
                AddError($"Invalid {keyword} policy: expected a block with a name, got {Describe(entry)}");
            }

            foreach (HclEntry block in entries.SelectMany(static entry => entry.Members))
            {
                ReadBlock(keyword, named, hasSuffix || isLegacy, block);
            }
        }
        else if (UnnamedResource(keyword, isLegacy) is not { } unnamed)
        {
            Skip($"Unknown ACL resource {GoText.Quote(keyword)}", entries);
        }
        else if (ReadAccess($"{keyword} policy", unnamed, entries) is { } access)
        {
            _rules.Add(AclRule.All(unnamed, access));
        }
    }

    private void ReadBlock(string keyword, AclResource resource, bool isPrefix, HclEntry block)
    {
        string subject = $"{keyword} policy for {GoText.Quote(block.Key)}";
        ILookup<string, HclEntry> attributes = ByKeyword(block.Members);
        if (!attributes.Contains("policy"))
        {
            AddError($"Invalid {subject}: {(block.Value is null ? "none is given" : Describe(block))}");
        }

        foreach (IGrouping<string, HclEntry> attribute in attributes)
        {
            if ((attribute.Key, resource) is not (("policy", _) or ("intentions", AclResource.Service)))
            {
                Skip($"Unknown attribute {GoText.Quote(attribute.Key)} in the {subject}", attribute);
            }
        }

        if (ReadAccess(subject, resource, attributes["policy"]) is not { } access)
        {
            return;
        }

        _rules.Add(new AclRule(resource, isPrefix, block.Key, access));
        if (resource == AclResource.Service)
        {
            // Reading a service includes reading its intentions; writing them must be granted explicitly.
            AclAccess intentions =
                ReadAccess($"service intentions policy for {GoText.Quote(block.Key)}", AclResource.Intention, attributes["intentions"])
                ?? (access == AclAccess.Deny ? AclAccess.Deny : AclAccess.Read);
            _rules.Add(new AclRule(AclResource.Intention, isPrefix, block.Key, intentions));
        }
    }

    /// <returns>The last valid access level, as in Consul; null for none.</returns>
    private AclAccess? ReadAccess(string subject, AclResource resource, IEnumerable<HclEntry> assignments)
    {
        AclAccess? last = null;
        foreach (HclEntry assignment in assignments)
        {
            if (AccessOf(assignment) is not { } access || (access == AclAccess.List && resource != AclResource.Key))
            {
                AddError($"Invalid {subject}: {Describe(assignment)}");
                continue;
            }

            if (last is not null && last != access)
            {
                AddError($"Invalid {subject}: it is set more than once, to different values");
            }

            last = access;
        }

        return last;
    }

    /// <summary>Policies for other releases and editions have words that are unknown here. Only a lost deny is an error.</summary>
    private void Skip(string what, IEnumerable<HclEntry> entries) => _problems.Add(entries.Any(HasDeny)
        ? new PolicyProblem(PolicyProblemSeverity.Error, what + ": its deny has no effect")
        : new PolicyProblem(PolicyProblemSeverity.Warning, what));

    private void AddError(string message) => _problems.Add(new PolicyProblem(PolicyProblemSeverity.Error, message));

    private static ILookup<string, HclEntry> ByKeyword(IEnumerable<HclEntry> entries) => entries
        .Where(static entry => entry.Value is not (ConfigNull or ConfigText { Value.Length: 0 }))
        .ToLookup(static entry => entry.Key.ToLowerInvariant(), StringComparer.Ordinal);

    private static bool HasDeny(HclEntry entry) => AccessOf(entry) == AclAccess.Deny || entry.Members.Any(HasDeny);

    private static AclAccess? AccessOf(HclEntry entry) => (entry.Value as ConfigText)?.Value.ToLowerInvariant() switch
    {
        "deny" => AclAccess.Deny,
        "read" => AclAccess.Read,
        "list" => AclAccess.List,
        "write" => AclAccess.Write,
        _ => null,
    };

    private static string Describe(HclEntry entry) =>
        entry.Value is ConfigText text ? GoText.Quote(text.Value) : entry.Value?.GoTypeName ?? "a block";
}
