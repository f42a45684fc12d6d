using System.Text;
using K8sConsul.Hcl;

namespace K8sConsul.Acl;

/// <summary>
/// Rules as they were written before Consul 1.4, when every rule was one for a prefix: <c>key "app/"</c> is <c>key_prefix "app/"</c> today.
/// </summary>
public static class LegacyRules
{
    /// <param name="text">The old rules.</param>
    /// <param name="rules">The same in today's words.</param>
    /// <param name="error">In Consul's words.</param>
    public static bool TryTranslate(string text, out string rules, out string error)
    {
        string? translated = HclPrinter.TryPrint(Encoding.UTF8.GetBytes(text), Rename, out error);
        error = translated is null ? "Failed to parse rules: " + error : string.Empty;
        rules = translated ?? string.Empty;
        return translated is not null;
    }

    /// <summary>What old rules grant. They know nothing of <c>acl</c>, nor of today's rules for prefixes; who has such a line is granted nothing by it.</summary>
    /// <param name="text">May be empty: that grants nothing.</param>
    /// <param name="rules">Each for all names that begin with its own.</param>
    /// <param name="error">In Consul's words.</param>
    public static bool TryParse(string text, out IReadOnlyList<AclRule> rules, out string error) =>
        RuleText.TryParse(text, isLegacy: true, out rules, out error);

    private static string Rename(string resource) =>
        RuleText.NamedResource(resource.ToLowerInvariant()) is null ? resource : resource + "_prefix";
}
