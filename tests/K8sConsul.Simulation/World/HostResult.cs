using K8sConsul.Raft;
using K8sConsul.State.Commands;

namespace K8sConsul.Simulation.World;

/// <summary>How a proposal to a <see cref="SimulatedHost"/> ended.</summary>
/// <param name="Failure">Null if it is committed, and applied at this host.</param>
/// <param name="Index">Of its entry, if it is applied.</param>
/// <param name="Result">Null for a barrier and after a failure.</param>
internal readonly record struct HostResult(ProposalFailure? Failure, ulong Index = 0, CommandResult? Result = null)
{
    public bool IsApplied => Failure is null;

    /// <summary>It failed, but may still take effect.</summary>
    public bool IsUnknown => Failure is ProposalFailure.LeadershipLost or ProposalFailure.OutOfSpaceAfterProposal;
}
