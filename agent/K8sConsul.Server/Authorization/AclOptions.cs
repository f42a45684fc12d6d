namespace K8sConsul.Server.Authorization;

/// <summary>The ACL settings of an agent (<c>acl</c>).</summary>
public sealed record AclOptions
{
    public bool IsEnabled { get; init; }

    /// <summary>The node name of this agent.</summary>
    public string NodeName { get; init; } = string.Empty;

    /// <summary>Whether access is allowed when no rule matches (<c>default_policy</c>).</summary>
    public bool AllowsByDefault { get; init; } = true;

    /// <summary>Whether listing keys needs the separate <c>list</c> permission (<c>enable_key_list_policy</c>).</summary>
    public bool EnableKeyListPolicy { get; init; }

    /// <summary>The secret of a management token that exists from the start (<c>tokens.initial_management</c>); empty for none.</summary>
    public string InitialManagement { get; init; } = string.Empty;

    /// <summary>The datacenter that manages policies, roles and tokens (<c>primary_datacenter</c>); empty if it is this one.</summary>
    public string PrimaryDatacenter { get; init; } = string.Empty;

    public bool HasPrimaryElsewhere => PrimaryDatacenter.Length > 0;

    /// <summary>
    /// Whether this datacenter replicates the primary's tokens (<c>enable_token_replication</c>), which also enables local tokens.
    /// Otherwise tokens are resolved at the primary.
    /// </summary>
    public bool ReplicatesTokens { get; init; }

    /// <summary>Returns the current token for replicating from the primary (<c>tokens.replication</c>).</summary>
    public Func<string> ReplicationToken { get; init; } = static () => string.Empty;

    /// <summary>How long a token that another server has resolved is cached (<c>token_ttl</c>).</summary>
    public TimeSpan TokenTtl { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// What to do while that server is unreachable: <c>allow</c>, <c>deny</c>, <c>extend-cache</c> or <c>async-cache</c>
    /// (<c>down_policy</c>).
    /// </summary>
    public string DownPolicy { get; init; } = "extend-cache";
}
