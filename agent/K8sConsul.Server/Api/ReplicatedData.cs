namespace K8sConsul.Api;

/// <summary>The data that a secondary datacenter copies from the primary. The names are sent between servers.</summary>
public enum ReplicatedData
{
    None,
    Policies,
    Roles,

    /// <summary>Only with <c>acl.enable_token_replication</c>.</summary>
    Tokens,

    ConfigEntries,
}
