using K8sConsul.Api;

namespace K8sConsul.Cli.Commands.Cluster;

/// <summary>All that makes a machine a member of one cluster. <see cref="Machine"/> stores it as ordinary configuration.</summary>
internal sealed record Enrolment
{
    public required string Datacenter { get; init; }

    /// <summary>Without a dot at its end.</summary>
    public required string Domain { get; init; }

    public required string Node { get; init; }

    public required bool IsServer { get; init; }

    /// <summary>An address or a template, as the user gave it. Empty leaves the choice to the other files and the agent.</summary>
    public string Bind { get; init; } = string.Empty;

    /// <summary>Gossip addresses, or expressions for a cloud's auto-join.</summary>
    public IReadOnlyList<string> RetryJoin { get; init; } = [];

    /// <summary>In PEM.</summary>
    public required string CaCertificates { get; init; }

    /// <summary>In PEM. Servers have it, and client agents do not.</summary>
    public string? CaKey { get; init; }

    /// <summary>In Base64, with the primary key first.</summary>
    public required IReadOnlyList<string> GossipKeys { get; init; }

    /// <summary>The secret of the token for the agent's own requests and for DNS.</summary>
    public required string AgentToken { get; init; }

    /// <summary>Only this machine knows it.</summary>
    public string RecoveryToken { get; init; } = Uuid.Create();

    /// <summary>The number of voters that the datacenter should have. Zero sets none, and client agents ignore it.</summary>
    public int MinQuorum { get; init; }

    /// <summary>The token with which the machine has joined. Empty for a first server.</summary>
    public string JoinTokenId { get; init; } = string.Empty;

    /// <summary>Leaves out the secrets, which a record would print.</summary>
    public override string ToString() => $"{Node} in {Datacenter}";
}
