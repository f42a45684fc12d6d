using System.Security.Cryptography;
using K8sConsul.Acl;
using K8sConsul.Go;
using K8sConsul.State.Commands;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>Expresses templated policies and <c>mesh</c> rules with what Consul 1.8.7 has.</summary>
internal sealed class LegacyAcls(StateArchive archive, DatacenterSettings settings, Findings findings)
{
    private readonly Dictionary<string, StateRecord> _added = new(StringComparer.Ordinal);

    /// <summary>By policy ID.</summary>
    private readonly ILookup<string, AclRule> _rules = archive.All(CommandType.AclPolicySet)
        .Where(policy => !policy.Has("Datacenters") || policy.Texts("Datacenters").Contains(settings.Name, StringComparer.Ordinal))
        .SelectMany(static policy => RuleText.Read(policy.Text("Rules")).Rules, static (policy, rule) => (Id: policy.Text("ID"), rule))
        .Where(static pair => pair.rule.Resource is AclResource.Mesh or AclResource.Operator)
        .ToLookup(static pair => pair.Id, static pair => pair.rule, StringComparer.OrdinalIgnoreCase);

    private readonly ILookup<string, Fields> _roles =
        archive.All(CommandType.AclRoleSet).ToLookup(static role => role.Text("ID"), StringComparer.OrdinalIgnoreCase);

    private readonly bool _bindsRoles = archive.All(CommandType.AclBindingRuleSet).Any(static rule => rule.Text("BindType") == "role");

    private readonly HashSet<string> _methodsWithLaterRules = archive.All(CommandType.AclBindingRuleSet)
        .Where(static rule => rule.Text("BindType") is not ("service" or "node" or "role"))
        .Select(static rule => rule.Text("AuthMethod"))
        .ToHashSet(StringComparer.OrdinalIgnoreCase);

    /// <summary>Complete after all tokens and roles were converted.</summary>
    public IEnumerable<StateRecord> AddedPolicies => _added.Values;

    public void ConvertGrants(ItemId id, Fields grant)
    {
        ConvertMeshAccess(id, grant);
        foreach (Fields link in grant.Maps("TemplatedPolicies"))
        {
            string variable = link.Map("TemplateVariables").Text("Name");
            if (PolicyTemplate.Find(link.Text("TemplateName")) is { } template && template.FindError(variable) is null)
            {
                Link(grant, $"Templated policy {template.Name} {variable}".TrimEnd(), template.Render(variable), link["Datacenters"]);
            }
            else
            {
                findings.Add(Severity.Loss, id, "the link to an unknown templated policy is removed");
            }
        }

        // The subject of a login only names the author in the history of keys, whose loss is reported by itself.
        grant.Remove("TemplatedPolicies", "Subject");
        ExpirationOffset.Export(grant);
    }

    /// <summary>Consul 1.8.7 reads a leeway only as a number of nanoseconds, and refuses a text such as <c>5s</c>.</summary>
    public static void ConvertLeeways(Fields method)
    {
        Fields config = method.Map("Config");
        foreach (string key in config.Names.Where(static key => key.EndsWith("Leeway", StringComparison.OrdinalIgnoreCase)))
        {
            JsonFields.ParseDuration(config, key);
        }
    }

    /// <summary>A later setting may restrict logins, so it stays in place, where it makes all logins fail.</summary>
    public void ConvertAuthMethod(ItemId id, Fields method)
    {
        ConvertLeeways(method);
        foreach (string key in method.Map("Config").Names.Where(static key => !LegacyFields.HasAuthMethodSetting(key)))
        {
            findings.Add(Severity.Loss, id, $"logins fail until you remove {GoText.Quote(key)}, which Consul 1.8.7 does not know");
        }
    }

    /// <summary>A rule that cannot be kept may bind a deny, so the other rules of its method must not apply without it.</summary>
    public bool KeepsBindingRule(ItemId id, Fields rule)
    {
        if (!_methodsWithLaterRules.Contains(rule.Text("AuthMethod")))
        {
            return true;
        }

        var method = new ItemId(ItemId.AuthMethod, rule.Text("AuthMethod"));
        findings.Add(Severity.Loss, id, $"removed, because {method} binds policies, which Consul 1.8.7 cannot do");
        return false;
    }

    /// <summary>Consul 1.8.7 ignores <c>mesh</c> rules, and lets <c>operator</c> decide in their place.</summary>
    private void ConvertMeshAccess(ItemId id, Fields grant)
    {
        Fields[] holders = [grant, .. grant.Maps("Roles").SelectMany(link => _roles[link.Text("ID")])];
        if (AccessOf(holders, AclResource.Mesh) is not { } mesh)
        {
            return;
        }

        AclAccess inItsPlace = AccessOf(holders, AclResource.Operator)
            ?? (settings.AclDefault == "allow" ? AclAccess.Write : AclAccess.Deny);

        // A later login may combine this role with any other.
        bool mayGain = id.Kind == ItemId.Role && _bindsRoles && _roles.Any(
            other => AccessOf(other, AclResource.Operator) > mesh && (mesh == AclAccess.Deny || AccessOf(other, AclResource.Mesh) is null));
        if (inItsPlace > mesh || mayGain)
        {
            findings.Add(Severity.Loss, id, "operator access is denied, because in Consul 1.8.7 it would override the mesh rule");
            Link(grant, "Replaces a restrictive mesh rule", "operator = \"deny\"", datacenters: null);
        }
        else if (inItsPlace < mesh)
        {
            findings.Add(Severity.Loss, id, "its mesh rule grants nothing in Consul 1.8.7");
        }
    }

    private AclAccess? AccessOf(IEnumerable<Fields> holders, AclResource resource)
    {
        List<AclAccess> levels = [.. holders
            .SelectMany(static holder => holder.Maps("Policies"))
            .SelectMany(link => _rules[link.Text("ID")])
            .Where(rule => rule.Resource == resource)
            .Select(static rule => rule.Access)];
        return levels.Count == 0 ? null : levels.Contains(AclAccess.Deny) ? AclAccess.Deny : levels.Max();
    }

    private void Link(Fields grant, string description, string rules, object? datacenters)
    {
        // The index is part of the ID, so a policy from an earlier export, which may have been edited since, is never reused.
        var policy = new Fields
        {
            ["Description"] = description,
            ["Rules"] = rules,
            ["Datacenters"] = datacenters,
            ["CreateIndex"] = archive.LastIndex,
            ["ModifyIndex"] = archive.LastIndex,
        };
        byte[] hash = SHA256.HashData(policy.Encode());
        string id = ItemId.UuidOf(Convert.ToHexString(hash));
        (policy["ID"], policy["Name"], policy["Hash"]) = (id, "exported-" + id, hash);
        _added[id] = StateRecord.Of(CommandType.AclPolicySet, policy);
        grant.Append("Policies", new Fields { ["ID"] = id, ["Name"] = policy["Name"] });
        grant["Hash"] = SHA256.HashData(grant.Encode());
    }
}
