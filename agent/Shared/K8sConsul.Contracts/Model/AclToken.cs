using System.Text.Json.Serialization;

namespace K8sConsul.Contracts.Model;

/// <summary>A token of <c>/v1/acl/token</c>, and its entry in <c>/v1/acl/tokens</c>. The order of members is that of Consul's command line.</summary>
public sealed class AclToken : IAclGrantee
{
    /// <summary>Go's zero time, which a token that is still to be made carries.</summary>
    private const string NoTime = "0001-01-01T00:00:00Z";

    public ulong CreateIndex { get; set; }

    public ulong ModifyIndex { get; set; }

    /// <summary>Names the token without giving it away.</summary>
    public string AccessorID { get; set; } = string.Empty;

    /// <summary>The token itself; <c>&lt;hidden&gt;</c> for a caller without <c>acl:write</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SecretID { get; set; }

    public string Description { get; set; } = string.Empty;

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public List<AclLink>? Policies { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public List<AclLink>? Roles { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public List<AclServiceIdentity>? ServiceIdentities { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public List<AclNodeIdentity>? NodeIdentities { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public List<AclTemplatedPolicy>? TemplatedPolicies { get; set; }

    /// <summary>Known to its own datacenter only.</summary>
    public bool Local { get; set; }

    /// <summary>By which a login made it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? AuthMethod { get; set; }

    /// <summary>Of a request: nanoseconds from now until it expires; 0 for never.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long ExpirationTTL { get; set; }

    /// <summary>RFC 3339 with nanoseconds, which no type of .NET holds.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ExpirationTime { get; set; }

    /// <inheritdoc cref="ExpirationTime"/>
    public string CreateTime { get; set; } = NoTime;

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public byte[]? Hash { get; set; }

    /// <summary>Of a token from before Consul 1.4, which has rules of its own; else null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Rules { get; set; }

    /// <summary>Of a listing: whether the token is from before Consul 1.4.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? Legacy { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Namespace { get; set; }

    /// <summary>Of an expanded read: the policies of the token and its roles, including those of identities.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public List<AclPolicy>? ExpandedPolicies { get; set; }

    /// <summary>Of an expanded read: the roles.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public List<AclRole>? ExpandedRoles { get; set; }

    /// <summary>Of an expanded read: <c>acl.default_policy</c> of <see cref="ResolvedByAgent"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? AgentACLDefaultPolicy { get; set; }

    /// <summary>Of an expanded read: <c>acl.down_policy</c> of <see cref="ResolvedByAgent"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? AgentACLDownPolicy { get; set; }

    /// <summary>Of an expanded read: the node name of the server that responded.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ResolvedByAgent { get; set; }
}

/// <summary>The body of <c>PUT /v1/acl/bootstrap</c>, for Consul 1.15 and later.</summary>
public sealed class AclBootstrapRequest
{
    public string BootstrapSecret { get; set; } = string.Empty;
}

/// <summary>The body of <c>PUT /v1/acl/token/:accessor/clone</c>.</summary>
public sealed class AclTokenClone
{
    /// <summary>Empty keeps that of the original.</summary>
    public string Description { get; set; } = string.Empty;
}

/// <summary>The body of <c>POST /v1/acl/login</c>.</summary>
public sealed class AclLogin
{
    public string AuthMethod { get; set; } = string.Empty;

    public string BearerToken { get; set; } = string.Empty;

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Dictionary<string, string>? Meta { get; set; }
}

/// <summary>The body of <c>PUT /v1/agent/token/:type</c>.</summary>
public sealed class AgentToken
{
    public string Token { get; set; } = string.Empty;
}
