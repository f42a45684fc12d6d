using K8sConsul.Acl;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Cli.Commands.Acl;

/// <summary>The part of <c>acl token read -expanded</c> that shows each source of a token's rules, in Consul's layout.</summary>
internal static class ExpandedTokenText
{
    public static string Of(AclToken token)
    {
        List<AclPolicy> policies = token.ExpandedPolicies ?? [];
        string[] lines =
        [
            .. Grants(token, policies),
            .. Section("Roles:", token.ExpandedRoles?.SelectMany(role => Section(
                "Role Name: " + role.Name, ["ID: " + role.ID, "Description: " + role.Description, .. Grants(role, policies)]))),
            .. Rules(token.Rules),
            "=== End of Authorizer Layer 0: Token ===",
            "=== Start of Authorizer Layer 2: Agent Configuration Defaults (Inherited) ===",
            "Description: Settings of the agent that resolved the token; other agents may differ",
            $"Resolved By Agent: \"{token.ResolvedByAgent}\"",
            string.Empty,
            .. Section("Default Policy: " + token.AgentACLDefaultPolicy, ["Description: Applies when no rule matches", string.Empty]),
            .. Section("Down Policy: " + token.AgentACLDownPolicy, ["Description: Applies when the primary datacenter is unreachable"]),
        ];

        // Tabs are the indentation, so only line breaks are escaped here. The terminal escapes the rest.
        return string.Concat(lines.Select(static line => line.Replace("\n", @"\n", StringComparison.Ordinal) + "\n"));
    }

    private static string[] Grants(IAclGrantee grantee, List<AclPolicy> policies) =>
    [
        .. Section("Policies:", grantee.Policies?
            .SelectMany(link => policies.Where(policy => policy.ID == link.ID))
            .SelectMany(static policy => Section(
                "Policy Name: " + policy.Name, ["ID: " + policy.ID, "Description: " + policy.Description, .. Rules(policy.Rules)]))),
        .. Section("Service Identities:", grantee.ServiceIdentities?.SelectMany(static identity => Templated(
            $"{identity.ServiceName} (Datacenters: {AclText.Places(identity.Datacenters)})",
            PolicyTemplate.Service,
            identity.ServiceName))),
        .. Section("Node Identities:", grantee.NodeIdentities?.SelectMany(static identity => Templated(
            $"{identity.NodeName} (Datacenter: {identity.Datacenter})", PolicyTemplate.Node, identity.NodeName))),
        .. Section("Templated Policies:", grantee.TemplatedPolicies?.SelectMany(static link => Templated(
            $"{link.TemplateName} (Datacenters: {AclText.Places(link.Datacenters)})", link.TemplateName, link.TemplateVariables?.Name))),
    ];

    private static string[] Templated(string title, string templateName, string? variable) =>
        PolicyTemplate.Find(templateName) is { } template
            ? Section("Name: " + title, ["Description: " + template.Description, .. Rules(template.Render(variable ?? string.Empty))])
            : ["Name: " + title];

    private static string[] Rules(string? text) => Section("Rules:", text?.Split('\n').Append(string.Empty));

    /// <summary>A title and its indented lines; nothing when there are no lines.</summary>
    private static string[] Section(string title, IEnumerable<string>? lines) =>
        lines?.Select(static line => line.Length == 0 ? line : "\t" + line).ToArray() is { Length: > 0 } body ? [title, .. body] : [];
}
