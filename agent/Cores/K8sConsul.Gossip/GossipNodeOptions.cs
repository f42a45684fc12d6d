using System.Net;

namespace K8sConsul.Gossip;

/// <summary>Who we are, where we are reached, and whom we let in.</summary>
public sealed record GossipNodeOptions
{
    public required string Name { get; init; }

    /// <summary>What we tell others; IPv4 in 4 bytes.</summary>
    public required MemberAddress Advertise { get; init; }

    /// <summary>The port that messages without one mean (memberlist protocol 1).</summary>
    public required ushort BindPort { get; init; }

    public IReadOnlyDictionary<string, string> Tags { get; init; } = GossipTags.Empty;

    public GossipOptions Gossip { get; init; } = GossipOptions.Lan;

    /// <summary>Null without encryption.</summary>
    public Keyring? Keyring { get; init; }

    public MergeRule? MergeRule { get; init; }

    /// <summary>
    /// The tag that stays with a member when it is started anew at another address, such as Consul's <c>id</c>. Its name is then free as soon as
    /// nobody answers at the old one. Empty: as for strangers, only after <see cref="GossipOptions.DeadNodeReclaimTime"/>.
    /// </summary>
    /// <remarks>No two live members have the same value, whatever their names.</remarks>
    public string IdentityTag { get; init; } = string.Empty;

    /// <summary>Members that differ in this tag, such as Consul's <c>dc</c>, may have the same <see cref="IdentityTag"/>.</summary>
    public string IdentityScopeTag { get; init; } = string.Empty;

    /// <summary>Selects, by their tags, the members that decide which of two nodes keeps an identity. Without any, others do.</summary>
    public Func<IReadOnlyDictionary<string, string>, bool> IsPreferredWitness { get; init; } = static _ => false;

    /// <summary>Null or empty allows all.</summary>
    public IReadOnlyList<IPNetwork>? AllowedCidrs { get; init; }

    /// <summary>Keep a snapshot: <see cref="AppendSnapshot"/> effects are emitted.</summary>
    public bool Snapshot { get; init; }

    /// <summary>The snapshot stays useful after a graceful leave.</summary>
    public bool RejoinAfterLeave { get; init; }

    /// <summary>
    /// By the wall clock. Incarnations count from its Unix time, so that old news of an earlier run cannot override this one. With null, or
    /// a clock that has gone back, the member must first hear that news and refute it, as in memberlist.
    /// </summary>
    public DateTimeOffset? StartedAt { get; init; }

    /// <summary>Of everything random in this core.</summary>
    public required ulong Seed { get; init; }
}
