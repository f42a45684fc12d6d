using K8sConsul.Mesh;
using K8sConsul.State.Records;

namespace K8sConsul.State.Joining;

/// <summary>What a machine becomes when it joins.</summary>
public static class JoinRoles
{
    public const string Client = "client";
    public const string Server = "server";

    public static ValueSet All { get; } = new(Client, Server);
}

/// <summary>Lets machines join the datacenter. Only <see cref="Uses"/> ever changes.</summary>
[StoredRecord]
[Since(FormatVersion.Release25)]
public sealed partial record JoinTokenRecord
{
    [Field("ID")]
    public required string Id { get; init; }

    /// <summary>The secret itself is never stored, so a snapshot does not reveal it.</summary>
    public required string SecretHash { get; init; }

    [Values(typeof(JoinRoles))]
    public required string Role { get; init; }

    public string Description { get; init; } = string.Empty;

    public DateTimeOffset CreateTime { get; init; }

    public DateTimeOffset ExpirationTime { get; init; }

    /// <summary>Zero for no limit.</summary>
    public int UsesMax { get; init; }

    public int Uses { get; init; }

    /// <summary>What the names of its machines must begin with; empty for any name.</summary>
    public string Prefix { get; init; } = string.Empty;

    /// <summary>The only name that it is for, which it takes from the present holder; empty for none.</summary>
    public string Replace { get; init; } = string.Empty;

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    public bool IsReusable => UsesMax == 0;

    public bool IsSpent => !IsReusable && Uses >= UsesMax;

    public bool IsExpiredAt(DateTimeOffset now) => ExpirationTime <= now;
}

/// <summary>Says that a machine has received a node name and an ACL token. It outlives the join token.</summary>
[StoredRecord]
[Since(FormatVersion.Release25)]
public sealed partial record EnrolmentRecord
{
    public required string Node { get; init; }

    /// <summary>The machine's ACL token, which ends with the enrolment.</summary>
    [Field("AccessorID")]
    public required string AccessorId { get; init; }

    [Field("JoinTokenID")]
    public required string JoinTokenId { get; init; }

    /// <inheritdoc cref="JoinApplication.AttemptHash"/>
    public required string AttemptHash { get; init; }

    /// <summary>Whether a reusable token made it. It then ends when its member is gone.</summary>
    public bool IsTransient { get; init; }

    /// <summary>
    /// Whether the machine's agent has been alive in the catalog. Until then, a missing or failed node says nothing about this machine.
    /// </summary>
    public bool HasJoined { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }
}

/// <summary>A machine's request to join, without its secrets.</summary>
[StoredRecord]
[Since(FormatVersion.Release25)]
public sealed partial record JoinApplication
{
    [Field("JoinTokenID")]
    public required string JoinTokenId { get; init; }

    public required string SecretHash { get; init; }

    [Values(typeof(JoinRoles))]
    public required string Role { get; init; }

    public required string Node { get; init; }

    /// <summary>
    /// The hash of a secret that the machine saves before it asks, and deletes when it has joined. It identifies the machine that repeats
    /// a request. An ACL token could not do that, because snapshots and <c>acl:write</c> reveal it.
    /// </summary>
    public required string AttemptHash { get; init; }

    /// <summary>The ACL token for this node whose secret the machine has shown; empty for none.</summary>
    [Field("OwnerAccessorID")]
    public string OwnerAccessorId { get; init; } = string.Empty;

    /// <summary>By the leader's clock.</summary>
    public DateTimeOffset Time { get; init; }
}
