using System.Net;
using System.Runtime.CompilerServices;
using K8sConsul.Gossip.Wire;

namespace K8sConsul.Gossip;

/// <summary>What memberlist knows about one member. Serf keeps its own, longer memory beside it.</summary>
internal sealed class NodeRecord
{
    private static readonly byte[] _unknownVersions = new byte[WireLimits.VersionBytes];

    public required string Name { get; init; }

    /// <summary>As announced, 4 or 16 bytes; compared and passed on unchanged.</summary>
    public required byte[] Addr { get; set; }

    public required ushort Port { get; set; }

    public byte[]? Meta { get; set; }

    /// <summary>Derived from <see cref="Meta"/>; empty for a member without one.</summary>
    public required string Identity { get; set; }

    /// <summary>pmin, pmax, pcur, dmin, dmax, dcur.</summary>
    public byte[] Vsn { get; set; } = _unknownVersions;

    /// <summary>Only the member itself raises it, to refute what others say.</summary>
    public uint Incarnation { get; set; }

    public NodeState State { get; set; } = NodeState.Dead;

    /// <summary>When <see cref="State"/> last changed.</summary>
    public TimeSpan StateChange { get; set; }

    /// <summary>Running while the member is suspect.</summary>
    public SuspicionTimer? Suspicion { get; set; }

    /// <summary>Set while the member has time to refute a report of its death.</summary>
    public ReportedDeath? ReportedDeath { get; set; }

    /// <summary>A claim to this member's identity from another address or under another name, which waits for this member's end.</summary>
    public StrongBox<Alive>? Claim { get; set; }

    public bool IsDeadOrLeft => State is NodeState.Dead or NodeState.Left;

    public byte ProtocolMax => Vsn[1];

    public MemberAddress Address => new(new IPAddress(Addr), Port);

    public bool HasAddress(byte[] addr, ushort port) => Port == port && Addr.AsSpan().SequenceEqual(addr);
}
