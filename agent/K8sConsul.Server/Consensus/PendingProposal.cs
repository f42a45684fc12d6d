using System.Diagnostics;
using System.Threading.Tasks.Sources;
using K8sConsul.Raft;
using K8sConsul.State.Commands;
using K8sConsul.Storage;

namespace K8sConsul.Server.Consensus;

/// <summary>What a proposal gave: where it stands in the log, and the command's result.</summary>
public readonly record struct ApplyOutcome(ulong Index, CommandResult Result)
{
    /// <summary>Whether a guard knew that the command would fail, so that it never entered the log.</summary>
    public bool IsWithheld { get; init; }
}

/// <summary>
/// A command on its way through the log. The caller awaits it, the Raft loop gives it a place, the applier completes it.
/// </summary>
internal sealed class PendingProposal : Proposal, IValueTaskSource<ApplyOutcome>
{
    private ManualResetValueTaskSourceCore<ApplyOutcome> _source = new() { RunContinuationsAsynchronously = true };

    private PendingProposal(ReadOnlyMemory<byte> data)
        : base(data)
    {
    }

    /// <summary>The span that waits for it; default for none.</summary>
    public ActivityContext Trace { get; init; }

    public ValueTask<ApplyOutcome> Task => new(this, _source.Version);

    public static PendingProposal Of(byte[] entry, ActivityContext trace = default) => new(entry) { Trace = trace };

    /// <summary>An empty command: when it is applied, everything before it is.</summary>
    public static PendingProposal Barrier() => new(data: default);

    public void Complete(ApplyOutcome outcome) => _source.SetResult(outcome);

    public void Fail(ConsensusFailure failure, StorageException? cause = null) =>
        _source.SetException(ConsensusException.Of(failure, cause));

    ApplyOutcome IValueTaskSource<ApplyOutcome>.GetResult(short token) => _source.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<ApplyOutcome>.GetStatus(short token) => _source.GetStatus(token);

    void IValueTaskSource<ApplyOutcome>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _source.OnCompleted(continuation, state, token, flags);
}
