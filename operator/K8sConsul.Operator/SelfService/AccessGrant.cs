using k8s.Models;
using K8sConsul.Acl;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.SelfService;

/// <summary>What <c>spec.access</c> of a cluster grants to one namespace. Pure.</summary>
/// <remarks>
/// The operator writes with a management token, so this takes the place of ACLs. It judges each rule alone. That is enough for any
/// combination of policies, because the authorizer decides every request by a single rule.
/// </remarks>
public sealed class AccessGrant(ConsulCluster cluster, string inNamespace)
{
    private const string Wildcard = "*";

    private readonly AccessSpec[] _entries =
        [.. (cluster.Spec.Access ?? []).Where(entry => entry.Namespaces.Any(pattern => Matches(pattern, inNamespace)))];

    /// <summary>Whether the namespace can use the cluster at all.</summary>
    public bool Exists => IsUnlimited || _entries.Length > 0;

    public bool IsUnlimited => inNamespace == cluster.Metadata.NamespaceProperty;

    /// <summary>The bytes that the retention rules of the namespace may ask for together.</summary>
    public long HistoryBytes => IsUnlimited ? long.MaxValue : _entries.Sum(static entry => BytesOf(entry.History?.MaxBytes));

    /// <summary>Whether an entry has a limit that is not zero and that no rule fits, such as 16m (thousandths) for 16Mi.</summary>
    public bool HasMistypedHistory => !IsUnlimited
        && _entries.Any(static entry => entry.History?.MaxBytes?.ToDouble() is < RetentionPlan.BytesMin and not 0);

    /// <summary>A quantity can be negative or huge. The result is neither, so that sums cannot overflow.</summary>
    public static long BytesOf(ResourceQuantity? quantity) => (long)Math.Clamp(quantity?.ToDouble() ?? 0, 0, 1L << 40);

    /// <exception cref="ReconcileException">The namespace has no grant, or a rule allows more than the grant.</exception>
    public void Require(params IEnumerable<AclRule> rules)
    {
        if (!Exists)
        {
            throw Forbidden("has no access");
        }

        foreach (AclRule rule in rules)
        {
            if (!Allows(rule))
            {
                throw Forbidden(Explain(rule));
            }
        }
    }

    public bool Allows(AclRule rule)
    {
        if (IsUnlimited || rule.Access == AclAccess.Deny)
        {
            return true;
        }

        IEnumerable<string> patterns = PatternsFor(rule);
        return rule.Resource switch
        {
            AclResource.Key => patterns.Any(prefix => IsFolder(prefix) && rule.Name.StartsWith(prefix, StringComparison.Ordinal)),
            AclResource.Service or AclResource.Intention => patterns.Any(pattern => CoversService(pattern, rule)),
            _ => patterns.Any(pattern => Covers(pattern, rule)),
        };
    }

    /// <param name="what">Continues the words "the namespace NAME".</param>
    internal ReconcileException Forbidden(string what) =>
        new(Reasons.Forbidden, $"the namespace {inNamespace} {what}: see spec.access of the ConsulCluster {ObjectKey.Of(cluster)}");

    /// <summary>Without the slash, the prefix "shop" would also cover the keys of "shop-admin/".</summary>
    private static bool IsFolder(string prefix) => prefix.Length == 0 || prefix.EndsWith('/');

    private static bool Matches(string pattern, string name) => pattern.Split(Wildcard, 2) is [var start, var end]
        ? name.Length >= start.Length + end.Length
            && name.StartsWith(start, StringComparison.Ordinal) && name.EndsWith(end, StringComparison.Ordinal)
        : name == pattern;

    /// <summary>A prefix rule applies to names with any ending, so only a pattern that ends with the wildcard covers it.</summary>
    private static bool Covers(string pattern, AclRule rule) =>
        (!rule.IsPrefix || pattern.Split(Wildcard, 2) is [_, ""]) && Matches(pattern, rule.Name);

    /// <returns>Null if no grant can give this access.</returns>
    private static string? FieldOf(AclRule rule) => rule.Resource switch
    {
        AclResource.Key => "keyPrefixes",
        AclResource.Service or AclResource.Intention => "services",
        AclResource.Query => "queries",
        AclResource.Session => "sessions",
        AclResource.Node when rule.Access != AclAccess.Write => "nodes",
        AclResource.Agent when rule.Access != AclAccess.Write => "agents",
        _ => null,
    };

    private static IList<string>? NamesIn(WriteAccessSpec? access, AclResource resource) => resource switch
    {
        AclResource.Key => access?.KeyPrefixes,
        AclResource.Service or AclResource.Intention => access?.Services,
        AclResource.Query => access?.Queries,
        AclResource.Session => access?.Sessions,
        AclResource.Node => (access as ReadAccessSpec)?.Nodes,
        AclResource.Agent => (access as ReadAccessSpec)?.Agents,
        _ => null,
    };

    private IEnumerable<string> PatternsFor(AclRule rule)
    {
        IEnumerable<WriteAccessSpec?> sections = _entries.Select(entry => entry.Write);
        if (rule.Access != AclAccess.Write)
        {
            sections = sections.Concat(_entries.Select(entry => entry.Read));
        }

        return sections.SelectMany(section => NamesIn(section, rule.Resource) ?? [])
            .Select(pattern => pattern.Replace("$NAMESPACE", inNamespace, StringComparison.Ordinal));
    }

    private bool CoversService(string pattern, AclRule rule)
    {
        AclRule service = !rule.IsPrefix && rule.Name.EndsWith(MeshIdentities.ProxySuffix, StringComparison.Ordinal)
            ? rule with { Name = rule.Name[..^MeshIdentities.ProxySuffix.Length] }
            : rule;
        if (!Covers(pattern, rule) && !Covers(pattern, service))
        {
            return false;
        }

        // Write access includes the service's certificate, so a wildcard must not reach the identities of other namespaces.
        return !WritesIdentity(rule) || !pattern.Contains(Wildcard, StringComparison.Ordinal)
            || (!rule.IsPrefix && OwnsService(service.Name));
    }

    /// <summary>The catalog ignores case, so no spelling of the servers' service or of another service's proxy belongs here.</summary>
    private bool OwnsService(string name) =>
        !name.Equals(MeshIdentities.ServersService, StringComparison.OrdinalIgnoreCase)
        && !name.EndsWith(MeshIdentities.ProxySuffix, StringComparison.OrdinalIgnoreCase)
        && MeshIdentities.Of(cluster).NamespaceOf(name) == inNamespace;

    private bool WritesIdentity(AclRule rule) =>
        rule is { Resource: AclResource.Service or AclResource.Intention, Access: AclAccess.Write }
        && cluster.Spec.Mesh is { Enabled: true };

    private string Explain(AclRule rule)
    {
        string verb = rule.Access == AclAccess.Write ? "write" : "read";
        string resource = rule.Resource.ToString().ToLowerInvariant();
        if (FieldOf(rule) is not { } field)
        {
            return $"cannot {verb} {resource}, which only the cluster's own namespace can";
        }

        string mesh = WritesIdentity(rule) ? " (with the mesh, a * covers only exact names that belong to the namespace)" : "";
        return $"cannot {verb} {resource}{(rule.IsPrefix ? "_prefix" : "")} \"{rule.Name}\", which is not in {verb}.{field}{mesh}";
    }
}
