using K8sConsul.Contracts.Model;
using K8sConsul.Server.Relaying;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>What a command has observed. <see cref="Readiness"/> judges every step from these facts alone.</summary>
internal sealed record MigrationFacts
{
    public IReadOnlyList<NodeFacts> Nodes { get; init; } = [];

    /// <summary>The sessions of the side that has the data. After a switch, those that were used at the old servers since.</summary>
    public IReadOnlyList<SessionFacts> Sessions { get; init; } = [];

    /// <summary>See <see cref="LockEvidence.SessionAges"/>; null if our servers run release 2.4, which keeps none.</summary>
    public IReadOnlyDictionary<string, TimeSpan>? SessionAges { get; init; }

    /// <summary>Null unless the command has asked a server of ours that shares its gossip pool with HashiCorp's agents.</summary>
    public MigrationStatus? Relay { get; init; }

    /// <summary>The settings of the HashiCorp server that the user has named, if there is one.</summary>
    public DatacenterSettings? Theirs { get; init; }

    /// <summary>The Raft addresses of that server's cluster.</summary>
    public IReadOnlyList<string> TheirPeers { get; init; } = [];

    /// <summary>Whether the configuration that the user has named serves HTTPS with a certificate from <c>auto_encrypt</c>.</summary>
    public bool ServesIssuedCertificate { get; init; }

    /// <summary>How long writes would wait; zero if that is not in question.</summary>
    public TimeSpan HoldEstimate { get; init; }

    /// <summary>What programs have changed at the old servers since the switch, and our servers lack.</summary>
    public IReadOnlyList<LaterWrite> LaterWrites { get; init; } = [];

    /// <summary>These facts with the nodes and sessions of a snapshot.</summary>
    /// <param name="members">As both sides list them.</param>
    public MigrationFacts With(StateArchive state, IEnumerable<AgentMember> members) =>
        this with { Nodes = NodeFacts.AllOf(state.ToCatalog(), members), Sessions = SessionFacts.AllOf(state) };
}

/// <summary>The flags with which a user answers for what a command cannot prove.</summary>
internal sealed record MigrationChoices
{
    /// <summary>The nodes whose agents and programs will move after the switch.</summary>
    public IReadOnlyList<string> LateNodes { get; init; } = [];

    /// <summary>A hold that is expected to take longer does not begin.</summary>
    public TimeSpan HoldMax { get; init; } = TimeSpan.MaxValue;

    public bool IsLate(string node) => LateNodes.Contains(node, StringComparer.OrdinalIgnoreCase);
}

/// <summary>A change of an item at the old servers.</summary>
internal sealed record LaterWrite(ItemId Item, LaterChange Change);

internal enum LaterChange
{
    Written,
    Deleted,

    /// <summary>A key that has changed on both sides. At the old servers, the change may be the end of the session that held it.</summary>
    WrittenOrReleased,
}
