using K8sConsul.Acl;
using K8sConsul.State;
using K8sConsul.State.Acl;

namespace K8sConsul.Server.Joining;

/// <summary>The ACL tokens that were made for one node. A policy that covers many nodes does not count.</summary>
public static class NodeTokens
{
    private const int OthersMax = 16;

    /// <summary>Of the token that <c>cluster init</c> or a join gives to a node.</summary>
    public static string DescriptionOf(string node) => $"Agent token of the enrolled node {node}";

    internal static bool IsFor(TokenRecord token, string node, string datacenter) =>
        token.NodeIdentities.Contains(new NodeIdentity(node, datacenter))
        || token.TemplatedPolicies.Any(policy => policy.TemplateName == PolicyTemplate.Node
            && policy.Variable == node
            && (policy.Datacenters.Count == 0 || policy.Datacenters.Contains(datacenter, StringComparer.Ordinal)));

    /// <summary>The accessor IDs of those that do not end with the node's enrolment, such as the token of a first server.</summary>
    internal static IEnumerable<string> OutsideEnrolment(StateSnapshot state, string node, string datacenter)
    {
        string? enrolled = state.Enrolment(node)?.AccessorId;
        return state.AclTokens().Tokens
            .Where(token => token.AccessorId != enrolled && IsFor(token, node, datacenter))
            .Select(static token => token.AccessorId)
            .Take(OthersMax);
    }
}
