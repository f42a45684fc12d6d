using System.Net;
using K8sConsul.Clustering.Choice;
using K8sConsul.Gossip;
using K8sConsul.Simulation.World;
using K8sConsul.State;

namespace K8sConsul.Simulation.Datacenter;

internal enum MachineRole
{
    Client,
    Server,

    /// <summary>The only server of another cluster, which has joined the same gossip pool.</summary>
    Stray,
}

/// <summary>A machine with an agent: its configuration, its disk, and what is wrong with it.</summary>
internal sealed class Machine(string name, MachineRole role)
{
    public string Name => name;

    public MachineRole Role => role;

    /// <summary>Zero for an agent that announces no restarts.</summary>
    public TimeSpan Grace { get; init; }

    public required IPAddress Ip { get; set; }

    public required string NodeId { get; set; }

    public MemberAddress GossipAddress => new(Ip, 8301);

    public MemberAddress RpcAddress => new(Ip, 8300);

    /// <summary>Null while none runs.</summary>
    public SimulatedAgent? Agent { get; set; }

    public SnapshotState GossipSnapshot { get; set; } = SnapshotState.Empty;

    public ClusterMemory ClusterMemory { get; set; } = ClusterMemory.Empty;

    /// <summary>A server's Raft, with its disk. Null on a client, and before a server's first start.</summary>
    public SimulatedHost? Host { get; set; }

    /// <summary>Whether a client's instance passes its check. The application runs on while the agent restarts.</summary>
    public bool IsApplicationWell { get; set; } = true;

    public bool IsIsolated { get; set; }

    public bool IsPaused { get; set; }

    /// <summary>When a fault or a repair last changed it.</summary>
    public TimeSpan ChangedAt { get; set; }

    /// <summary>Whether its disk is slow, or its large messages are lost.</summary>
    public bool IsImpaired { get; set; }

    /// <summary>Whether it has lost the leadership during its present impairment.</summary>
    public bool HasGivenWay { get; set; }

    public bool IsReachable => Agent is not null && !IsIsolated;

    public bool IsWell => Agent is { IsStopping: false } && !IsIsolated && !IsImpaired && !IsPaused;

    public string LockKey => "lock/" + name;

    public string? LockHolderIn(StateSnapshot state) => state.KvGet(LockKey) is (_, { Session.Length: > 0 } held) ? held.Session : null;
}
