using K8sConsul.Acl;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Server.Authorization;
using K8sConsul.State;
using K8sConsul.State.Acl;

namespace K8sConsul.Server.Acl.Endpoints;

/// <summary>Writes a token with the policies, roles and defaults that determine its permissions (<c>?expanded=true</c>).</summary>
internal static class ExpandedTokenJson
{
    public static void Write(GoJsonWriter json, StateSnapshot state, TokenRecord token, string secret, AclOptions options)
    {
        (RoleRecord[] roles, PolicyRecord[] policies) = TokenGrants.Linked(state, token);
        IEnumerable<PolicyRecord> synthetic = SyntheticPolicies(token).Concat(roles.SelectMany(SyntheticPolicies));
        json.BeginObject();
        json.Name("ExpandedPolicies"u8);
        RecordJson.WriteList(
            json,
            policies.Concat(synthetic).DistinctBy(static policy => policy.Id, StringComparer.Ordinal),
            static (json, policy) => AclJson.WritePolicy(json, policy, withRules: true));
        json.Name("ExpandedRoles"u8);
        RecordJson.WriteList(json, roles, (json, role) => AclJson.WriteRole(json, AclNames.Present(state, role)));
        json.Name("AgentACLDefaultPolicy"u8);
        json.String(options.AllowsByDefault ? "allow" : "deny");
        json.Name("AgentACLDownPolicy"u8);
        json.String(options.DownPolicy);
        json.Name("ResolvedByAgent"u8);
        json.String(options.NodeName);
        AclJson.WriteTokenFields(json, token, secret);
        json.EndObject();
    }

    /// <summary>Service and node identities grant the same as the templates for services and nodes.</summary>
    private static IEnumerable<PolicyRecord> SyntheticPolicies(GrantRecord grant) =>
        from link in grant.TemplatedPolicies
            .Concat(grant.ServiceIdentities.Select(static i => new TemplatedPolicy(PolicyTemplate.Service, i.ServiceName, i.Datacenters)))
            .Concat(grant.NodeIdentities.Select(static i => new TemplatedPolicy(PolicyTemplate.Node, i.NodeName, [i.Datacenter])))
        let template = PolicyTemplate.Find(link.TemplateName)
        where template is not null && template.FindError(link.Variable) is null
        select TemplatedPolicyEndpoints.Synthesize(template, link.Variable, link.Datacenters);
}
