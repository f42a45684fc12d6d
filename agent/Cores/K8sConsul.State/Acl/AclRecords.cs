using K8sConsul.Mesh;
using K8sConsul.State.Records;

namespace K8sConsul.State.Acl;

/// <summary>What every record of the access control system has.</summary>
public abstract record AclRecord : IVersioned
{
    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    public abstract FormatVersion RequiredVersion();
}

/// <summary>A policy or a role that something refers to. The ID decides; the name is that of the time when it was linked.</summary>
[StoredRecord]
public readonly partial record struct AclLink([property: Field("ID")] string Id, string Name);

/// <summary>The rights that a service needs, without a policy. In all datacenters when none is named.</summary>
[StoredRecord]
public sealed partial record ServiceIdentity(
    string ServiceName, [property: Field(StoreEmptyAsNil = true)] IReadOnlyList<string> Datacenters);

/// <summary>The rights that the agent of a node needs, without a policy.</summary>
[StoredRecord]
public sealed partial record NodeIdentity(string NodeName, string Datacenter);

/// <summary>The rules of a template that all clusters have. In all datacenters when none is named.</summary>
/// <param name="TemplateName">Such as <c>builtin/service</c>.</param>
/// <param name="Variable">The name that the template is filled with; empty for a template without variables.</param>
[StoredRecord]
public sealed partial record TemplatedPolicy(
    [property: Values(typeof(PolicyTemplateNames))] string TemplateName,
    [property: Field("TemplateVariables", Codec = "TemplateVariable", StoreEmptyAsNil = true)] string Variable,
    [property: Field(StoreEmptyAsNil = true)] IReadOnlyList<string> Datacenters);

/// <summary>What tokens and roles can be granted.</summary>
public abstract record GrantRecord : AclRecord
{
    public string Description { get; init; } = string.Empty;

    [Field(StoreEmptyAsNil = true)]
    public IReadOnlyList<AclLink> Policies { get; init; } = [];

    [Field(StoreEmptyAsNil = true)]
    public IReadOnlyList<ServiceIdentity> ServiceIdentities { get; init; } = [];

    [Field(StoreEmptyAsNil = true)]
    public IReadOnlyList<NodeIdentity> NodeIdentities { get; init; } = [];

    [Since(FormatVersion.TemplatedPolicies)]
    public IReadOnlyList<TemplatedPolicy> TemplatedPolicies { get; init; } = [];

    /// <summary>Of the contents; who compares two clusters need not compare all fields.</summary>
    public byte[] Hash { get; init; } = [];
}

/// <summary>A secret and what its holder may do.</summary>
[StoredRecord(WrittenLast = "Roles Rules SecretID Subject Type", WrittenAsZero = "ExpirationTTL")]
public sealed partial record TokenRecord : GrantRecord
{
    /// <summary>Of requests without a token. It exists as soon as ACLs are on, and cannot be deleted.</summary>
    public const string AnonymousAccessor = "00000000-0000-0000-0000-000000000002";

    public const string AnonymousSecret = "anonymous";

    public const string ClientType = "client";

    public const string ManagementType = "management";

    /// <summary>Names the token where the secret must not be shown.</summary>
    [Field("AccessorID")]
    public required string AccessorId { get; init; }

    [Field("SecretID")]
    public required string SecretId { get; init; }

    [Field(StoreEmptyAsNil = true)]
    public IReadOnlyList<AclLink> Roles { get; init; } = [];

    /// <summary>Only in the datacenter that made it.</summary>
    public bool Local { get; init; }

    /// <summary>That a login came by; empty for tokens that somebody made.</summary>
    public string AuthMethod { get; init; } = string.Empty;

    /// <summary>
    /// Whom <see cref="AuthMethod"/> has verified. Only local tokens have it, because an older secondary datacenter would stop replicating.
    /// </summary>
    [Since(FormatVersion.Release23)]
    public string Subject { get; init; } = string.Empty;

    public DateTimeOffset CreateTime { get; init; }

    public DateTimeOffset? ExpirationTime { get; init; }

    /// <summary>How far east of UTC <see cref="ExpirationTime"/> was written. It only affects how responses show that time.</summary>
    [Since(FormatVersion.Release25)]
    public int ExpirationOffsetMinutes { get; init; }

    /// <summary>
    /// <see cref="ClientType"/> or <see cref="ManagementType"/> of a token that the calls of before Consul 1.4 made and may change; empty for all
    /// others. The first token of a cluster has a type too, since those calls always showed it.
    /// </summary>
    [Field("Type")]
    public string LegacyType { get; init; } = string.Empty;

    /// <summary>In the language of before Consul 1.4. Those of a client say what it may do; those of a management token say nothing.</summary>
    [Field("Rules", StoreOnlyIfSet = true)]
    public string LegacyRules { get; init; } = string.Empty;

    public bool IsExpiredAt(DateTimeOffset now) => ExpirationTime <= now;

    /// <summary>The token for a cluster with this format version in use. The offset of a time is no reason to raise that version.</summary>
    public TokenRecord WithOffsetFor(FormatVersion used) =>
        used >= FormatVersion.Release25 ? this : this with { ExpirationOffsetMinutes = 0 };

    /// <summary>For logs and traces: never the secret.</summary>
    public override string ToString() => $"token {AccessorId}";
}

/// <summary>Rules with a name.</summary>
[StoredRecord(WrittenAsZero = "Syntax")]
public sealed partial record PolicyRecord : AclRecord
{
    /// <summary>Everything is allowed by it, and nobody can change that.</summary>
    public const string GlobalManagementId = "00000000-0000-0000-0000-000000000001";

    public const string GlobalManagementName = "global-management";

    [Field("ID")]
    public required string Id { get; init; }

    public required string Name { get; init; }

    public string Description { get; init; } = string.Empty;

    /// <summary>As written, in HCL or JSON.</summary>
    public string Rules { get; init; } = string.Empty;

    /// <summary>Where the policy holds; everywhere when none is named.</summary>
    [Field(StoreEmptyAsNil = true)]
    public IReadOnlyList<string> Datacenters { get; init; } = [];

    public byte[] Hash { get; init; } = [];
}

/// <summary>Grants with a name, for tokens to share.</summary>
[StoredRecord]
public sealed partial record RoleRecord : GrantRecord
{
    [Field("ID")]
    public required string Id { get; init; }

    public required string Name { get; init; }
}

/// <summary>Somebody else's word about who is who, such as Kubernetes' or an identity provider's.</summary>
[StoredRecord]
public sealed partial record AuthMethodRecord : AclRecord
{
    public required string Name { get; init; }

    [Values(typeof(AuthMethodTypes))]
    public string Type { get; init; } = string.Empty;

    public string DisplayName { get; init; } = string.Empty;

    public string Description { get; init; } = string.Empty;

    /// <summary>How long tokens of a login live; zero for ever.</summary>
    [Field("MaxTokenTTL")]
    public TimeSpan MaxTokenTtl { get; init; }

    /// <summary><c>local</c>, <c>global</c> or empty for local.</summary>
    [Values(typeof(TokenLocalities))]
    public string TokenLocality { get; init; } = string.Empty;

    /// <summary>Stored and returned for clients that manage it. It has no effect: tokens have no name.</summary>
    [Since(FormatVersion.Version2Fields)]
    public string TokenNameFormat { get; init; } = string.Empty;

    /// <summary>A JSON object whose members depend on the type.</summary>
    [Field("Config", Codec = "Opaque")]
    [Values(typeof(AuthMethodConfigKeys), AreJsonKeys = true)]
    public string ConfigJson { get; init; } = string.Empty;
}

/// <summary>What a login gets whose identity the selector matches.</summary>
[StoredRecord]
public sealed partial record BindingRuleRecord : AclRecord
{
    public const string TemplatedPolicyType = "templated-policy";

    public const string PolicyType = "policy";

    [Field("ID")]
    public required string Id { get; init; }

    public string Description { get; init; } = string.Empty;

    public string AuthMethod { get; init; } = string.Empty;

    /// <summary>A filter over the identity; empty matches all.</summary>
    public string Selector { get; init; } = string.Empty;

    /// <summary><c>service</c>, <c>node</c>, <c>role</c>, <see cref="PolicyType"/> or <see cref="TemplatedPolicyType"/>.</summary>
    [Values(typeof(BindTypes))]
    public string BindType { get; init; } = string.Empty;

    /// <summary>With <c>${variables}</c> of the identity.</summary>
    public string BindName { get; init; } = string.Empty;

    /// <summary>The variable of a templated policy, with <c>${variables}</c> of the identity; empty for none.</summary>
    [Field("BindVars", Codec = "TemplateVariable", StoreOnlyIfSet = true)]
    public string BindVariable { get; init; } = string.Empty;
}
