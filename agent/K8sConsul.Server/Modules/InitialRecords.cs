using K8sConsul.Api;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.State;

namespace K8sConsul.Server.Modules;

/// <summary>
/// Records that the first leader stores just after its election, such as the anonymous token. Scripts begin as soon as a leader is known,
/// so each server holds the requests that need these records. Such a request would otherwise miss them, or have its write overwritten.
/// </summary>
/// <param name="exist">Whether a state has the records.</param>
/// <param name="areStoredBy">Whether another server, which is the leader, will store them.</param>
internal sealed class InitialRecords(RaftHost raft, Func<StateSnapshot, bool> exist, Func<ServerId, bool> areStoredBy, TimeProvider time)
{
    /// <summary>After this time the handler runs anyway, and reports what it cannot find.</summary>
    public static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(5);

    private bool AreDue => !exist(raft.State) && WillBeStored(raft.View);

    public ApiHandler Before(ApiHandler handler) => (request, cancellationToken) =>
        AreDue ? WaitAndRunAsync(handler, request, cancellationToken) : handler(request, cancellationToken);

    private bool WillBeStored(ConsensusView view) => view.IsLeader || (!view.Leader.IsNone && areStoredBy(view.Leader));

    private async ValueTask<ApiResponse> WaitAndRunAsync(ApiHandler handler, ApiRequest request, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(WaitMax, time);
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        try
        {
            // The index is read before the state, so that no entry is missed in between.
            for (ulong seen = raft.AppliedIndex; AreDue; seen = raft.AppliedIndex)
            {
                await raft.WaitAppliedAsync(seen + 1, wait.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // The leader's duty logs why it cannot store the records.
        }

        return await handler(request, cancellationToken).ConfigureAwait(false);
    }
}
