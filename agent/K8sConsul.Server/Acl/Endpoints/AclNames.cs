using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Go;
using K8sConsul.State;
using K8sConsul.State.Acl;

namespace K8sConsul.Server.Acl.Endpoints;

/// <summary>Validates ACL names, links and identities, with Consul's error texts.</summary>
internal static class AclNames
{
    private const int PolicyNameMax = 128;
    private const int NameMax = 256;

    public static void RequirePolicyName(string name) => Require("Policy", name, PolicyNameMax);

    public static void RequireRoleName(string name) => Require("Role", name, NameMax);

    /// <param name="kind">The kind of record, for error texts, such as <c>Auth Method</c>.</param>
    /// <param name="name">The name from the request.</param>
    /// <param name="lengthMax">The maximum length of the name.</param>
    /// <exception cref="ApiRefusedException">
    /// 500: the name is missing, is too long, or has characters other than letters, digits, - and _.
    /// </exception>
    public static void Require(string kind, string name, int lengthMax)
    {
        if (name.Length == 0)
        {
            throw ApiRefusedException.Failed($"Invalid {kind}: no Name is set");
        }

        if (name.Length > lengthMax || !name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_'))
        {
            throw ApiRefusedException.Failed($"Invalid {kind}: invalid Name. Only alphanumeric characters, '-' and '_' are allowed");
        }
    }

    /// <summary>Validates the policies and identities of a token or role, and fills in the ID and name of each policy link.</summary>
    /// <param name="kind">For error texts: <c>token</c> or <c>role</c>.</param>
    /// <exception cref="ApiRefusedException">500: a linked record does not exist, or an identity is malformed.</exception>
    public static T Resolve<T>(StateSnapshot state, T grant, string kind)
        where T : GrantRecord
    {
        foreach (ServiceIdentity identity in grant.ServiceIdentities)
        {
            RequireIdentity("Service", "service", identity.ServiceName, kind);
        }

        foreach (NodeIdentity identity in grant.NodeIdentities)
        {
            RequireIdentity("Node", "node", identity.NodeName, kind);
            if (identity.Datacenter.Length == 0)
            {
                throw ApiRefusedException.Failed($"Node identity is missing the datacenter field on this {kind}");
            }
        }

        foreach (TemplatedPolicy policy in grant.TemplatedPolicies)
        {
            RequireTemplate(policy, kind);
        }

        // Duplicates are merged into the first. All lists keep their order, because Terraform compares them with what it wrote.
        return grant with
        {
            Policies = Links(grant.Policies, "policy", id => Of(state.AclPolicy(id).Policy), name => Of(state.AclPolicyByName(name).Policy)),
            ServiceIdentities =
            [
                .. grant.ServiceIdentities
                    .GroupBy(static identity => identity.ServiceName, static identity => identity.Datacenters, StringComparer.Ordinal)
                    .Select(static same => new ServiceIdentity(same.Key, Merge([.. same]))),
            ],
            NodeIdentities = [.. grant.NodeIdentities.Distinct()],
            TemplatedPolicies =
            [
                .. grant.TemplatedPolicies
                    .GroupBy(static policy => (policy.TemplateName, policy.Variable), static policy => policy.Datacenters)
                    .Select(static same => new TemplatedPolicy(same.Key.TemplateName, same.Key.Variable, Merge([.. same]))),
            ],
        };

        static AclLink? Of(PolicyRecord? policy) => policy is null ? null : new AclLink(policy.Id, policy.Name);
    }

    /// <summary>Checks that the roles of a token exist, and fills in the ID and name of each role link.</summary>
    public static TokenRecord ResolveRoles(StateSnapshot state, TokenRecord token)
    {
        return token with { Roles = Links(token.Roles, "role", id => Of(state.AclRole(id).Role), name => Of(state.AclRoleByName(name).Role)) };

        static AclLink? Of(RoleRecord? role) => role is null ? null : new AclLink(role.Id, role.Name);
    }

    /// <summary>
    /// Updates the links to the current state: renamed records get their new name, and links to deleted records are dropped.
    /// </summary>
    public static T Present<T>(StateSnapshot state, T grant)
        where T : GrantRecord
    {
        T now = grant with
        {
            Policies = [.. grant.Policies.Select(link => state.AclPolicy(link.Id).Policy).OfType<PolicyRecord>().Select(static p => new AclLink(p.Id, p.Name))],
        };
        return now is TokenRecord token
            ? (T)(GrantRecord)(token with
            {
                Roles = [.. token.Roles.Select(link => state.AclRole(link.Id).Role).OfType<RoleRecord>().Select(static r => new AclLink(r.Id, r.Name))],
            })
            : now;
    }

    /// <summary>
    /// Merges the datacenters of duplicate grants into their union. If one grant applies to all datacenters (an empty list), so does the
    /// result.
    /// </summary>
    /// <param name="same">The list of datacenters of each duplicate.</param>
    private static IReadOnlyList<string> Merge(List<IReadOnlyList<string>> same) =>
        same is [var only] ? only
        : same.Exists(static datacenters => datacenters.Count == 0) ? []
        : [.. same.SelectMany(static datacenters => datacenters).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];

    private static List<AclLink> Links(IReadOnlyList<AclLink> given, string kind, Func<string, AclLink?> byId, Func<string, AclLink?> byName)
    {
        var links = new List<AclLink>();
        foreach (AclLink link in given)
        {
            AclLink found = link.Id.Length > 0
                ? byId(link.Id) ?? throw ApiRefusedException.Failed($"No such ACL {kind} with ID {GoText.Quote(link.Id)}")
                : byName(link.Name) ?? throw ApiRefusedException.Failed($"No such ACL {kind} with name {GoText.Quote(link.Name)}");
            if (!links.Contains(found))
            {
                links.Add(found);
            }
        }

        return links;
    }

    private static void RequireTemplate(TemplatedPolicy policy, string on)
    {
        string? error = policy.TemplateName.Length == 0 ? $"Templated policy is missing the template name field on this {on}"
            : PolicyTemplate.Find(policy.TemplateName) is not { } template ? $"No such ACL templated policy with Name {GoText.Quote(policy.TemplateName)}"
            : template.FindError(policy.Variable);
        if (error is not null)
        {
            throw ApiRefusedException.Failed(error);
        }
    }

    private static void RequireIdentity(string kind, string field, string name, string on)
    {
        if (name.Length == 0)
        {
            throw ApiRefusedException.Failed($"{kind} identity is missing the {field} name field on this {on}");
        }

        bool isValid = name.Length <= NameMax
            && name.All(static c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '-' or '_')
            && char.IsAsciiLetterOrDigit(name[0])
            && char.IsAsciiLetterOrDigit(name[^1]);
        if (!isValid)
        {
            throw ApiRefusedException.Failed($"{kind} identity {GoText.Quote(name)} has an invalid name. Only alphanumeric characters, '-' and '_' are allowed");
        }
    }
}
