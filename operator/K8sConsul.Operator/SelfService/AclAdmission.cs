using K8sConsul.Acl;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.SelfService;

/// <summary>Decides whether an ACL resource is valid and within its grant, by the rules that the servers derive from it. Pure.</summary>
/// <remarks>Each method throws a <see cref="ReconcileException"/> with the reason InvalidSpec or Forbidden.</remarks>
public static class AclAdmission
{
    private const int ListEntriesMax = 64;
    private const int NameLengthMax = 253;

    public static void Check(ConsulPolicySpec policy, AccessGrant grant)
    {
        RequireNames("datacenters", policy.Datacenters, "-_");

        // Consul only warns of an unknown word. A server of another version might know it, and grant what was never judged here.
        ParsedPolicy parsed = RuleText.Read(policy.Rules);
        if (parsed.FirstProblem(PolicyProblemSeverity.Warning) is { } problem)
        {
            throw ReconcileException.InvalidSpec("spec.rules: " + problem);
        }

        grant.Require(parsed.Rules);
    }

    /// <summary>Policies and roles are judged as resources of their own.</summary>
    public static void Check(RightsSpec rights, AccessGrant grant)
    {
        RequireNames("policies", rights.Policies, "-.");
        RequireNames("roles", (rights as ConsulTokenSpec)?.Roles, "-.");
        RequireNames("serviceIdentities", rights.ServiceIdentities, "-_");
        RequireNames("nodeIdentities", rights.NodeIdentities, "-_");
        RequireBounded("templatedPolicies", rights.TemplatedPolicies?.Count);
        grant.Require(
        [
            .. (rights.ServiceIdentities ?? []).SelectMany(Identities.Service),
            .. (rights.NodeIdentities ?? []).SelectMany(Identities.Node),
            .. (rights.TemplatedPolicies ?? []).SelectMany(RulesOf),
        ]);
    }

    public static void Check(ConsulBindingSpec binding, AccessGrant grant)
    {
        // The accounts become part of a selector, so they must not contain quotes.
        RequireNames("serviceAccounts", binding.ServiceAccounts, "-.");
        RequireNames("roles", binding.Roles, "-.");
        grant.Require();
    }

    private static IEnumerable<AclRule> RulesOf(TemplatedPolicySpec policy)
    {
        string? error = PolicyTemplate.Find(policy.Template) is { } template
            ? template.FindError(policy.Name ?? "")
            : $"there is no template \"{policy.Template}\"";
        return error is null
            ? PolicyTemplate.RulesOf(policy.Template, policy.Name ?? "")
            : throw ReconcileException.InvalidSpec("spec.templatedPolicies: " + error);
    }

    private static void RequireNames(string field, IList<string>? names, string punctuation)
    {
        RequireBounded(field, names?.Count);
        foreach (string name in names ?? [])
        {
            if (name.Length is 0 or > NameLengthMax || !IsAlphanumeric(name[0]) || !IsAlphanumeric(name[^1])
                || !name.All(c => IsAlphanumeric(c) || punctuation.Contains(c, StringComparison.Ordinal)))
            {
                throw ReconcileException.InvalidSpec(
                    $"spec.{field}: \"{name}\" is not a name of lowercase letters and digits, with \"{punctuation}\" only between them");
            }
        }

        static bool IsAlphanumeric(char c) => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c);
    }

    private static void RequireBounded(string field, int? count)
    {
        if (count > ListEntriesMax)
        {
            throw ReconcileException.InvalidSpec($"spec.{field} has more than {ListEntriesMax} entries");
        }
    }
}
