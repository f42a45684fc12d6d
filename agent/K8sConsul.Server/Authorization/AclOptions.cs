namespace K8sConsul.Server.Authorization;

/// <summary>What the configuration says about access control (<c>acl</c>).</summary>
public sealed record AclOptions
{
    public bool IsEnabled { get; init; }

    /// <summary>The agent that has these settings.</summary>
    public string NodeName { get; init; } = string.Empty;

    /// <summary>Whether what no rule is about is allowed (<c>default_policy</c>).</summary>
    public bool AllowsByDefault { get; init; } = true;

    /// <summary>Listing keys needs a right of its own (<c>enable_key_list_policy</c>).</summary>
    public bool TellsListingFromReading { get; init; }

    /// <summary>The secret of a token that may do everything and exists from the beginning (<c>tokens.initial_management</c>); empty for none.</summary>
    public string InitialManagement { get; init; } = string.Empty;

    /// <summary>The datacenter that manages policies, roles and tokens (<c>primary_datacenter</c>); empty where that is the own one.</summary>
    public string PrimaryDatacenter { get; init; } = string.Empty;

    public bool HasPrimaryElsewhere => PrimaryDatacenter.Length > 0;

    /// <summary>
    /// Keep a copy of the primary's tokens, and so be able to have tokens of this datacenter alone (<c>enable_token_replication</c>). Otherwise the
    /// primary is asked what a token grants.
    /// </summary>
    public bool ReplicatesTokens { get; init; }

    /// <summary>With which the primary is asked for copies, as of now (<c>tokens.replication</c>).</summary>
    public Func<string> ReplicationToken { get; init; } = static () => string.Empty;

    /// <summary>How long another server's word on a token counts (<c>token_ttl</c>).</summary>
    public TimeSpan TokenTtl { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>What counts while that server cannot be asked: <c>allow</c>, <c>deny</c>, <c>extend-cache</c> or <c>async-cache</c> (<c>down_policy</c>).</summary>
    public string DownPolicy { get; init; } = "extend-cache";
}
