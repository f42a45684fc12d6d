using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Objects;

/// <param name="IsUpdated">Whether an existing policy is updated to these rules. Otherwise users may edit it.</param>
public sealed record TokenPolicy(string Name, string Rules, bool IsUpdated = false)
{
    /// <summary>Ends the description of each policy and token that the operator creates for the cluster itself.</summary>
    public const string DescriptionSuffix = "made by consul-operator";

    /// <summary>Built into Consul.</summary>
    public static TokenPolicy GlobalManagement { get; } = new("global-management", "");

    /// <summary>The datacenter is older than the cluster, so a policy of this name may have another purpose.</summary>
    public bool MustBeOwn { get; init; }
}

/// <summary>The tokens of a cluster with access control: which there are, what they grant, and how pods get them.</summary>
public static class ClusterTokens
{
    public const string Bootstrap = "bootstrap";
    public const string Agent = "agent";
    public const string Registrator = "registrator";
    public const string Dns = "dns";
    public const string Sync = "sync";

    /// <summary>For Prometheus. No pod of the cluster needs it, so a Secret that the user has prepared may lack it.</summary>
    public const string Metrics = "metrics";

    /// <summary>The last management token that worked, unless it is the bootstrap token. It authorizes the change to the next.</summary>
    public const string LastManagement = "last-management";

    /// <summary>No more than each needs.</summary>
    private static readonly Dictionary<string, string> Rules = new(StringComparer.Ordinal)
    {
        // Its node's entry in the catalog, and a comparison of its services with the catalog's.
        [Agent] = """node_prefix "" { policy = "write" } service_prefix "" { policy = "read" } agent_prefix "" { policy = "read" }""",
        [Registrator] = """service_prefix "" { policy = "write" } node_prefix "" { policy = "read" }""",
        [Dns] = """service_prefix "" { policy = "read" } node_prefix "" { policy = "read" }""",
    };

    /// <summary>The <see cref="AccessMode"/> of a pod; without it the pod has no access control.</summary>
    public const string ModeAnnotation = "k8sconsul.io/acl";

    /// <summary>The policy of each token that the cluster needs, by the token's entry in the Secret.</summary>
    public static Dictionary<string, TokenPolicy> Policies(ConsulClusterSpec spec)
    {
        var policies = Rules.ToDictionary(rule => rule.Key, rule => new TokenPolicy("k8s-" + rule.Key, rule.Value), StringComparer.Ordinal);
        if (spec.Acl.ServiceSync is { } sync)
        {
            // Federated datacenters share their policies, and each has its own node name.
            string rules = sync.NodeName is { } node ? $$"""node "{{node}}" { policy = "write" } {{Rules[Registrator]}}""" : Rules[Dns];
            policies[Sync] = new TokenPolicy($"k8s-sync-{spec.Datacenter}", rules, IsUpdated: true);
        }

        if (spec.Metrics.Enabled)
        {
            policies[Metrics] = new TokenPolicy("k8s-" + Metrics, """agent_prefix "" { policy = "read" }""");
        }

        return policies;
    }

    /// <summary>What a pod, or a template of pods, was told.</summary>
    public static AccessMode ModeOf(V1ObjectMeta? metadata) =>
        metadata?.Annotations?.TryGetValue(ModeAnnotation, out string? mode) != true ? AccessMode.Off
        : Enum.TryParse(mode, out AccessMode parsed) ? parsed
        : AccessMode.On;

    /// <summary>The environment of an agent. The program's commands in its container take CONSUL_HTTP_TOKEN.</summary>
    public static IEnumerable<V1EnvVar> Of(ClusterLayout layout, AccessMode access, bool isServer) =>
    [
        PodParts.FromSecret("ACL_AGENT_TOKEN", layout.AclSecretName, Agent, isOptional: access != AccessMode.On),
        PodParts.FromSecret("ACL_DNS_TOKEN", layout.AclSecretName, Dns, isOptional: access != AccessMode.On),
        isServer ? Management(layout, isOptional: access == AccessMode.Off) : PodParts.FromSecret("CONSUL_HTTP_TOKEN", layout.AclSecretName, Agent, isOptional: access == AccessMode.Off),
    ];

    /// <summary>A member of the agent's configuration, with that environment in it.</summary>
    /// <param name="copies">Whether servers copy access control from another datacenter.</param>
    public static string Configuration(AccessMode access, bool isServer, bool copies)
    {
        const string Own = "\"agent\": \"$(ACL_AGENT_TOKEN)\", \"dns\": \"$(ACL_DNS_TOKEN)\"";
        string first = "\"initial_management\": \"$(CONSUL_HTTP_TOKEN)\"" + (copies ? ", \"replication\": \"$(CONSUL_HTTP_TOKEN)\"" : "");

        // The other tokens do not exist before all servers know of access control, and who shows one that does not exist is refused.
        string tokens = access == AccessMode.Allow ? first : isServer ? $"{Own}, {first}" : Own;
        return $"\"acl\": {{\"tokens\": {{{tokens}}}}}";
    }

    /// <summary>Whether these servers replicate the ACLs of a primary datacenter.</summary>
    public static bool Replicates(V1PodSpec server) =>
        PodParts.LocalConfigurationOf(server).Contains("\"replication\"", StringComparison.Ordinal);

    public static V1EnvVar Management(ClusterLayout layout, bool isOptional = false)
    {
        AclSpec acl = layout.Cluster.Spec.Acl;
        return string.IsNullOrEmpty(acl.SecretName)
            ? PodParts.FromSecret("CONSUL_HTTP_TOKEN", layout.AclSecretName, Bootstrap, isOptional)
            : PodParts.FromSecret("CONSUL_HTTP_TOKEN", acl.SecretName, acl.SecretKey, isOptional);
    }
}
